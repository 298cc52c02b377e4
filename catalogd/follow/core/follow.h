/*
 * How an agent follows the servers: every decision behind the promises of
 * docs/views.md. An event comes in with its time, and effects go out through
 * host.h. No clock, socket or timer is used here.
 *
 *	upstream.c     which server feeds the views, and how old they are
 *	cached_view.c  which call a view has open, and which reply it accepts
 *	reads.c        whether a read is answered, waits, or is forwarded
 *	forwarded.c    whether the reply to a forwarded read may be passed on
 *	seen.c         the last indexes that servers have named; a new history
 *
 * Each reply of a server has a version vector (common/model/view_types.h): the
 * entry that the server had applied, and for each bucket that the reply depends
 * on the entry that last changed it. A heartbeat is such a vector alone.
 *
 * Time   comes with each event; the host is told when the next timer is due
 * Tests  tests/sim/views_sim.c
 */
#ifndef CATALOGD_FOLLOW_H
#define CATALOGD_FOLLOW_H

#include <sys/queue.h>

#include "common/base/arena.h"
#include "common/base/clock.h"
#include "common/model/view_types.h"
#include "realm.h"

#define FOLLOW_BUCKETS 8192U

struct follow;

/* --- The upstream server. --- */

enum upstream_state {
	UPSTREAM_IDLE,	  /* no view needs a server */
	UPSTREAM_PROBING, /* one is chosen, and its first heartbeat is awaited
			   */
	UPSTREAM_OPEN,	  /* views and confirmations may call it */
	UPSTREAM_BACKOFF, /* it was left; the next is chosen after a pause */
};

/* What the last server that answered has said of itself. */
enum replica_status {
	REPLICA_LEADERLESS,
	REPLICA_BEHIND, /* it knows a leader, but lacks its entries */
	REPLICA_CURRENT,
};

/* Why no current server has been heard for more than a second. */
enum outage {
	OUTAGE_NONE,
	OUTAGE_LAGGING,
	OUTAGE_LEADERLESS,
	OUTAGE_UNREACHABLE,
};

enum upstream_event {
	UPSTREAM_NEEDED,	   /* a view or a resolver needs it watched */
	UPSTREAM_HEARTBEAT,	   /* it has sent a heartbeat */
	UPSTREAM_REPLY,		   /* it has sent a view its reply */
	UPSTREAM_MIN_INDEX_MISSED, /* it has not reached the minimum index of a
				      view */
	UPSTREAM_HEARTBEAT_LATE,
	UPSTREAM_FAILED,    /* a call has failed, and the server is to blame */
	UPSTREAM_LINK_LOST, /* our own raftd restarts */
	UPSTREAM_UNSUPPORTED,  /* it does not know views */
	UPSTREAM_SIGN_OF_LIFE, /* a server has joined, or answered a call */
	UPSTREAM_WRITE_DONE,   /* the same, and a write has passed through */
	UPSTREAM_TIMER,
};

struct upstream_input {
	enum upstream_event event;
	const struct version_vector
	    *vector;	    /* HEARTBEAT, REPLY, MIN_INDEX_MISSED */
	uint64_t min_index; /* MIN_INDEX_MISSED */
	struct slice why;   /* FAILED, LINK_LOST */
};

struct upstream_server {
	enum upstream_state state;
	enum replica_status status;
	enum outage outage;
	uint64_t heartbeat;    /* the open call, or 0 */
	unsigned failures;     /* servers that were left in a row */
	struct buf why;	       /* the last failure */
	uint64_t missed;       /* a server without this entry is behind */
	bool has_sign_of_life; /* since the last failure */
	struct instant chosen_at, replied_at, retry_at;
	/* Since when no server, or no current one, has answered; or never. */
	struct instant silent_since, stale_since;
	struct instant hold_down_until;	  /* all were behind, so none is left */
	struct instant write_grace_until; /* a write has suspended the outage */
	struct instant heard;	/* the views show the leader's state of then */
	struct instant overdue; /* until then, answers have no age */
	uint64_t acl_change;	/* the last that the views were told of */
};

void upstream_step(struct follow *, struct upstream_input, struct instant now);
/* Returns true if reads must not wait for a current server. */
bool upstream_is_out(const struct follow *);
/* Returns the value of KnownLeader in stale answers. */
bool upstream_has_leader(const struct follow *);
/* Returns when the views were last known to be current, or zero if they must
 * not be used. */
struct instant upstream_heard(const struct follow *);
/* Returns true if a call that cannot wait long, as for DNS, should fail now. */
bool upstream_is_hopeless(const struct follow *);

/* --- Views. --- */

