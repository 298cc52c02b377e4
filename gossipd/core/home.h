/*
 * Keeps a client with its home: the cluster whose servers it knew last.
 *
 * While a server with a log ID is alive, rule.c refuses those with another. If
 * none is alive, a client takes any server, and so follows a cluster that was
 * rebuilt. But a client with a configured join holds on to the log ID of its
 * home if it has evidence of a second cluster:
 *
 *  - it has heard of a foreign server, and its own have outlived the news; or
 *  - a member with another name and with foreign servers has answered at the
 *    address of a saved member.
 *
 * The evidence is saved, and lasts until the home changes.
 * Then only a join that a user has configured or asked for, here or at the
 * other side, leads to another log ID.
 *
 * Tests  tests/gossipd/home_test.c, tests/system/gossip/client_cluster_test.py
 */
#ifndef GOSSIPD_HOME_H
#define GOSSIPD_HOME_H

#include "gossip.h"

#define HOME_ID_BYTES 16

/* The origin of a join's address. All zero if it is neither of these. */
struct join_cause {
	bool is_asked;		 /* a user has configured or typed it */
	struct slice saved_name; /* this member of the last run had it */
};

/* Call this for a client's LAN pool, before the first step. `id` and
 * `knows_second` are what the next two functions returned in the last run; a
 * malformed ID counts as none. */
void gossip_home_start(
    struct gossip *, struct slice id, bool knows_second, bool has_join);
/* Returns the log ID of the home, or an empty text. It is valid until the next
 * step. */
struct slice gossip_home(const struct gossip *);
/* Returns true if the client has evidence of a cluster beside its home. */
bool gossip_home_knows_second(const struct gossip *);
/* Returns the address of a server that the client has refused for the sake of
 * its home since it last knew a live one, or NULL. Whether that server belongs
 * to another cluster, or to a rebuilt one, only a user can tell. */
const struct endpoint *gossip_home_foreign(const struct gossip *);
/* Like gossip_step(), with the cause that belongs to a GOSSIP_JOIN. */
void gossip_step_with(struct gossip *, const struct gossip_event *,
    const struct join_cause *, struct gossip_effects *);

#endif
