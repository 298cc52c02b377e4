/*
 * Views: each reads the state for one kind of request. Views neither wait nor
 * send anything.
 *
 * A view fills in the reply, its index, the things that a blocking request must
 * watch, and the buckets of the generation page that tell when a cached reply
 * is outdated. The rows lend the texts, so a reply is valid until the state
 * changes.
 *
 * A view may run in a thread, and its loops may end after their first row
 * (scan.h). The things and buckets must not depend on later rows.
 *
 * Source  docs/consul/semantics.md 1 for each index
 */
#ifndef CATALOGD_VIEW_H
#define CATALOGD_VIEW_H

#include "catalogd/access/past.h"
#include "catalogd/calls/watch.h"
#include "catalogd/core/catalog/rtt.h"
#include "catalogd/core/store/state.h"
#include "common/match/filter.h"
#include "common/model/rpc_types.h"
#include "walk.h"

#define VIEW_BUCKETS_MAX 8
#define VIEW_NAMED_MAX	 512

struct view {
	const struct state *state;   /* lent */
	const struct call *call;     /* lent; for judge_allows() */
	struct arena *arena;	     /* lent; for this view */
	struct slice datacenter;     /* lent; ours */
	const struct filter *filter; /* lent, or NULL; for views that sum up */
	struct walk_range range;     /* only walks heed it */
	bool index_rises;	     /* also when the subject is deleted */
	enum past_scope past;	     /* for the views of the history */
	void *reply;		     /* of the type of the method, zeroed */
	uint64_t index;
	bool has_hidden;     /* it has left out rows for lack of rights */
	const char *refusal; /* an error; then ignore the rest */
	struct buf why;	     /* buffer for `refusal` */
	struct thing things[WATCH_THINGS_MAX];
	size_t thing_count;
	struct thing *named; /* in the arena; see view_watches_named() */
	size_t named_count, named_room;
	uint32_t buckets[VIEW_BUCKETS_MAX];
	size_t bucket_count;
};

/* A view takes the struct of its request; methods.c adapts it to this type. */
typedef void view_fn(struct view *, const void *request);

/* The reply depends on this: wake blocked requests, and invalidate cached
 * replies. */
void view_depends(struct view *, enum gen_kind, struct slice key);
/* Only the index depends on this: invalidate cached replies, but wake
 * nobody. */
void view_shows(struct view *, enum gen_kind, struct slice key);
/* Wake blocked requests. For things that have no counter in the generation
 * page, such as one session. */
void view_watches(struct view *, unsigned kind, struct slice key);

/* The same for one of many things that a request or its rows name. Beyond
 * VIEW_NAMED_MAX, the empty key stands for all of the kind. Views that clients
 * follow cannot use this. */
void view_watches_named(struct view *, unsigned kind, struct slice key);
/* Returns all that a blocked request must watch, in the arena of the view. */
const struct thing *view_things(const struct view *, size_t *count);

/* Let the index be at least this. */
void view_raise(struct view *, uint64_t index);

/* Returns the name in lower case, as in keys of things and buckets. */
struct slice view_name(struct view *, struct slice);

/* Make room for one more element, doubling the array when it is full. */
void *view_grow(
    struct view *, void *items, size_t count, size_t *room, size_t size);
/* Append a name to a list that grows in this way. */
void view_add_name(
    struct view *, struct slice_list *, size_t *room, struct slice name);

/*
 * near=: sort the items by their distance from a node of this datacenter. The
 * reply then depends on the table of coordinates, which the leader writes every
 * few seconds, so a cached order is not used for longer. Blocked requests are
 * not woken: in Consul they wait for the index of the catalog only.
 */
void view_near(struct view *, const struct query_source *, void *items,
    size_t count, size_t size, rtt_node_fn *);

/* Call this before a walk whose reply view_near() will sort, since such a reply
 * cannot be read in ranges. */
void view_expect_near(struct view *, const struct query_source *);

/* Does the metadata contain all of these pairs? */
bool meta_matches(const struct pair_list *meta, const struct pair_list *wanted);
bool node_matches(
    struct view *, struct slice node, const struct pair_list *wanted);

/* Does the service have all of these tags, ignoring case? */
bool tags_match(const struct slice_list *have, const struct slice_list *wanted);
/* The tags in the request; an empty list if there are none. */
const struct slice_list *tags_wanted(
    struct view *, const struct service_specific_request *);

/* Set the index for a service name, and what it depends on. */
void view_service_index(
    struct view *, struct slice name, bool is_there, bool with_checks);