enum view_state {
	VIEW_LOADING,	 /* it has no reply yet */
	VIEW_RECEIVED,	 /* a reply has just come; only within that event */
	VIEW_WATCHING,	 /* its call waits for a change */
	VIEW_REFRESHING, /* its call asks for the present state */
	VIEW_OUTDATED,	 /* its reply is from a server that was left */
	VIEW_SUSPENDED,	 /* nobody reads it, so it is not fed */
	VIEW_BYPASSED,	 /* its reads are forwarded for a while */
};

enum view_event {
	VIEW_ON_REPLY,	 /* its call was answered */
	VIEW_ON_REFUSAL, /* it has failed, or the reply has found no room */
	VIEW_ON_WANTED,	 /* a read needs a later state */
	VIEW_ON_LEFT,	 /* the upstream server was left */
	VIEW_ON_OPENED,	 /* another has answered */
	VIEW_ON_OUTAGE,	 /* an outage has begun or changed */
	VIEW_ON_ACL,	 /* the rights of some token have changed */
	VIEW_ON_RESET,	 /* the servers have another history */
	VIEW_ON_TIMER,
	VIEW_ON_END,
};

struct view_input {
	enum view_event event;
	const struct version_vector *vector; /* REPLY */
	struct slice content;		     /* REPLY; only the host reads it */
	bool is_lasting; /* REFUSAL: a new try is in vain soon */
};

TAILQ_HEAD(waiting_reads, waiting_read);

/* The host embeds it, and holds the bytes of its replies. */
struct cached_view {
	LIST_ENTRY(cached_view) entry;
	enum view_state state;
	struct version_vector vector; /* of the reply */
	struct arena arena;	      /* of the version vector */
	size_t size;		      /* of the reply; set by the host */
	uint64_t version;	      /* counts the changes of the reply */
	uint64_t call;		      /* the open one, or 0 */
	uint64_t min_index;	      /* of that call */
	/* This agent may have shown the state at this entry for the request. */
	uint64_t shown;
	uint64_t
	    forwarded_index; /* the entry of a later, forwarded reply; or 0 */
	bool is_used;	     /* since the timer last ran */
	bool may_suspend;    /* set by the host */
	/* Set by the host for one reply: end the view if no read waits on. */
	bool is_fleeting;
	struct instant expires, idles;
	/* The first change after the last read; or never. */
	struct instant unread_since;
	/* From its rest until its next reply: when it was current. Else zero.
	 */
	struct instant suspended_at;
	uint64_t rights_at; /* the token had the version vector's rights at this
			       entry */
	struct waiting_reads reads;
};

/* Begin to follow a request. The struct must be zeroed, but for `may_suspend`.
 */
void cached_view_begin(
    struct follow *, struct cached_view *, struct instant now);
/* The view may end, and is then freed by host_view_free(). */
void cached_view_step(struct follow *, struct cached_view *, struct view_input,
    struct instant now);
/* Give an event to all views. */
void cached_views_step(struct follow *, enum view_event, struct instant now);

static inline bool
cached_view_has_reply(const struct cached_view *v)
{
	return (v->state != VIEW_LOADING && v->state != VIEW_BYPASSED);
}

/* Returns true if the reply may lack changes, because the view has rested. */
static inline bool
cached_view_was_suspended(const struct cached_view *v)
{
	return (v->suspended_at.ns != 0);
}

/* --- Reads. --- */

enum read_mode {
	READ_STALE,
	READ_DEFAULT,
	READ_CONSISTENT,
};

enum admission {
	ADMIT_FORWARD,
	ADMIT_TO_VIEW,
	ADMIT_TO_NEW_VIEW,
};

/* A read at its view. The host embeds it, and sets the first four members. */
struct waiting_read {
	enum read_mode mode;
	enum realm realm;
	struct duration max_stale; /* 0: any age */
	uint64_t wait_index;	   /* only a higher index is an answer */
	TAILQ_ENTRY(waiting_read) entry, confirming;
	struct cached_view *view;    /* lent */
	struct waiting_reads *queue; /* that has `confirming`, or NULL */
	uint64_t needed;	     /* the view must hold at this entry */
	bool is_dated;		     /* `needed` covers what was seen */
	bool is_confirmed;	     /* the leader has nothing more to say */
	unsigned confirmations;
	uint64_t version; /* of the view, when the leader was asked */
};

/* One Views.Check, and the reads that share it. */
struct confirmation {
	LIST_ENTRY(confirmation) entry;
	struct follow *owner; /* lent */
	struct waiting_reads reads;
	bool is_consistent;
	uint64_t writes[REALM_COUNT]; /* before it was sent */
	uint64_t expected_index; /* a leader without this entry has a new log */
	uint64_t call;
};

