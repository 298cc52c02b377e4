/*
 * Guards the settings envoy_*_json. They replace parts of Envoy's
 * configuration, and so reach files and ports on its host. Consul 1.8.7 lets
 * any service's token set them. The path of an access log is guarded too.
 *
 * Envoy is configured from the agent's own registrations, never from their
 * copies in the catalog. Writes to the catalog therefore need no such guard,
 * and anti-entropy goes on with the service's token.
 *
 * Tests  tests/cluster/mesh_trust_test.py
 */
#ifndef CATALOGD_CONNECT_ENVOY_JSON_H
#define CATALOGD_CONNECT_ENVOY_JSON_H

#include "common/ipc/ipc.h"

/* Returns false to refuse a registration that has such a setting, if the caller
 * lacks operator:write. */
MUST_CHECK bool envoy_json_judge(
    struct call *, const struct agent_register_service *);

#endif
