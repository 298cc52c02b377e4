/* The functions that the files of the API gateway share. */
#ifndef HTTPD_GATEWAY_PARTS_H
#define HTTPD_GATEWAY_PARTS_H

#include "common/model/mesh/gateway_binding.h"
#include "parts.h"

/* --- gateway_backends.c --- */

/* A service to which routes lead, with one set of limits. */
struct gateway_backend {
	struct idmap_node node;
	struct destination to; /* without a chain if it could not be built */
	struct branches branches;
	bool is_awaited; /* its chain or its endpoints may still come */
};

struct gateway_backend_list {
	struct idmap all; /* the caller frees it; its nodes are in an arena */
	const struct upstream_limits *defaults; /* may be NULL */
	const struct reuse *reuse;		/* may be NULL */
};

/* Emit the clusters of a backend unless that has been done, and return it. This
 * frees all trees, and must not be called within a part. The limits may be
 * NULL. */
const struct gateway_backend *gateway_backend_emit(struct build *,
    struct gateway_backend_list *, struct slice name,
    const struct upstream_limits *);
/* Returns a backend that has been emitted. */
const struct gateway_backend *gateway_backend_find(
    const struct gateway_backend_list *, struct slice name,
    const struct upstream_limits *);

/* --- gateway_paths.c: all results are in b->trees. --- */

/* Paths that one of Envoy's routes can match, and their rewriting. */
struct path_piece {
	enum { PIECE_EXACT, PIECE_PREFIX, PIECE_SEGMENTS, PIECE_REGEX } kind;
	struct slice from;
	struct slice to; /* replaces what has matched, unless it is empty */
};

struct path_pieces {
	struct path_piece items[2];
	size_t count;
};

/* What one of Envoy's routes demands of a path, and how it rewrites it. */
struct route_path {
	struct service_route_http_match match; /* only the fields for paths */
	bool is_by_segments;		       /* said of its prefix */
	struct route_header condition; /* on ":path"; none if it has no name */
	struct slice rewrite;	       /* may be empty */
	/* A regular expression for what `rewrite` replaces. If it is empty, all
	 * that has matched is replaced. */
	struct slice replaced;
};

enum path_overlap { PATHS_DISJOINT, PATHS_OVERLAP, PATHS_UNKNOWN };

/* Divide the paths of a match. The rewrite may be NULL. */
struct path_pieces path_pieces_of(struct build *, const struct bound_match *,
    const struct gateway_rewrite *, bool has_router);
struct route_path path_of_piece(struct path_piece);
/* Find the paths of a piece that a branch takes after they are rewritten. The
 * result is the whole piece if the overlap is unknown. */
enum path_overlap path_narrow(struct build *, struct path_piece,
    const struct branch *, struct route_path *);
/* Returns a text with which all that a regular expression matches begins. It is
 * a part of the expression. */
struct slice pattern_literal(struct slice);

/* --- gateway_filters.c --- */

/* Returns why Envoy cannot have a rule's filters, or an empty text. */
struct slice gateway_filters_mistake(struct build *,
    const struct gateway_rule *, const struct gateway_http_service *,
    struct branches);
/* Returns the rewrite that counts for a service, or NULL. */
const struct gateway_rewrite *gateway_filters_rewrite(
    const struct gateway_rule *, const struct gateway_http_service *);
/* Returns a router's settings, with the retries and timeouts of the filters in
 * place of its own, and without its rewrite. */
struct service_route_destination gateway_filters_settings(
    const struct gateway_rule *, const struct gateway_http_service *,
    const struct service_route_destination *);
/* Let a route change headers: first as the rule says, then as the service says,
 * and last as the router says. */
void gateway_filters_put_headers(struct build *, struct tree *route,
    const struct gateway_rule *, const struct gateway_http_service *,
    const struct both_headers *of_router);

/* --- gateway_budget.c --- */

/* What the route table has room for under one host. */
struct host_budget {
	/* The host gets this many matches: its own, and then those of the wider
	 * hosts. */
	size_t match_count;
	size_t route_count; /* that these matches need */
	bool is_whole;	    /* no request can reach a later match */
};

/* Returns the number of Envoy's routes that a match needs. */
typedef size_t match_cost_fn(
    struct build *, const struct bound_match *, const void *arg);

/* Returns a budget for each host of a port, and reports those that are cut off.
 */
const struct host_budget *gateway_budget_divide(struct build *,
    const struct bound_port *, match_cost_fn *count, const void *arg);

/* --- gateway_routes.c --- */

struct slice gateway_routes_name(struct build *, const struct bound_port *);
/* Emit the route table of a port, whose backends have been emitted. */
void gateway_routes_emit(struct build *, const struct gateway_backend_list *,
    const struct bound_port *);
/* Returns the words for a fault other than GATEWAY_FAULT_NONE, in b->trees. */
struct slice gateway_fault_text(
    struct build *, enum gateway_fault, struct slice service);

#endif
