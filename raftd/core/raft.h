/*
 * Raft: an event comes in, effects go out. Nothing else happens here: no
 * clock, no file, no socket, no random source, no log line.
 *
 * The vocabulary and the rules are those of Ongaro's dissertation; where
 * hashicorp/raft, our peer on the wire, has a rule of its own, it is named at
 * the line that obeys it (docs/consul/raft.md 2).
 *
 * Time     comes with each event; raft_deadline() says when the next
 *          RAFT_TICK is due
 * Disk     an effect `write` must be on disk before a message whose `after`
 *          is its number or higher may leave; RAFT_PERSISTED or
 *          RAFT_WRITE_FAILED says how the write ended. Writes end in order
 * Bodies   raft keeps the terms of entries, not their data: the sender of a
 *          MESSAGE_APPEND reads the entries from first_index on from the log
 * Memory   bounded by RAFT_SERVERS_MAX, and one trail run a term
 * Threads  none; one struct raft is one server, and there may be many
 */
#ifndef RAFTD_RAFT_H
#define RAFTD_RAFT_H

#include "common/base/bytes.h"
#include "common/base/clock.h"
#include "freshness.h"
#include "membership.h"
#include "repair.h"
#include "trail.h"

/* --- Entries. --- */

/* The numbers are those of the wire (docs/consul/raft.md 4). */
enum entry_type {
	ENTRY_COMMAND = 0,
	ENTRY_NOOP = 1,
	ENTRY_BARRIER = 4,
	ENTRY_CONFIGURATION = 5,
};

struct entry {
	uint64_t index;
	uint64_t term;
	enum entry_type type;
	struct slice data;	 /* lent */
	struct slice extensions; /* lent; chunking, docs/consul/raft.md 4 */
	/* Lent; the data of an ENTRY_CONFIGURATION, NULL for other types. */
	const struct membership *membership;
	uint64_t id; /* of our own proposal; 0 for any other entry */
};

/* --- Messages between servers, as hashicorp/raft has them. --- */

#define RAFT_MESSAGES(X) \
	X(APPEND)        \
	X(APPEND_REPLY)  \
	X(VOTE)          \
	X(VOTE_REPLY)    \
	X(INSTALL)       \
	X(INSTALL_REPLY) \
	X(TIMEOUT_NOW)

enum message_kind {
#define X(name) MESSAGE_##name,
	RAFT_MESSAGES(X)
#undef X
};

/*
 * What the sender of a request must remember until the reply. A ticket is not
 * sent: replies come in order on a connection, so the transport pairs them
 * with the requests and copies the request's ticket into the reply's message.
 */
struct ticket {
	struct instant sent_at;
	uint64_t prev_index;
	uint64_t match_index; /* end of the follower's log after a success */
	uint64_t round;	      /* the newest leadership check when sent */
	uint32_t generation;  /* progress.generation when sent */
	bool is_heartbeat;
};

/* What messages say about a server whose log is incomplete; see refill.c.
 * Consul and earlier releases send none of it. */
struct refill {
	/* In a reply: the sender's run, if its log is incomplete. In an append:
	 * the receiver's run, once the leader has made sure that it leads. */
	uint64_t run_id;
	uint64_t index;	   /* append: the log is whole with this entry */
	bool is_supported; /* append: the leader will name run and index */
	bool is_waived;	   /* vote: an incomplete log need not keep it back */
};

/* What messages say for the last contact (freshness.h). Consul and earlier
 * releases send none of it, and 0 stands for nothing. */
struct timing {
	/* A time on the follower's clock: in the reply to a heartbeat the
	 * present, in an append a time that had passed when it was sent. */
	struct instant clock;
	uint64_t commit_index; /* of a heartbeat, whose own field must be 0 */
};

