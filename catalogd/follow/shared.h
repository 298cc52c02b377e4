/*
 * A server's side of a view: the encoded reply, which is made once for all
 * agents that follow it with the same rights, and the deltas that led to it.
 *
 * A new version is *news* if a blocking read would have woken for it. Other
 * versions differ only in their index, and wake nobody.
 */
#ifndef CATALOGD_SHARED_H
#define CATALOGD_SHARED_H

#include "catalogd/core/tree.h"
#include "catalogd/read/viewing.h"

#define SHARED_PAST_MAX 16

struct identity;
struct subscription;
TAILQ_HEAD(subscriptions, subscription);

/* An earlier version, and the delta to the next. */
struct past {
	uint8_t digest[VIEW_DIGEST_BYTES];
	struct buf delta;
	struct instant until; /* it holds values that have been overwritten */
};

struct version {
	struct buf reply;
	uint8_t digest[VIEW_DIGEST_BYTES];
	uint64_t index;
};

struct shared_use;

struct shared_view {
	struct link link; /* by `name` */
	struct buf name;  /* of the view, and of the rights */
	struct identity
	    *holder;	    /* a reference that keeps these rights, or NULL */
	bool is_open;	    /* for all who may read the whole scope */
	bool is_split;	    /* but the reply goes beyond the scope */
	struct version now; /* empty before the first scan */
	struct arena arena; /* of the ticket */
	struct view_ticket ticket; /* of the last entry at which `now` holds */
	struct past past[SHARED_PAST_MAX]; /* the newest first */
	size_t past_count;
	size_t quiet_count;   /* versions since the last news */
	size_t size;	      /* as counted in feed.bytes */
	struct watch *watch;  /* owned, or NULL */
	struct arena watched; /* of its prefix */
	uint64_t fired_at;    /* see watch_note_entry(); UINT64_MAX: not yet */

	/* During a scan. */
	struct viewing viewing;
	const struct shared_use *use; /* lent */
	struct version next;
	struct buf next_delta;
	struct arena next_arena;
	struct view_ticket next_ticket;
	bool brings_news;

	/* For feed.c. */
	struct catalogd *owner;	      /* lent */
	struct subscriptions parked;  /* wait for news */
	struct subscriptions pending; /* wait for a scan */
	struct subscription *runner;  /* whose call is being scanned, or NULL */
	size_t users;
	struct instant begun, rested;
	bool is_planned;
	ev_timer timer; /* until a scan may begin, or the view ends */
};

/* What shared_scan() reports to. */
struct shared_use {
	/* The state has changed, or was replaced. */
	watch_fn *on_change;
	/* The scan has ended: with a refusal, or with a version. */
	void (*on_scanned)(struct shared_view *, struct slice refusal);
};

/* Make the next version, with the request and the rights of this call. */
void shared_scan(struct shared_view *, const struct shared_use *, struct call *,
    const void *request);
/* Returns whether a scan may bring news. */
bool shared_has_changed(const struct shared_view *);
/* If nothing in the view has changed, let it hold at the last entry. */
void shared_renew(struct shared_view *);
/* Returns how many versions ago the view had this digest, or SIZE_MAX. */
size_t shared_age_of(const struct shared_view *, struct slice digest);
/* Returns whether the content for an agent with this digest is the whole
 * reply. */
bool shared_is_whole(const struct shared_view *, struct slice digest);
void shared_put_content(
    const struct shared_view *, struct slice digest, struct buf *);
size_t shared_size(const struct shared_view *);
void shared_deinit(struct shared_view *);

#endif
