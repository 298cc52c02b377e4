/*
 * One round of Status.RaftStats to all servers of our datacenter: those of the
 * gossip pool, and those that any of them has in its Raft configuration. It
 * needs no leader, and runs on client agents too.
 *
 * Time  a server gets 2 s to answer; one that seems to lag is asked twice. The
 *       leader takes up to 3 s more for new evidence of writes. If the leader
 *       does not answer a client, the followers get 2 s to reach it
 */
#ifndef CATALOGD_STATUS_ROUND_H
#define CATALOGD_STATUS_ROUND_H

#include "common/model/status_faults.h"

#define ROUND_PROOF_DEADLINE SECONDS(4)

struct catalogd;

/* The servers are sorted by name, and lent for the call. NULL if our raftd does
 * not answer, without which nothing is known. */
typedef void round_fn(struct catalogd *, const struct status_cluster *);

/* Returns the token with which to ask a server that hides the causes of its
 * conditions. It is called late, as callers may join a round that runs. */
typedef struct slice round_token_fn(struct catalogd *);

/* Returns whether somebody waits for the status. Only then may the round make
 * the leader write an entry as evidence. It is called late, too. */
typedef bool round_wanted_fn(struct catalogd *);

/* `done` is called exactly once, perhaps before this returns. */
void round_start(struct catalogd *, round_token_fn *token,
    round_wanted_fn *is_wanted, round_fn *done);

#endif
