/*
 * Anti-entropy: keeps the catalog in agreement with the agent's own services
 * and checks. A comparison marks what differs, and pushes remove the marks.
 * Between comparisons every local change is pushed at once.
 *
 * Pure: callers pass in the catalog's answers and send the requests.
 *
 * Order   the node first, on its own; then each service, together with its
 *         changed checks that have the same token; then all other checks
 * Errors  a push that fails is logged, and waits for the next comparison. A
 *         push that ACLs refuse counts as done until then, but a removal is
 *         first repeated with the agent token. If the quota refuses the node or
 *         a service, their checks are pushed without them
 * Limits  a push that a limit refuses is deferred (deferral.h), and no caller
 *         waits for it. The checks of a deferred service wait with it, or one
 *         could bring it into the catalog without the others. The removal of a
 *         check is deferred once at most, and that of a service never
 * Mixed   while a server lags (catalogd/forward/laggards.h), the catalog drops
 *         newer fields. If only these are missing, a check counts as in sync,
 *         and a service is pushed once more after each join of a server
 * Source  docs/consul/semantics.md 8, docs/consul/rpc.md 7; Consul
 *         agent/local/state.go, agent/ae/ae.go
 */
#ifndef HEALTHD_SYNC_H
#define HEALTHD_SYNC_H

#include "local.h"

#define SYNC_INTERVAL	    SECONDS(60)
#define SYNC_STAGGER	    SECONDS(60)
#define SYNC_RETRY_INTERVAL SECONDS(15)
#define SYNC_RETRY_STAGGER  SECONDS(15)
/* Time until the next comparison while there is no leader. It is short, because
 * one may be elected at any moment. Consul is notified of new servers by
 * gossip, and compares 0 to 3 s later. */
#define SYNC_LEADER_INTERVAL SECONDS(1)
#define SYNC_LEADER_STAGGER  SECONDS(2)
#define SYNC_SCALE_NODES     128 /* in larger clusters random waits grow */
#define SYNC_PUSHES_MAX	     256 /* at the same time */

/* The agent's node, as it is registered. */
struct sync_node {
	struct slice id;
	struct slice name;
	struct slice address;
	struct slice datacenter;
	struct pair_list tagged_addresses;
	struct pair_list meta;
};

struct sync {
	struct sync_node node; /* lent by the caller */
	struct agenda_entry timer;
	int64_t scale;	   /* factor of random waits; 1 up to 128 nodes */
	bool is_comparing; /* the catalog was asked and has not answered yet */
	bool has_compared; /* at least once; nothing is pushed before */
	bool is_node_in_sync;
	bool has_node_failed;
	bool was_node_blocked; /* by ACLs, at any time */
	bool is_node_pushing;
	bool is_cut_off; /* no leader takes pushes, so no call waits */
	size_t pushes;	 /* not answered yet */
	uint64_t round;	 /* from 1; rises whenever a server joins */
};

enum push_kind {
	PUSH_NODE,
	PUSH_SERVICE,
	PUSH_CHECK,
	PUSH_SERVICE_GONE,
	PUSH_CHECK_GONE,
};

/* A request to the catalog, and the changes that are in sync once it
 * succeeds. */
struct push {
	struct arena arena; /* of all that follows */
	enum push_kind kind;
	struct slice id;
	uint64_t change;
	struct slice *check_ids; /* pushed together with a service */
	uint64_t *check_changes;
	size_t check_count;
	struct register_request registration;
	struct deregister_request deregistration;
	bool is_as_agent; /* to be sent with the agent token */
	bool is_of_file;  /* of a definition in the configuration */
	bool may_wait;	  /* a limit may refuse it */
	void *sender;	  /* for the caller's use */
	/* Lent for sync_pushed(): the accessor and right of a refusal, if
	 * known. */
	struct slice reason;
};

enum push_result {
	PUSH_IS_FINE,	 /* done, deferred, or repeated with the agent token */
	PUSH_IS_BLOCKED, /* by ACLs */
	PUSH_HAS_FAILED,
};

void sync_init(struct sync *, const struct sync_node *);
/* Set the node's data. If they have changed, they are pushed. */
void sync_node_set(struct sync *, const struct sync_node *);

/* Adapt random waits to the size of the cluster, so that its agents together
 * don't overload the servers. `stats` is gossipd's answer. */
void sync_cluster_set(struct sync *, const struct stats *stats);
/* A random wait of up to `span`, more in large clusters. */
struct duration sync_stagger(
    const struct sync *, struct local *, struct duration span);

/* Compare at `now`, unless a comparison is under way. */
void sync_hasten(struct sync *, struct local *, struct instant now);
/* AGENDA_SYNC is due. Returns false if a comparison is under way. */
bool sync_begin(struct sync *);
/* Compare with what the catalog has of this node. `services->node` may be
 * NULL. */
void sync_compare(struct sync *, struct local *,
    const struct node_service_list *services,
    const struct indexed_health_checks *checks, struct instant now);
/* The catalog could not be read: log the reason, and compare again later. */
void sync_compare_failed(
    struct sync *, struct local *, struct slice text, struct instant now);

/* Returns the next request, or NULL. The caller sends it, and passes it to
 * sync_pushed(), which frees it. */
struct push *sync_next(struct sync *, struct local *);
enum push_result sync_pushed(struct sync *, struct local *, struct push *,
    bool is_ok, struct slice text, struct instant now);

/* There is no leader, or it doesn't answer. This lasts until a push succeeds,
 * or a comparison finds no difference. */
void sync_cut_off(struct sync *);
/* End a cut-off early, because a server has joined: calls wait for the catalog
 * again. */
void sync_resume(struct sync *);

/* Whether all changes up to this one are in the catalog, or can't be pushed
 * now. */
bool sync_is_settled(
    const struct sync *, const struct local *, uint64_t change);

#endif
