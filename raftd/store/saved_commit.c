/*
 * Remembers across restarts how much of the log is committed.
 *
 * In Raft a server that starts learns this from the next leader. Until there is
 * one, catalogd should still have its old state, for stale reads. So the index
 * is written to disk with the last contact, which says how old that state is.
 *
 * The index on disk lags by about a second. If the log has later entries, the
 * server may have shown them before it was killed. It then answers no stale
 * reads until it has caught up with a leader, or none was elected in time.
 *
 * The core does not use this index. If an operator has recovered other servers
 * without this one (peers.json), entries may be replaced that were committed
 * once; feed.c then rebuilds catalogd's state.
 *
 * Tests  tests/raftd/store_test.c, tests/system/raft/repair_test.py
 */
#include "raftd/raftd.h"

/* How often the index is written to disk. On a slow disk these writes would
 * queue up before those of the log. */
#define KEEP_EVERY	SECONDS(1)
#define KEEP_EVERY_SLOW SECONDS(30)

uint64_t
saved_commit_index(const struct raftd *d)
{
	const struct raft *raft = &d->raft;
	uint64_t known = d->known.index;

	if (known > raft->trail.last_index)
		known = raft->trail.last_index;
	return (known > raft->commit_index ? known : raft->commit_index);
}

void
saved_commit_learn(struct raftd *d, uint64_t index)
{
	/* An index beyond our log belongs to another log. */
	if (index <= d->raft.trail.last_index && index > d->known.index)
		d->known.index = index;
}

void
saved_commit_load(struct raftd *d)
{
	struct commit_mark known = store_known(d->store);
	int64_t age = wall_now().seconds - known.at_seconds;

	if (known.index == 0 || d->raft.is_incomplete)
		return;
	saved_commit_learn(d, known.index);
	d->known.stored = known.index;
	d->raft.has_contact = true;
	d->raft.contact.ns = instant_now().ns - SECONDS(age > 0 ? age : 0).ns;
	d->known.stored_contact = d->raft.contact;
	/* Followers stand for election within two heartbeat timeouts. */
	d->known.awaits_until = instant_add(instant_now(),
	    NANOSECONDS(2 * d->raft.options.heartbeat_timeout.ns));
	if (known.index >= d->raft.trail.last_index)
		saved_commit_accept(d);
}

void
saved_commit_accept(struct raftd *d)
{
	struct freshness *fresh = &d->raft.freshness;

	if (d->known.awaits_until.ns != 0 && !fresh->is_known) {
		fresh->is_known = true;
		fresh->current_at = d->known.stored_contact;
	}
	d->known.awaits_until.ns = 0;
}

struct instant
saved_commit_deadline(const struct raftd *d)
{
	if (d->known.awaits_until.ns == 0 || d->raft.leader.text[0] != '\0')
		return (INSTANT_NEVER);
	return (d->known.awaits_until);
}

void
saved_commit_replaced(struct raftd *d, uint64_t from)
{
	if (d->known.index >= from)
		d->known.index = from - 1;
}

void
saved_commit_keep(struct raftd *d)
{
	const struct freshness *fresh = &d->raft.freshness;
	struct commit_mark known = { .index = saved_commit_index(d) };

	/* A sole voter leads as soon as it starts, so it knows the index. An
	 * incomplete log may give an older state than this server has shown. */
	if (known.index == d->known.stored || raft_is_sole_voter(&d->raft) ||
	    d->raft.is_incomplete)
		return;
	if (fresh->is_known)
		known.at_seconds =
		    wall_now().seconds -
		    instant_since(instant_now(), fresh->current_at).ns /
			SECONDS(1).ns;
	store_keep_known(d->store, &known);
	d->known.stored = known.index;
	d->known.stored_at = instant_now();
}

void
saved_commit_turn(struct raftd *d)
{
	struct duration every =
	    d->alarms.slow_writes > 0 ? KEEP_EVERY_SLOW : KEEP_EVERY;

	if (d->raft.freshness.is_known)
		d->known.awaits_until.ns = 0;
	if (!instant_before(instant_now(), saved_commit_deadline(d)))
		saved_commit_accept(d);
	if (instant_since(instant_now(), d->known.stored_at).ns >= every.ns)
		saved_commit_keep(d);
}