struct message {
	enum message_kind kind;
	struct raft_name peer; /* address of the receiver, or of the sender */
	uint64_t after; /* outgoing: the write that must be on disk; 0: none */
	uint64_t term;
	bool knows_log_ids; /* false: from Consul or an earlier release */
	bool is_newer;	    /* a request with the header of a newer Consul */
	uint64_t log_id;    /* the sender's, or one that it offers; 0: none */
	struct refill refill;
	struct timing timing;
	struct ticket ticket;
	union {
		struct {
			uint64_t prev_index;
			uint64_t prev_term;
			uint64_t commit_index;
			uint64_t first_index;
			size_t count;
			const struct entry *entries; /* incoming only; lent */
		} append;
		struct {
			/* End of the follower's log before the request. */
			uint64_t last_index;
			bool is_success;
			bool no_retry_backoff;
		} append_reply;
		struct {
			uint64_t last_index;
			uint64_t last_term;
			bool is_transfer;
		} vote;
		struct {
			bool is_granted;
		} vote_reply;
		struct {
			uint64_t index;
			uint64_t index_term;
			uint64_t membership_index;
			const struct membership *membership; /* lent */
		} install;
		struct {
			bool is_success;
		} install_reply;
	} as;
};

/* --- Events. --- */

enum event_kind {
	RAFT_START,	/* once, after everything was loaded */
	RAFT_BOOTSTRAP, /* write the first configuration */
	RAFT_TICK,
	RAFT_PROPOSE,
	RAFT_CHANGE,   /* of the membership */
	RAFT_VERIFY,   /* start a leadership check: raft_verify_round() */
	RAFT_TRANSFER, /* let another server lead */
	RAFT_FITNESS,  /* this server's fitness has changed */
	RAFT_RECEIVE,
	RAFT_UNREACHABLE,  /* a request got no reply */
	RAFT_LEADER_GONE,  /* its connections ended, and its port refuses */
	RAFT_DISCONNECTED, /* the connection to a follower has ended */
	RAFT_PERSISTED,
	RAFT_WRITE_FAILED,
	RAFT_SNAPSHOT_SAVED, /* a snapshot of our own state is on disk */
	RAFT_INSTALLED,	     /* the effect `install` has ended */
	RAFT_RESTORE, /* a user restores a snapshot; raft_may_restore() */
};

/* Could this server serve as the leader? That depends on its state machine,
 * which is another process. */
enum fitness {
	FITNESS_FIT,
	FITNESS_SLOW, /* it takes no lead that is offered, and gives no lease */
	FITNESS_UNFIT, /* it hands the lead over, and does not stand */
	/* Another server has its ID. It neither leads, stands nor votes, since
	   that ID would otherwise have two votes. */
	FITNESS_CLONE,
};

struct proposal {
	uint64_t id;
	struct slice data;	 /* lent until the effects have been used */
	struct slice extensions; /* lent likewise; docs/consul/raft.md 4 */
	bool is_barrier; /* an entry without data, which changes nothing */
};

struct event {
	enum event_kind kind;
	struct instant now;
	union {
		const struct membership *bootstrap;
		struct {
			const struct proposal *items;
			size_t count;
		} propose;
		struct {
			uint64_t id;
			struct change change;
		} change;
		struct raft_name heir; /* its ID; "": any voter */
		enum fitness fitness;
		const struct message *receive;
		struct {
			struct raft_name peer;
			struct ticket ticket;
		} unreachable;
		struct {
			struct raft_name leader; /* its address */
			struct instant at;	 /* when it disconnected */
		} leader_gone;
		struct raft_name disconnected; /* address */
		struct {
			uint64_t number;
			uint64_t last_index; /* as in the effect `write` */
			uint64_t last_term;
			struct duration took; /* the disk's own time */
		} persisted;
		struct {
			uint64_t number;
			/* The failed write may be on disk after a crash. */
			bool is_unsure;
		} write_failed;
		struct {
			uint64_t index;
			uint64_t term;
			const struct membership *membership; /* at `index` */
			uint64_t membership_index;
			/* It has replaced a damaged log, of which only the
			 * later entries are left. */
			bool is_renewal;
		} snapshot_saved;
		struct {
			bool is_success;
		} installed;
		struct {
			uint64_t index; /* last index of the user's snapshot */
		} restore;
	} as;
};

/* --- Effects. --- */

enum refusal {
	REFUSED_NOT_LEADER,
	REFUSED_LEADERSHIP_LOST, /* the entry may yet be committed */
	REFUSED_WRITE_FAILED,	 /* the entry will never be committed */
	REFUSED_CHANGE_PENDING,
	REFUSED_CHANGE_UNSOUND,
	REFUSED_RESTORED, /* a user's snapshot has replaced the log */
};

/* What happened, for the log and the transcripts of tests. notes.c has Consul's
 * words for each. */
