/*
 * Answers a write that would change nothing without a log entry. Its entry is
 * applied to a copy of the state, so the reply is the one that Raft would give.
 *
 * Such a write is a consistent read. It waits for the entries that were open
 * when it came, is tried again, and is answered once a quorum has confirmed
 * that we still lead. If it has an effect by then, it is proposed after all.
 *
 * Order   an agent sends a push before the last one is answered, so no write of
 *         the catalog overtakes a waiting one of the same node
 * Except  setting keys is always proposed. Operators do that to see whether the
 *         cluster can write, and a trial would slow the most frequent write
 * Indexes one that rises is a change. As in Consul, storing the same check
 *         again raises that of the checks
 * Tests   tests/cluster/unchanged_test.py
 */
#ifndef CATALOGD_UNCHANGED_H
#define CATALOGD_UNCHANGED_H

#include <sys/queue.h>

#include "catalogd/core/fsm.h"
#include "common/ipc/ipc.h"

struct catalogd;

struct unchanged {
	TAILQ_HEAD(, waiting_write) waiting; /* the oldest first */
	uint64_t ended; /* no proposal up to this id is open */
};

void unchanged_init(struct catalogd *);
void unchanged_turn(struct catalogd *);

/* Like propose_call(), unless the entry would change nothing. */
void propose_change(struct catalogd *, struct call *, enum fsm_type,
    const struct type *, const void *request);

#endif
