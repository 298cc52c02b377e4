/*
 * Compares the servers in the gossip pool with Raft's configuration, and
 * returns the next change to make there, one at a time.
 *
 * This covers servers that join, change their address or leave. A failed server
 * stays in Raft until an operator or autopilot removes it.
 *
 * Source  docs/consul/raft.md 5 (joining later, leave); Consul's leader.go,
 *         joinConsulServer and removeConsulServer
 */
#ifndef CATALOGD_QUORUM_H
#define CATALOGD_QUORUM_H

#include "common/model/rpc_types.h"

/* A server of our datacenter, as the gossip pool shows it. */
struct quorum_member {
	struct slice name;
	struct slice id;
	struct slice address; /* "ip:port" */
	bool is_alive;
	bool has_left; /* left by itself, forced out, or reaped */
	bool is_bootstrap;
};

struct quorum_members {
	const struct quorum_member *items;
	size_t count;
};

enum quorum_action {
	QUORUM_NOTHING,
	QUORUM_ADD_NONVOTER,
	QUORUM_ADD_VOTER, /* a voter that has a new address */
	QUORUM_REMOVE,
};

struct quorum_step {
	enum quorum_action action;
	struct slice id;
	struct slice address; /* unused for QUORUM_REMOVE */
	bool is_newcomer;     /* it is added, and not only moved */
	const char *reason;   /* for the log; only for QUORUM_REMOVE */
};

/* Returns the next change to make. Its texts are lent by the arguments. */
struct quorum_step quorum_next(const struct raft_configuration_response *now,
    const struct quorum_members *members, struct slice self_id);

/* If another server runs with -bootstrap as well, return that one, else NULL.
 * Neither of the two is added to Raft. */
const struct quorum_member *quorum_rival(
    const struct quorum_members *, const struct quorum_member *);

#endif
