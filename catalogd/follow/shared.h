/*
 * A materialized view at a server: the encoded reply to one request, shared by
 * all agents that subscribe to it with the same rights, and the deltas from its
 * recent versions. A scan makes the next version in these steps:
 *
 *	1 prepare  note which segments of the reply are stale (segments.h)
 *	2 read     read and encode those, and make the digest and the delta
 *	3 mark     make the version vector and set the watch, both for the
 *		   moment that was read
 *	4 end      commit the version, and report to feed.c
 *
 * If step 2 is too long for the event loop, it is repeated in a worker, on a
 * copy of the state from the moment of step 3 (read/scan.h).
 *
 * A version is quiet if no blocking read would have woken for it. It differs
 * from the one before only in its index, and wakes no subscription.
 *
 * Tests  tests/system/cache/views_test.py
 */
#ifndef CATALOGD_SHARED_H
#define CATALOGD_SHARED_H

#include "segments.h"

#define SHARED_PAST_MAX 16
/* A vector has a pair for each bucket of its view, and for that of ACLs. */
#define SHARED_CHANGES_MAX (2 * (VIEW_BUCKETS_MAX + 1))
/* This refusal lacks VIEW_REFUSED, so that the agent asks again soon. */
#define SHARED_NO_ROOM                                         \
	"This server's cache has no room for the result: see " \
	"limits.cache_max_bytes"

struct identity;
struct subscription;
TAILQ_HEAD(subscriptions, subscription);

/* An earlier version, and the delta to the next. */
struct past {
	uint8_t digest[VIEW_DIGEST_BYTES];
	struct buf delta;
	struct instant until; /* deltas expire, since they hold old values */
};

struct shared_use;

struct shared_view {
	struct link link; /* by `name` */
	struct buf name;  /* of the view, and of the rights */
	/* A reference that keeps these rights in memory, or NULL. */
	struct identity *holder;
	/* The view is shared by all tokens that may read the whole service or
	 * folder. */
	bool is_open;
	/* An open view cannot be shared after all, since its reply shows more
	 * than that service or folder. */
	bool is_split;
	struct segments reply;
	/* The version vector of the last entry at which the reply is current.
	 */
	struct version_vector vector;
	int64_t changes[SHARED_CHANGES_MAX]; /* of that vector */
	struct past *past;		     /* owned; the newest first */
	size_t past_count;
	size_t quiet_count;   /* quiet versions since the last other one */
	size_t size;	      /* as counted in feed.bytes */
	struct watch *watch;  /* owned, or NULL */
	struct arena watched; /* of its prefix */
	uint64_t fired_at;    /* see watch_note_entry(); UINT64_MAX: not yet */

	/* During a scan. */
	struct viewing viewing;
	const struct shared_use *use; /* lent */
	struct buf next_delta;
	struct version_vector next_vector;
	int64_t next_changes[SHARED_CHANGES_MAX];
	bool has_woken; /* the watch has fired since the last version */

	/* For feed.c. */
	struct catalogd *owner;	      /* lent */
	struct subscriptions waiting; /* for a change */
	struct subscriptions pending; /* for a scan */
	struct subscription *scanner; /* lends its call to the scan, or NULL */
	size_t users;
	struct instant begun;	   /* the last scan */
	struct instant not_before; /* the next one */
	bool is_scheduled;	   /* by the timer, or in feed.due */
	TAILQ_ENTRY(shared_view) among_due;
	TAILQ_ENTRY(shared_view) among_idle;
	struct instant idle_since; /* zero unless it is in feed.idle */
	struct instant kept_until; /* for the next read that borrows it */
	bool has_no_room;	   /* its last version was too large to keep */
	ev_timer timer; /* until a scan may begin, or the view ends */
};

/* The callbacks of shared_scan(). */
struct shared_use {
	/* The state has changed, or was replaced. */
	watch_fn *on_change;
	/* Returns whether the view may grow by so many bytes. */
	bool (*may_grow)(struct shared_view *, size_t);
	/* The view is larger than the whole feed. */
	void (*on_lack)(struct shared_view *);
	/* The scan has ended: with a refusal, or with a version. */
	void (*on_scanned)(struct shared_view *, struct slice refusal);
};

/* Make the next version, with the request and the rights of this call. */
void shared_scan(struct shared_view *, const struct shared_use *, struct call *,
    const void *request);
/* Returns whether the watch has fired since the last version. */
bool shared_has_changed(const struct shared_view *);
/* Advance the version vector to the last entry, if none of its buckets has
 * changed. */
void shared_renew(struct shared_view *);
/* Returns how many versions ago the view had this digest, or SIZE_MAX. */
size_t shared_age_of(const struct shared_view *, struct slice digest);
/* Returns about the size of the content for an agent with this digest. */
size_t shared_content_size(const struct shared_view *, struct slice digest);
/* Append the content for such an agent (common/model/view_types.h). */
void shared_put_content(
    const struct shared_view *, struct slice digest, struct buf *);
/* Append one delta from the version with this digest. Returns false, and
 * appends nothing, if the whole reply must be sent. */
bool shared_put_delta(
    const struct shared_view *, struct slice digest, struct buf *);
/* Returns the memory of the view that is not in the pool. */
size_t shared_size(const struct shared_view *);
void shared_deinit(struct shared_view *);

#endif
