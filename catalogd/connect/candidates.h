/*
 * Finds the services that may be the upstreams or the callers of one service,
 * without reading their instances. view_topology.c then judges each.
 *
 * Ownership  results are in the arena of the view, and lent by the state
 * Time       reads the intentions and entries that name the service. Only if
 *            a wildcard or the default allows calls does it read all names
 * Tests      tests/system/mesh/topology_test.py
 */
#ifndef CATALOGD_CONNECT_CANDIDATES_H
#define CATALOGD_CONNECT_CANDIDATES_H

#include "neighbour.h"

struct candidate {
	struct slice name;
	struct slice key;	 /* the name in lower case */
	struct slice datacenter; /* empty for ours */
	bool is_query;
	bool is_declared; /* by a sidecar of the service, or by a gateway */
	bool is_known;	  /* the token may read that sidecar */
};

/* They are sorted by name, and each occurs once. */
struct candidates {
	struct view *view; /* lent */
	struct candidate *items;
	size_t count;
	size_t room;
};

/* The service in the middle. */
struct centre {
	struct calling calling;
	bool allows_by_default;
	/* The names whose discovery chains lead to the service. */
	struct slice_list routed_from;
};

/* Returns the intention that decides about a call, or NULL. */
const struct intention *candidates_intention(
    struct view *, struct slice from, struct slice to);
/* Returns whether intentions make one service an upstream of another. As in
 * view_inferred.h, permissions count as allowing. */
bool candidates_may_call(
    struct view *, const struct centre *, struct slice from, struct slice to);
/* Returns whether a service calls whatever intentions allow. */
bool candidates_are_inferred(const struct calling *);
/* Returns whether an ingress or API gateway leads to this name. */
bool candidates_gateway_serves(
    struct view *, struct slice gateway, struct slice name);

/* These three watch all that decides about their result, except for intentions
 * and entries. */
struct centre candidates_centre(
    struct view *, struct slice name, bool allows_by_default);
struct candidates candidates_upstream(struct view *, const struct centre *);
struct candidates candidates_calling(struct view *, const struct centre *);

/* Watch the instances of a service, and those that serve it in the mesh. */
void candidates_watch(struct view *, struct slice name);

#endif
