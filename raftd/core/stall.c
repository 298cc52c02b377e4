/*
 * A leader whose disk has refused entries that it has already sent.
 *
 * It cannot drop them, because a follower may have them. And if it stepped down
 * while all disks are full, no server could store a vote, and reads would end.
 * So it goes on leading, refuses new proposals, and repeats the write. It steps
 * down once the others show that they can commit without it.
 *
 * Tests  tests/raftd/disk_full_leader.script, tests/sim/raft_sim.c
 */
#include <assert.h>

#include "core.h"

void
stall_begin(struct step *s)
{
	struct raft *raft = s->raft;

	assert(raft->role == ROLE_LEADER);
	assert(raft->persisted_index < raft->trail.last_index);
	step_lose_from(s, raft->persisted_index + 1, REFUSED_LEADERSHIP_LOST);
	raft->stall = STALL_WAITING;
	raft->repeat_at = instant_add(
	    s->now, NANOSECONDS(raft->options.heartbeat_timeout.ns / 10));
}

void
stall_on_write(struct step *s)
{
	if (s->raft->stall != STALL_WAITING)
		return;
	s->raft->stall = STALL_REPEATING;
	s->fx->write.repeat_from = s->raft->persisted_index + 1;
}

/* Disks often fill and are freed together, so the followers get their entries
 * again without the rest of their back-off. */
void
stall_on_persisted(struct step *s)
{
	struct raft *raft = s->raft;

	if (raft->stall == STALL_NONE)
		return;
	assert(raft->stall == STALL_REPEATING);
	raft->stall = STALL_NONE;
	for (size_t i = 0; i < raft->progress_count; i++) {
		raft->progress[i].failures = 0;
		raft->progress[i].wait_until = s->now;
	}
}

void
stall_abandon(struct step *s)
{
	if (s->raft->stall == STALL_WAITING)
		step_truncate(s, s->raft->persisted_index + 1);
	s->raft->stall = STALL_NONE;
}

void
stall_consider(struct step *s)
{
	struct raft *raft = s->raft;

	if (raft->stall != STALL_WAITING)
		return;
	if (replication_quorum_index(raft) > raft->persisted_index)
		step_become_follower(s, raft->term);
	else if (!instant_before(s->now, raft->repeat_at))
		step_write_state(s);
}