#define RAFT_NOTES(X)            \
	X(INITIAL_CONFIGURATION) \
	X(ENTERING_FOLLOWER)     \
	X(HEARTBEAT_TIMEOUT)     \
	X(LEADER_GONE)           \
	X(NO_KNOWN_PEERS)        \
	X(NOT_IN_CONFIGURATION)  \
	X(ENTERING_CANDIDATE)    \
	X(ELECTION_TIMEOUT)      \
	X(VOTE_GRANTED)          \
	X(ELECTION_WON)          \
	X(ENTERING_LEADER)       \
	X(NEWER_TERM)            \
	X(CONFIGURATION_CHANGED) \
	X(REMOVED_SELF)          \
	X(LEASE_LOST)            \
	X(DISK_HANGS)            \
	X(DISK_SLOW)             \
	X(REJECTING_VOTE_LEADER) \
	X(REJECTING_VOTE_LOG)    \
	X(VOTE_WITHHELD)         \
	X(LOG_FILLED)            \
	X(PEER_UNREACHABLE)      \
	X(PIPELINE_STARTED)      \
	X(SNAPSHOT_SENT)         \
	X(SNAPSHOT_RESTORED)     \
	X(SNAPSHOT_NOT_SHARED)   \
	X(LOG_ID_TAKEN)          \
	X(LOG_TRUNCATED)         \
	X(WRITE_FAILED)

enum note_kind {
#define X(name) NOTE_##name,
	RAFT_NOTES(X)
#undef X
	    NOTE_COUNT
};

struct note {
	enum note_kind kind;
	uint64_t number; /* a term, an index or a number of votes */
	struct raft_name name;
};

struct write {
	uint64_t number; /* 0: nothing to write */
	uint64_t term;
	struct raft_name vote; /* address of the candidate; "" is none */
	uint64_t log_id;
	bool is_incomplete;    /* stored together with term and vote */
	struct entry *entries; /* owned; their data is lent */
	size_t entry_count;
	size_t entry_capacity;
	/* Instead of new entries: write those from this index on again, after a
	 * failure. 0: none. */
	uint64_t repeat_from;
	uint64_t last_index; /* end of the log with these entries */
	uint64_t last_term;
};

struct refused {
	uint64_t id;
	enum refusal why;
};

/* A snapshot to put in the place of the log up to `index`. Later entries stay
 * if the log has the entry `index` with that term; otherwise the whole log is
 * deleted (Figure 5.3, InstallSnapshot 6 and 7). */
struct install {
	bool is_wanted;
	bool is_restore; /* asked for by RAFT_RESTORE, not sent by a leader */
	uint64_t index;
	uint64_t term;
	uint64_t membership_index;
	const struct membership *membership; /* lent by struct raft */
};

/* What the caller must do after a step, in this order: write, messages,
 * refused, lost, the rest. */
struct effects {
	/* One transaction. The first of these entries replaces the log's entry
	 * of the same index and all after it. */
	struct write write;
	struct message *messages; /* owned */
	size_t message_count;
	size_t message_capacity;
	struct refused *refused; /* owned */
	size_t refused_count;
	size_t refused_capacity;
	/* The proposals with this index or a higher one have failed. 0: none.
	 */
	uint64_t lost_from;
	enum refusal lost_why;
	struct install install;
	uint64_t trim_to; /* drop entries up to here; 0: none */
	/* The leader's log contradicts our snapshot. Empty the log, with the
	 * debt of raft_debt_if_emptied(), and start again. */
	bool is_diverged;
	bool has_committed; /* raft->commit_index moved */
	bool has_changed;   /* role, term, leader, readiness or membership */
	struct note *notes; /* owned */
	size_t note_count;
	size_t note_capacity;
	/* Memory for the configuration entry that this step has made. */
	struct membership membership;
};

void effects_init(struct effects *);
void effects_deinit(struct effects *);
void effects_reset(struct effects *); /* keeps the memory */

/* --- The server. --- */

struct raft_options {
	struct raft_name id;
	struct raft_name address;
	struct duration heartbeat_timeout;
	struct duration election_timeout;
	struct duration lease_timeout;
	/* How long the other daemons of a leader may still trust its lease
	 * after its raftd has died. */
	struct duration gone_wait;
	struct duration reply_timeout; /* of one request */
	/* The disk counts as hanging if no write ends for so long; 0: never. */
	struct duration disk_timeout;
	/* A write that takes so long is slow; 0: none is. */
	struct duration slow_write;
	uint64_t append_entries_max; /* in one message */
	uint64_t trailing_logs;
	/* The ID for a log that has none: random. With 0 this server knows no
	 * log IDs, like Consul's. */
	uint64_t fresh_log_id;
	/* Tells this run of the server from its others: random. With 0 it sends
	 * no struct refill and no struct timing, like Consul's. */
	uint64_t run_id;
	uint64_t seed;
};

