/*
 * Functions that the files of the core share; no other file includes this.
 *
 * A step is the handling of one event: the server, the effects collected so
 * far, and the time of the event.
 */
#ifndef RAFTD_CORE_H
#define RAFTD_CORE_H

#include "raft.h"

struct step {
	struct raft *raft;
	struct effects *fx;
	struct instant now;
};

#define RAFT_PIPELINE_MAX 128 /* hashicorp/raft, rpcMaxPipeline */

/* --- effects.c --- */

/* Returns a new message for the caller to fill in: zero except for these
 * arguments. The pointer is valid until the next call. */
struct message *effects_message(struct effects *, enum message_kind,
    const struct raft_name *to, uint64_t term);
void effects_refuse(struct effects *, uint64_t id, enum refusal);
void effects_note(struct effects *, enum note_kind, uint64_t number,
    const struct raft_name *); /* NULL: no name */
void effects_entry(struct effects *, const struct entry *);
/* Drop the entries from index `from` on that these effects would write. */
void effects_truncate(struct effects *, uint64_t from);

/* --- raft.c --- */

/* Returns a random time between `low` and twice `low`. */
struct duration step_random(struct step *, struct duration low);
/* Write term and vote: they must be on disk before a message that has them
 * leaves. */
void step_write_state(struct step *);
/* Has a write been unfinished for longer than options.disk_timeout? */
bool step_disk_hangs(const struct step *);
/* Return the number of the write that must be on disk before a message may
 * leave: the last write of term and vote, or the last write of anything.
 * 0: it is on disk already. */
uint64_t step_after_state(struct step *);
uint64_t step_after_all(struct step *);
/* Append an entry to our own log and write it. */
void step_append(struct step *, const struct entry *);
/* Delete the entries from `from` on; none of them may be committed. */
void step_truncate(struct step *, uint64_t from);
/* Become a follower in `term`, which is ours or a later one. */
void step_become_follower(struct step *, uint64_t term);
void step_set_leader(struct step *, const struct raft_name *);
void step_set_commit(struct step *, uint64_t index);
/* Fail the proposals from `index` on, for the reason `why`. */
void step_lose_from(struct step *, uint64_t index, enum refusal why);

/* --- election.c --- */

void election_arm(struct step *);
/* Returns how long after a leader's message we give no vote. */
struct duration election_hold(const struct raft *);
void election_start(struct step *, bool is_transfer);
void election_tick(struct step *);
/* Term and vote have reached the disk: allow for as slow a disk at the other
 * servers. */
void election_state_written(struct step *);
void election_persisted(struct step *); /* counts our own vote */
/* Set the timer after the first configuration was written. */
void election_begun(struct step *);
/* Stand soon, if only being unfit has kept us from it. */
void election_fit_again(struct step *);
void election_leader_gone(
    struct step *, const struct raft_name *leader, struct instant at);
void election_on_vote(struct step *, const struct message *);
void election_on_vote_reply(struct step *, const struct message *);
void election_on_timeout_now(struct step *, const struct message *);

/* --- replication.c: the leader --- */

void replication_start(struct step *);	/* after this server was elected */
void replication_flush(struct step *);	/* send new entries to followers */
void replication_commit(struct step *); /* commit what a quorum has */
/* Returns the highest index that a quorum of voters has on disk. */
uint64_t replication_quorum_index(const struct raft *);
void replication_tick(struct step *);
void replication_verify(struct step *);
/* Is this leader no longer a voter, by a committed configuration? */
bool replication_is_removed(const struct raft *);
/* Note that our commit index was the cluster's when a quorum last answered. */
void replication_note_commit(struct step *);
void replication_disconnected(struct step *, const struct raft_name *);
void replication_set_members(struct step *);
void replication_restored(struct step *);
void replication_on_reply(struct step *, const struct message *);
void replication_on_unreachable(
    struct step *, const struct raft_name *, const struct ticket *);
struct instant replication_deadline(const struct raft *);

/* --- handover.c --- */

/* Begin to let this voter lead, or any if its ID is "". */
void handover_begin(struct step *, const struct raft_name *heir);
void handover_tick(struct step *);
void handover_fitness(struct step *, enum fitness);
/* A write of entries has ended after this time. Hand over if our disk keeps
 * being slower than those of the others. */
void handover_written(struct step *, struct duration took);
/* End a step: an unfit leader begins to hand over. */
void handover_consider(struct step *);

/* --- stall.c --- */

/* The write of entries that were sent has failed: keep them, and lead on. */
void stall_begin(struct step *);
/* A write begins: it must include the entries that are not on disk. */
void stall_on_write(struct step *);
void stall_on_persisted(struct step *);
/* The leader steps down: drop the entries that no write includes. */
void stall_abandon(struct step *);
/* End a step: repeat the write, or step down. */
void stall_consider(struct step *);

/* --- follower.c --- */

void follower_on_append(struct step *, const struct message *);
void follower_on_install(struct step *, const struct message *);
void follower_installed(struct step *, bool is_success);
void follower_commit(struct step *);

/* --- refill.c --- */

/* Is the log incomplete, and does nothing prove where it ended? */
bool refill_is_blind(const struct raft *);
/* Learn from a message, before it is handled. */
void refill_hear(struct step *, const struct message *);
/* Our log now matches the leader's up to the end of this append. */
void refill_on_append(struct step *, const struct message *);
/* Vote and stand again if the entries that were lacking are on disk. */
void refill_finish(struct step *);
/* Returns true if this reply is the first of a run with an incomplete log. The
 * caller must then begin a leadership check. */
bool refill_doubt(struct step *, struct progress *, const struct message *);
/* End the doubts that others have dispelled. Returns whether there were any. */
bool refill_vouch(struct step *);
/* End a step: fill in the struct refill of its messages. */
void refill_tell(struct step *);

/* --- log_id.c --- */

/* Learn from a message, before it is handled. */
void log_id_hear(struct step *, const struct message *);
/* End a step: put the ID into its messages. */
void log_id_tell(struct step *);

#endif
