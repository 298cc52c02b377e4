/*
 * Finds the lasting troubles of API gateways, their routes and their inline
 * certificates, and the entries that permit callers without mutual TLS. These
 * are only warnings, because one team's entry must not make `status` fail at
 * every agent.
 *
 * Time   reads the defaults, the gateways and the routes, and what these name
 * Tests  tests/system/mesh/api_tools_test.py
 */
#ifndef CATALOGD_STATUS_MESH_H
#define CATALOGD_STATUS_MESH_H

#include "common/base/clock.h"
#include "common/model/status_types.h"

struct catalogd;
struct rights;
struct state;

/* What a search needs besides the state. A worker may read it. */
struct mesh_question {
	const struct rights *rights; /* lent; NULL sees all */
	struct slice datacenter;     /* lent */
	struct wall now;
	bool allows_by_default; /* where no intention applies */
	bool is_only_datacenter;
};

/* The leader's gauges of these conditions. The struct begins as zeros. */
struct mesh_gauges {
	bool is_searching;
	uint64_t index;	     /* of the entries, at the last search */
	int64_t searched_at; /* seconds of the wall clock */
};

/* Returns whether the state has any API gateway or route. */
bool mesh_has_gateways(const struct state *);
struct mesh_question mesh_question_of(struct catalogd *, const struct rights *);
/* Set the warnings of a count, in the arena. A few of each kind are named. */
void mesh_judge(const struct state *, const struct mesh_question *,
    struct arena *, struct status_services *);
/* Call this at most once a second. It searches in a worker. */
void mesh_measure(struct mesh_gauges *, struct catalogd *, int64_t now);

#endif