/* Append an instance to the reply, unless its node lacks this metadata. `room`
 * is for view_grow(). */
typedef void view_add_fn(struct view *, const struct row *instance,
    const struct pair_list *node_meta, size_t *room);
/* Add the instances that have the name and the tags of the request, and set the
 * index. */
void view_instances(struct view *, const struct service_specific_request *,
    bool with_checks, view_add_fn *);

/* --- acl/views.c --- */
/* The key of GEN_ACL for the list that secondary datacenters follow. */
#define ACL_GLOBAL_TOKENS SLICE("global tokens")
void view_acl_token(struct view *, const struct acl_query *);
void view_acl_list(struct view *, const struct acl_query *);
void view_acl_batch(struct view *, const struct acl_query *);
void view_acl_object(struct view *, const struct acl_query *);
void view_acl_resolve(struct view *, const struct acl_query *);
void view_acl_legacy(struct view *, const struct acl_query *);
void view_acl_legacy_list(struct view *, const struct dc_specific_request *);

/* --- connect/intention_read.c --- */
void view_intention(struct view *, const struct intention_query *);
void view_intentions(struct view *, const struct dc_specific_request *);
void view_intention_entries(struct view *, const struct config_entry_query *);
void view_intention_matches(struct view *, const struct intention_query *);

/* --- connect/on_entries.c --- */
void view_entries(struct view *, const struct config_entry_query *);
void view_all_entries(struct view *, const struct dc_specific_request *);

/* --- view_kv.c --- */
void view_kv_get(struct view *, const struct key_request *);
void view_kv_list(struct view *, const struct key_request *);
void view_kv_keys(struct view *, const struct key_list_request *);
void view_kv_at(struct view *, const struct key_past_request *);
void view_kv_history(struct view *, const struct key_past_request *);

/* --- view_catalog.c --- */
void view_nodes(struct view *, const struct dc_specific_request *);
void view_services(struct view *, const struct dc_specific_request *);
void view_service_list(struct view *, const struct dc_specific_request *);
void view_usage(struct view *, const struct dc_specific_request *);
void view_safeguards(struct view *, const struct dc_specific_request *);
void view_service_nodes(struct view *, const struct service_specific_request *);
void view_node_services(struct view *, const struct node_specific_request *);
void view_node_service_list(
    struct view *, const struct node_specific_request *);

/* --- view_health.c --- */
void view_checks_in_state(
    struct view *, const struct checks_in_state_request *);
void view_node_checks(struct view *, const struct node_specific_request *);
void view_service_checks(
    struct view *, const struct service_specific_request *);
void view_traffic_marks(struct view *, const struct dc_specific_request *);
void view_check_service_nodes(
    struct view *, const struct service_specific_request *);

/* --- view_counts.c --- */
void view_instance_counts(struct view *, const struct dc_specific_request *);

/* --- connect/gateway_sources.c --- */
void view_api_gateway(struct view *, const struct api_gateway_query *);

/* --- connect/mesh.c --- */
void view_service_gateways(
    struct view *, const struct service_specific_request *);

/* --- connect/gateway.c --- */
void view_gateway_services(
    struct view *, const struct service_specific_request *);
void view_gateway_dump(struct view *, const struct service_specific_request *);

/* --- view_dump.c --- */
void view_node_info(struct view *, const struct node_specific_request *);
void view_node_dump(struct view *, const struct dc_specific_request *);
void view_service_dump(struct view *, const struct service_summary_request *);

/* --- view_coordinate.c --- */
void view_coordinates(struct view *, const struct dc_specific_request *);
void view_node_coordinates(struct view *, const struct node_specific_request *);

/* --- on_federation.c --- */
void view_federation_state(
    struct view *, const struct federation_state_query *);
void view_federation_states(struct view *, const struct dc_specific_request *);
void view_mesh_gateways(struct view *, const struct dc_specific_request *);

/* --- connect/view_chain.c --- */
void view_chain(struct view *, const struct chain_request *);
void view_defaults(struct view *, const struct defaults_request *);

/* --- sharing/view_shared.c --- */
void view_shared(struct view *, const struct shared_query *);

/* --- view_query.c --- */
void view_query(struct view *, const struct prepared_query_specific_request *);
void view_queries(struct view *, const struct dc_specific_request *);
void view_query_result(
    struct view *, const struct prepared_query_execute_request *);

/* --- view_session.c --- */
void view_session(struct view *, const struct session_specific_request *);
void view_sessions(struct view *, const struct session_specific_request *);
void view_node_sessions(struct view *, const struct node_specific_request *);

#endif
