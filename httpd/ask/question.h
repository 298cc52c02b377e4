/*
 * A question: one or several requests to catalogd that are answered together,
 * and all HTTP requests that wait for this answer.
 *
 * For ask*.c, agent_cache.c and api_leaf.c; other handlers use ask.h.
 */
#ifndef HTTPD_QUESTION_H
#define HTTPD_QUESTION_H

#include "ask.h"
#include "common/daemon/worker.h"
#include "crowd.h"
#include "httpd/core/round.h"
#include "listing.h"
#include "reply.h"
#include "room.h"
#include "turn_time.h"

#define QUESTION_BUCKETS 1024U /* of open questions; a power of two */

struct piece {
	enum method method;
	uint64_t ask_id; /* 0: answered */
	struct question *question;
	struct buf wire;     /* the request, for asking again */
	struct reply *reply; /* a reference, or NULL */
};

/* How stale an answer of a follower may be. */
struct staleness {
	struct duration most; /* 0: any age */
	size_t options_at;    /* where the request has its query_options */
};

TAILQ_HEAD(questions, question);

struct question {
	struct questions *confirming; /* that has `link`, or NULL; confirm.h */
	bool is_held; /* `link` is in a list of struct heartbeats */
	TAILQ_ENTRY(question) link;
	struct question *next; /* in its bucket, if it is shared */
	struct asking *asking; /* lent */
	TAILQ_HEAD(, waiter) waiters;
	struct view view; /* its note points to `note` */
	struct buf key;	  /* of the cached answer; see ask_read.c */
	struct buf note;
	uint64_t hash;	    /* of the key and the index */
	uint64_t min_index; /* 0: does not block */
	uint64_t epoch;	    /* of the generation page when it was asked */
	uint64_t turn;	    /* when it was asked */
	bool is_shared;	    /* other reads may find and join it */
	bool may_be_cached;
	bool is_too_stale; /* the answer is too old: ask the leader instead */
	struct staleness staleness;
	size_t piece_count;
	size_t open_count;
	struct piece pieces[ASK_PARTS_MAX];
	struct slice cache;	      /* X-Cache: static text, or empty */
	bool is_of_cache;	      /* asked by the agent's cache */
	struct duration age;	      /* for a HIT */
	struct instant patient_until; /* end of ask_again()'s wait, or 0 */
	ev_timer again;
	then_fn *then; /* until the second call of ask_then() is made */
	enum err err;  /* of the piece that failed first */
	struct buf error_text;
	struct buf stamps;   /* of the reply: struct stamp */
	bool is_lasting_hit; /* the answer will serve later hits of the cache */
	/* The answer, with a reference. NULL if the client has it already
	 * (ask_again()), or if it is too stale. */
	struct blob *blob;
	uint64_t index;
	unsigned bases_lost; /* deltas whose base was not here */
	bool is_rendering;   /* a worker uses the question, or soon will */
	struct job job;
	struct listing_job *listing; /* owned while it is rendered; or NULL */
	struct crowd *crowd;	     /* that counts it, or NULL */
};

/* See heartbeats.h. */
struct heartbeats {
	struct gather gather;
	struct questions group; /* that waits */
	struct questions ready; /* have waited, and leave in this turn */
	ev_timer timer;
};

struct asking {
	struct httpd *httpd;	/* lent */
	const char *datacenter; /* lent; ours, for the workers */
	uint64_t seed;
	uint64_t random;      /* state of the jitter */
	struct rounds rounds; /* of this turn; see confirm.h */
	struct turn_time clock;
	struct heartbeats heartbeats;
	struct listings listings;
	struct idmap crowds;
	struct httpd_room room;
	struct question *buckets[QUESTION_BUCKETS];
};

struct question *question_new(struct asking *, const struct view *);
struct piece *question_add(struct question *, enum method);
/* Render q->blob when all pieces have come. Safe in a worker. */
void question_render(struct question *, struct arena *, struct gzip *);
/* Returns whether rendering the answer would stall the event loop. */
bool question_is_large(const struct question *);
/* Render the answer, a large one in a worker, then send it to all waiters and
 * free the question. */
void question_answer(struct question *);
/* The same with an answer from the cache, and with the error of another call.
 */
void question_give(struct question *, struct blob *);
void question_refuse(struct question *, const struct answer *);
/* Cache the rendered answer of a read that has stamps. */
void question_cache(const struct question *);
/* These two are for a read. The first returns its request without index and
 * wait. The second appends the name of its family of listings. */
struct slice question_request(const struct question *);
void question_put_family(const struct question *, struct buf *);
void question_ask(struct question *);
void question_share(struct question *); /* let other reads join it */
/* Free a question without waiters, or leave that to the end of rendering. */
void question_free(struct question *);
void waiter_join(struct waiter *, struct question *);
void waiter_leave(struct waiter *);
/* Returns the view with the flags of the request: pretty, gzip. */
struct view view_of(const struct request *, const struct view *);
/* Returns how long a blocking read waits: `wait` within its limits, and a
 * random part. */
struct duration patience(struct asking *, struct duration wait);
/* The extension_fn of a piece. It lets blocking reads wait for a reply that is
 * on its way, since the end of their wait would start the download again. */
void patience_extend(void *arg, bool is_arriving);

#endif
