/*
 * Executes a prepared query in this datacenter, and sorts the instances.
 *
 * Memory  texts are lent by the state, lists by the arena
 * Source  docs/consul/semantics.md 12; Consul's prepared_query_endpoint.go
 */
#ifndef CATALOGD_QUERY_RUN_H
#define CATALOGD_QUERY_RUN_H

#include "view.h"

/* Find the instances that match the query, in the order of the catalog. If
 * `must_connect`, only those that Connect can reach. The view needs its state,
 * arena and datacenter, and gets what the instances depend on. */
void query_run(struct view *, const struct prepared_query *, bool must_connect,
    struct prepared_query_execute_response *reply);
/* If a reply for DNS has no instances, let it say whether the name that was
 * asked for has queries below it (common/model/query_dns.h). */
void query_note_parent(const struct state *, struct slice name,
    struct prepared_query_execute_response *reply);
/* Returns whether other datacenters are asked if there are no instances. */
bool query_fails_over(const struct prepared_query *);

/* The node whose distance decides the order, or an empty text if none does.
 * *is_without_address is set if the query asks for the address of the caller
 * ("_ip"), but the request has none. */
struct slice query_near(const struct state *, const struct prepared_query *,
    const struct prepared_query_execute_request *, struct slice datacenter,
    bool *is_without_address);
/* Sort by the distance from `near`, and put `near` itself first. */
void query_sort(const struct state *, struct slice near, struct arena *,
    struct prepared_query_execute_response *reply);

/*
 * The datacenters for a failover, each once: the nearest N, then those that the
 * query names. `known` lists the other datacenters, nearest first. *skipped
 * gets the named ones that are not known.
 */
struct slice_list query_datacenters(const struct prepared_query *,
    const struct slice_list *known, struct arena *, struct slice_list *skipped);

#endif