enum confirmation_failure {
	CONFIRMATION_LEADERLESS,
	CONFIRMATION_UNSUPPORTED, /* the leader does not know views */
	CONFIRMATION_BROKEN,
};

/* Decide where a read goes. The view is that of its request, or NULL. */
enum admission read_admit(const struct follow *, const struct waiting_read *,
    const struct cached_view *, struct instant now);
/* The read ends by a call of the host, perhaps at once, or by read_leave(). */
void read_begin(struct follow *, struct waiting_read *, struct cached_view *,
    struct instant now);
void read_wait_over(struct follow *, struct waiting_read *, struct instant now);
void read_leave(struct waiting_read *);
/* For cached_view.c: the view has changed; the indexes that callers have mean
 * nothing any more; the view ends. */
void reads_step(struct follow *, struct cached_view *, struct instant now);
void reads_rewind(struct cached_view *);
void reads_forward(struct follow *, struct cached_view *);

/* End of turn: ask the leader once for all reads that wait for its word. */
void confirmations_send(struct follow *);
/* These two free the confirmation. */
void confirmation_succeed(struct follow *, struct confirmation *,
    const struct version_vector *, struct instant now);
void confirmation_fail(struct follow *, struct confirmation *,
    enum confirmation_failure, struct slice why, struct instant now);
/* The upstream server was left: their reads wait for the next. */
void confirmations_cancel(struct follow *);

/* --- Forwarded reads. --- */

struct forwarded_read {
	enum read_mode mode;
	uint64_t min_index;	/* the last entry that was seen when it began */
	unsigned servers_tried; /* that have no leader */
	unsigned rejections;	/* of replies from a leader */
	struct instant first_rejection;
};

enum forwarded_verdict {
	FORWARDED_PASS,	      /* pass the reply on */
	FORWARDED_AGAIN,      /* ask again after a pause */
	FORWARDED_ELSEWHERE,  /* the same, at the next server */
	FORWARDED_LEADERLESS, /* fail the read */
};

/* Returns the minimum index to send with the read. */
uint64_t forwarded_begin(struct follow *, struct forwarded_read *,
    enum read_mode, enum realm, struct instant now);
/* Take in the version vector of its reply, and judge that. */
enum forwarded_verdict forwarded_judge(struct follow *, struct forwarded_read *,
    const struct version_vector *, struct instant now);
/* A reply is passed on, and its request has this view. Returns true if the host
 * must keep the reply beside the view, which it has kept. */
bool forwarded_keep(
    struct follow *, struct cached_view *, const struct version_vector *);

/* --- What servers have said. --- */

struct seen {
	uint64_t history, rules;
	uint64_t applied;   /* the last entry that any server has shown */
	uint64_t confirmed; /* the last one that the leader has shown */
	uint64_t writes[REALM_COUNT]; /* that have passed through this agent */
	/* So many of these lie at or before that entry. */
	uint64_t placed[REALM_COUNT], placed_at[REALM_COUNT];
	uint64_t changed[FOLLOW_BUCKETS];
};

enum speaker {
	FROM_ANY_SERVER,
	FROM_LEADER,  /* it answers a read that may not be stale */
	FROM_NEW_LOG, /* the leader, whose log ends before what was seen */
};

/* Take in a version vector. Returns true if that has reset all views. */
bool seen_hear(struct follow *, const struct version_vector *, enum speaker,
    struct instant now);
/* Returns the last known change of the buckets of a version vector. */
uint64_t seen_changed(const struct follow *, const struct version_vector *);
/* The same without the bucket of ACLs, whose changes raise no index. */
uint64_t seen_data_changed(
    const struct follow *, const struct version_vector *);
/* Returns true if the leader should be asked for the entry of a write. */
bool seen_has_unplaced_writes(
    const struct follow *, enum realm, struct instant now);

/* --- All of it. --- */

struct follow_options {
	uint32_t acl_bucket;
	struct duration idle_time;
	bool denies_when_down; /* acl.down_policy */
};

/* A leader has ignored this minimum index. */
struct log_check {
	uint64_t min_index;
	struct instant since;
	bool is_due; /* for a consistent confirmation, in this turn */
};

struct follow {
	struct follow_options options;
	struct upstream_server upstream;
	LIST_HEAD(, cached_view) views;
	size_t view_count, outdated_count;
	struct waiting_reads unconfirmed; /* for the end of the turn */
	bool wants_confirmation;	  /* in this turn, also without them */
	struct log_check log_check;
	LIST_HEAD(, confirmation) confirmations;
	struct instant unconfirmable_until; /* the leader does not know views */
	struct seen seen;
};

/* The struct must be zeroed. */
void follow_init(struct follow *, struct follow_options);

#endif
