/*
 * Metrics of catalogd with labels: applied entries by type, and requests for
 * services by service name.
 *
 * Source  docs/consul/config.md 7; Consul's fsm/commands_oss.go,
 *         health_endpoint.go
 */
#ifndef CATALOGD_CALL_METRICS_H
#define CATALOGD_CALL_METRICS_H

#include "catalogd/core/fsm/fsm.h"
#include "common/ipc/ipc.h"

/* Called when an entry was applied; `begun` is the time before that. */
void call_metrics_entry(
    uint8_t type, const struct fsm_result *, struct instant begun);
/* Called when a read request is answered. */
void call_metrics_read(enum method, const void *request, bool has_instances);
/* Returns whether this is a reply with instances of a service. */
bool call_metrics_has_instances(enum method, const void *reply);
/* Measure a call that sets or deletes an ACL object. */
void call_metrics_acl_write(struct call *);

#endif
