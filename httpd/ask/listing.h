/*
 * The cache of long lists as they were last printed (printout.h). A listing is
 * the base for the next version, and for catalogd's next delta.
 *
 * Reads that differ only in their token and their consistency form a family.
 * All readers of a family that get the same reply share one listing. Each still
 * makes its own call, and gets a listing only by the digest or the bytes that
 * catalogd has sent for its token. The short lists of a crowd (crowd.h) have
 * listings too.
 *
 * Order    a family prints one reply at a time, since the replies that wait are
 *	    usually the same
 * Bounds   room.h drops the least recently used listings. Any ends when it has
 *	    not been used for LISTING_IDLE_S
 * Threads  all belongs to the event loop, except for listing_print() and
 *	    listing_note_answer()
 * Tests    tests/httpd/listing_test.c, tests/system/cache/views_tokens_test.py
 */
#ifndef HTTPD_LISTING_H
#define HTTPD_LISTING_H

#include "common/base/idmap.h"
#include "patch.h"
#include "printout.h"

#define LISTING_IDLE_S 600

struct family;
struct listing;

struct listings {
	struct idmap families, readers;
	/* Both are owned; the least recently used first. */
	TAILQ_HEAD(, listing) all;
	TAILQ_HEAD(, listing_reader) all_readers;
	uint64_t seed;
};

/* The finished body of an answer that is not just the texts of all rows. */
struct listing_body {
	struct rope *rope; /* a reference, or NULL */
	uint64_t floor;	   /* the only header that depends on the rows */
};

/* The printing of one reply. The caller sets the first four members. */
struct listing_job {
	void *user_data;
	struct patch patch;
	uint64_t reader;		/* see listings_reader() */
	size_t size_max;		/* a larger reply leaves no listing */
	TAILQ_ENTRY(listing_job) entry; /* while it waits for its family */
	struct family *family;		/* lent, or NULL */
	struct listing *base;		/* lent, or NULL */
	bool is_same;			/* the base has this reply already */
	struct printout *made;		/* owned, or NULL */
	struct listing_body body;	/* see listing_note_answer() */
};

enum listing_start {
	LISTING_PRINT, /* call listing_print(), and then listing_end() */
	LISTING_WAIT,  /* listing_end() of another job will hand it back */
	LISTING_LOST,  /* the base of its delta is not here */
};

void listings_init(struct listings *);
/* Returns the number of a reader, from the key of its cached answer. */
uint64_t listings_reader(const struct listings *, struct slice key);
/* Returns the digest of the reader's listing, lent until the next call, or an
 * empty text. */
struct slice listings_digest(const struct listings *, uint64_t reader);
/* Drop the least recently used listing. Returns when it was last used, or
 * INSTANT_NEVER if none can be dropped. */
struct instant listings_evict(struct listings *);
void listings_expire(struct listings *, struct instant now);

/* Start a job in the family with this name. */
enum listing_start listing_begin(
    struct listings *, struct listing_job *, struct slice family);
/* Returns the size of the reply. That of a delta is added to its base's. */
size_t listing_reply_size(const struct listing_job *);
/* Returns how many bytes of it listing_print() is likely to work on. */
size_t listing_work_size(const struct listing_job *);
/* Returns whether listing_print() has only the headers left to make. */
bool listing_is_ready(const struct listing_job *);
/* Fill in *out as the view's renderer does. Returns false if the reply must be
 * rendered whole; it is then in *reply, which may point into `storage`. */
bool listing_print(struct listing_job *, struct print_job *,
    struct response *out, struct buf *storage, struct slice *reply);
/* Note the answer of a job, in the thread that has printed it. If its rows had
 * to be joined a second time, the body is kept for all further readers. */
void listing_note_answer(
    struct listing_job *, const struct blob *, uint64_t floor);

TAILQ_HEAD(listing_jobs, listing_job);

/* Keep what the job has printed. The jobs that have waited for it are appended
 * to `waiting`, and must begin again. */
void listing_end(struct listings *, struct listing_job *, struct instant now,
    struct listing_jobs *waiting);

#endif