enum role {
	ROLE_FOLLOWER,
	ROLE_CANDIDATE,
	ROLE_LEADER,
};

enum replication_mode {
	REPLICATE_PROBE,    /* one request at a time, until one succeeds */
	REPLICATE_PIPELINE, /* send without waiting for replies */
	REPLICATE_SNAPSHOT, /* a snapshot is being sent */
};

/* What the leader knows of another server. */
struct progress {
	struct raft_name id;
	struct raft_name address;
	bool is_voter;
	bool lacks_log_id; /* it has said so in this term */
	enum replication_mode mode;
	uint32_t generation;
	uint32_t in_flight;
	uint32_t failures;   /* in a row; each doubles the wait */
	uint32_t mismatches; /* in a row; each doubles the step back */
	uint64_t next_index;
	uint64_t match_index;
	uint64_t sent_commit;
	uint64_t round; /* newest leadership check it has confirmed */
	/* The server was removed: send it entries up to this index only. 0: it
	 * is a member. */
	uint64_t stop_at;
	struct instant contact; /* when the newest answered request was sent */
	struct instant trusted; /* like contact; 0 after a disconnect */
	struct instant wait_until; /* back-off */
	struct instant give_up_at; /* unreachable if no reply comes by then */
	/* The time from sending the newest entries to their confirmation. */
	struct duration store_time;
	bool is_faster; /* it stored our last write far sooner than we did */
	/* The server's run that had an incomplete log, and the entry that fills
	 * it. Its replies count for no quorum until others have confirmed the
	 * leadership check doubt_round, which is 0 after that. */
	uint64_t run_id;
	uint64_t fill_index;
	uint64_t doubt_round;
	/* Its clock showed at least `clock` when ours showed clock_at. */
	struct instant clock, clock_at;
};

/* A leader's attempt to let another server lead; see handover.c. */
struct handover {
	enum {
		HANDOVER_NONE,
		HANDOVER_WAITING,  /* until no reader trusts the lease */
		HANDOVER_OFFERING, /* proposals are refused */
	} stage;
	bool is_asked;	       /* false: begun for being unfit */
	bool needs_faster;     /* begun for our slow disk */
	struct raft_name heir; /* its ID; "": any voter */
	size_t next;	       /* the follower that gets the next offer */
	struct instant at;     /* of the next step */
	struct instant limit;  /* stay leader if no heir is found by then */
};

struct raft {
	struct raft_options options;
	uint64_t random;
	enum role role;
	enum fitness fitness;

	/* On disk, like the entries. */
	uint64_t term;
	struct raft_name vote; /* in this term */
	uint64_t log_id;       /* 0: none yet; it never changes after that */
	/* The log may lack entries that this server has acknowledged, so it
	 * does not stand. It votes only if it knows the end that it owes; see
	 * refill.c. */
	bool is_incomplete;
	struct log_end owed; /* index 0: not known, or nothing is owed */
	struct trail trail;
	struct membership latest; /* newest in the log; the one in force */
	uint64_t latest_index;
	struct membership committed;
	uint64_t committed_index;
	bool is_recovered; /* `latest` is from peers.json, not in the log */

	/* What is on disk: entries up to persisted_index; writes up to
	 * persisted_write; term and vote are in write state_write. */
	uint64_t persisted_index;
	uint64_t write;
	uint64_t persisted_write;
	uint64_t state_write;
	/* When the disk last ended a write, or began one after being idle. */
	struct instant disk_since;
	/* The write of term and vote failed: the next write repeats them. */
	bool is_state_unsaved;
	struct duration
	    write_times[2]; /* of the last write and the one before */

	uint64_t commit_index;
	struct raft_name leader; /* address; "" if unknown */
	struct instant contact;	 /* last heard from a leader */
	bool has_contact;
	/* The caller tells it what is applied, by freshness_apply(). */
	struct freshness freshness;

	/* A leader that we have answered may hold its lease until then, so we
	 * give no vote before, unless that leader hands over itself. */
	struct instant lease_end;

