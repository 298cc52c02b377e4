/*
 * Sums up service instances by name, for /v1/internal/ui/services. catalogd
 * does that if it holds the state, httpd if a Consul server has answered.
 *
 * Memory  lists are in the arena; texts are lent by the instances
 * Source  docs/consul/http.md 15
 */
#ifndef COMMON_SUMMARY_H
#define COMMON_SUMMARY_H

#include "common/base/idmap.h"
#include "rpc_types.h"

struct service_summaries;

struct summaries {
	struct arena *arena; /* lent */
	struct idmap by_name;
	uint64_t seed;
};

void summaries_init(struct summaries *, struct arena *);
void summaries_add(struct summaries *, const struct check_service_node *);
/* List a service, with or without instances, that a gateway offers at these
 * addresses. */
void summaries_link(
    struct summaries *, struct slice service, struct slice_list addresses);
/* Put the summaries into a reply, sorted by name, and free the rest. */
void summaries_end(struct summaries *, struct service_summaries *);

#endif
