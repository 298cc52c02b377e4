/*
 * The hash of a service definition. Blocking requests for one of the agent's
 * services wait until it changes, and clients compare it, also after a restart
 * of the agent.
 *
 * Source  docs/consul/http.md 1.10
 */
#ifndef COMMON_AGENT_HASH_H
#define COMMON_AGENT_HASH_H

#include "common/base/arena.h"

struct agent_service;

/* Returns Consul's hash of all fields except `content_hash`, in hexadecimal. */
struct slice agent_service_hash(const struct agent_service *, struct arena *);

#endif