	/* Follower and candidate. */
	struct instant election_at;
	unsigned defeats; /* elections in a row that no server has won */
	/* Committed according to the leader; maybe not on our disk yet. */
	uint64_t leader_commit;
	/* An incomplete log is whole once this entry is on disk; 0: unknown. */
	uint64_t fill_index;
	uint64_t votes; /* bit i: latest.members[i] has voted for us */
	bool is_transfer;
	bool is_overdue;      /* we would have stood, but are unfit */
	bool is_needed;	      /* a candidate's log was older than ours */
	bool was_idle_logged; /* "no known peers" was logged */
	struct {
		bool is_running;
		bool is_restore;
		struct message request;
		struct membership membership;
	} installing;

	/* Leader. */
	struct progress progress[RAFT_SERVERS_MAX];
	size_t progress_count;
	uint32_t generation; /* the last one given to a struct progress */
	uint64_t noop_index; /* first entry of our own term */
	uint64_t sent_index; /* highest entry that was sent to a follower */
	uint64_t round;	     /* number of the newest leadership check */
	struct instant heartbeat_at;
	struct handover handover;
	/* Readers may trust a lease that we have withdrawn until then. */
	struct instant trusted_until;
	/* Only later answers of followers count for the lease. */
	struct instant lease_after;
	/* Slow writes in a row that a quorum of others stored far sooner. */
	unsigned slow_writes;
	struct instant slow_handover_after; /* none before */
	/* Entries that were sent are not on our disk; see stall.c. */
	enum {
		STALL_NONE,
		STALL_WAITING, /* until repeat_at */
		STALL_REPEATING,
	} stall;
	struct instant repeat_at;
};

void raft_init(struct raft *, const struct raft_options *);
void raft_deinit(struct raft *);

/* Load what is on disk, before RAFT_START: first state and snapshot, then each
 * entry. */
void raft_load_state(struct raft *, uint64_t term, const struct raft_name *vote,
    uint64_t log_id);
void raft_load_snapshot(struct raft *, uint64_t index, uint64_t term,
    const struct membership *, uint64_t membership_index);
/* Set the index of the oldest entry in the log. It is not higher than the
 * snapshot's last index + 1. */
void raft_load_first(struct raft *, uint64_t first_index);
void raft_load_entry(struct raft *, uint64_t term, const struct membership *);

/* Load the servers that an operator set with peers.json when the log ended at
 * this index. Call this after loading the entries. The first leader writes them
 * into the log. */
void raft_load_recovered(
    struct raft *, uint64_t index, const struct membership *);

/* Note that the log may lack entries that this server has acknowledged, and the
 * end that it owes. Call this last. Only a later raft_load_recovered() or a
 * leader undoes it. */
void raft_load_incomplete(struct raft *, struct log_end owed);

void raft_step(struct raft *, const struct event *, struct effects *);

/* When RAFT_TICK is due; INSTANT_NEVER if only an event can change things. */
struct instant raft_deadline(const struct raft *);
/* Is this server the leader, and is an entry of its own term committed? Only
 * then does it know which entries are committed. */
bool raft_is_ready(const struct raft *);
/* Is this server the leader, but has yet to commit an entry of its term? */
bool raft_is_taking_over(const struct raft *);
bool raft_is_sole_voter(const struct raft *);
/* Returns the debt that this server would have without its log and snapshots.
 */
struct debt raft_debt_if_emptied(const struct raft *);
/* Is this message from another cluster? RAFT_RECEIVE then ignores it. */
bool raft_is_foreign(const struct raft *, const struct message *);
/* Is RAFT_RESTORE allowed now? If not, *why is hashicorp/raft's text. */
bool raft_may_restore(const struct raft *, const char **why);
/* Is a user's snapshot being written to disk? Proposals are refused then. */
bool raft_is_restoring(const struct raft *);
/* The round of the newest RAFT_VERIFY, and the newest that a quorum has
 * confirmed. Only meaningful while leader. */
uint64_t raft_verify_round(const struct raft *);
uint64_t raft_verified_round(const struct raft *);
/* Returns until when no other server can commit anything, so that readers may
 * trust this leader: INSTANT_NEVER for a sole voter, a time in the past if it
 * is about to hand over or is not fit. */
struct instant raft_lease(const struct raft *);

#endif
