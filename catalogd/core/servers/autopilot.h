/*
 * Autopilot: decides which servers are healthy, which get a vote, and which
 * dead ones are removed.
 *
 * Pure functions: measurements go in, decisions come out.
 *
 * Source  docs/consul/raft.md 5; Consul's autopilot.go and promotion.go
 */
#ifndef CATALOGD_AUTOPILOT_H
#define CATALOGD_AUTOPILOT_H

#include "common/base/clock.h"
#include "common/model/member_status.h"
#include "common/model/rpc_types.h"

/* A server of Raft's configuration, or one that only the gossip pool knows. */
struct autopilot_server {
	struct server_health health; /* measured values; the rest is zero */
	bool is_in_raft;
	bool is_kept_nonvoter; /* configured as a non-voter */
	bool is_following; /* it has answered in Raft in this round or the last
			    */
	struct instant stable_since;
};

struct autopilot_servers {
	struct autopilot_server *items;
	size_t count;
};

/* The end of the leader's log when the servers were asked. */
struct autopilot_target {
	uint64_t last_index;
	uint64_t last_term;
};

/* The default configuration of Consul, before the settings of the agent are
 * applied. */
struct autopilot_config autopilot_default(void);

/* Set health.healthy, is_following and stable_since of each server. `before` is
 * the result of the last call. */
void autopilot_judge(struct autopilot_servers *,
    const struct autopilot_servers *before, const struct autopilot_config *,
    const struct autopilot_target *, struct instant now);

/* Build the reply of /v1/operator/autopilot/health, with the servers that are
 * in Raft. Its texts are lent by the first argument. */
void autopilot_reply(const struct autopilot_servers *, struct arena *,
    struct operator_health_reply *);

/* Returns whether this server should be made a voter now. */
bool autopilot_promotes(const struct autopilot_server *,
    const struct autopilot_config *, struct instant now);

/* How a server is removed. */
enum autopilot_end {
	AUTOPILOT_STAYS,
	AUTOPILOT_FORCE_LEAVE, /* it failed in the gossip pool */
	AUTOPILOT_REMOVE,      /* only Raft still knows it */
};

/* Decide for each server whether it is removed. If too many are dead at once,
 * only non-voters are. Unlike in Consul, a voter that has failed only in gossip
 * stays. */
void autopilot_remove_dead(const struct autopilot_servers *,
    const struct autopilot_config *, enum autopilot_end *ends);

#endif
