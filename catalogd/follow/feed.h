/*
 * Subscriptions at a server. A subscription is one open call of a client agent
 * for one view. It is authorized like any read, and answered from the shared
 * view (shared.h) of its request and rights. The call brings all that the
 * server must know, so an agent may turn to any server at any time.
 *
 * The state of a subscription is the list that it is on. place() chooses the
 * first that fits:
 *
 *	ahead    the server has not applied the agent's minimum index. After
 *		 MIN_INDEX_WAIT the agent is told so
 *	waiting  the agent has the current version, and waits for a change
 *	pending  the view must be scanned first. For that time one subscription,
 *		 the scanner, is on no list, and lends its call to the scan
 *	large    can be answered with many bytes, once its edge has room
 *	ready    is answered at the end of the turn
 *
 * A subscription is placed again after a scan, and when its minimum index is
 * reached. It is authorized again when its token, a policy or a role changes,
 * when its token expires, and when its time is up.
 *
 * An ordinary read of a long list may borrow a view instead of scanning all its
 * rows. That is a subscription which does not wait, and whose answer is left to
 * the borrower. The view then stays for the next such read, unless others need
 * its room.
 *
 * Limits  FEED_CALLS_MAX and `bytes_max`. A large view is scanned less often,
 *	   so one version may hold several changes
 * Tests   tests/system/cache/views_test.py, views_lag_test.py
 */
#ifndef CATALOGD_FEED_H
#define CATALOGD_FEED_H

#include <sys/param.h>

#include "common/daemon/cache_warning.h"
#include "common/ipc/ipc_large.h"
#include "shared.h"

/* A larger answer from a view waits for feed_has_room(). */
#define FEED_LARGE_BYTES ((size_t)64 * 1024)

struct feed {
	struct tree views;
	struct segmented lists; /* their replies; see segments_invalidate() */
	size_t bytes;		/* without calls and the pool of `lists` */
	size_t bytes_max;	/* with them */
	size_t unsent_max;	/* see feed_has_room() */
	struct cache_warning full;
	TAILQ_HEAD(, shared_view) idle; /* without users; the oldest first */
	struct buf name;		/* for looking a view up */
	TAILQ_HEAD(, subscription) all; /* except for scanners */
	struct idmap by_token;		/* the same, if they have a caller */
	size_t count;
	struct subscriptions ahead, ready;
	struct subscriptions large, large_local; /* for raftd, and for httpd */
	TAILQ_HEAD(, shared_view) due; /* whose scans wait for their turn */
	size_t scan_count;	       /* that were due in this turn */
	uint64_t applied;	       /* when `ahead` was last looked at */
	uint64_t generation;	       /* of the rights, at the last sweep */
	size_t unswept;		       /* the sweep has so many of `all` left */
	ev_timer sweep;
};

void feed_open(struct catalogd *);
/* Make a subscription of an authorized call. */
void feed_call(struct catalogd *, struct call *, const void *request,
    const struct view_options *);

/* Gets a view that shows the state at the time of feed_borrow() or a later one,
 * and must end the call. The view is lent until the function returns. It is
 * NULL if there is no room for it. */
typedef void feed_lent_fn(void *arg, struct shared_view *);

struct borrowing {
	struct slice digest;  /* of the version that the caller has, or empty */
	struct duration keep; /* how long the view should stay afterwards */
	feed_lent_fn *on_lent;
	void *arg;
};

/* Returns whether an authorized call would find a view to borrow. */
bool feed_has(struct catalogd *, struct call *, const void *request);
/* Borrow the view of an authorized call, which may be new. `on_lent` is not
 * called if the call ends otherwise, as when its token is deleted. */
void feed_borrow(
    struct catalogd *, struct call *, const void *request, struct borrowing);

/* Returns whether an edge can take another large answer from a view, although
 * so many bytes are promised to others. A huge answer may wait long for its
 * reader, so it holds up only others of its kind. */
static inline bool
feed_has_room(const struct feed *feed, const struct edge *edge, size_t size,
    size_t promised)
{
	size_t offered = edge_offered_bytes(edge);

	if (offered > feed->unsent_max && size <= IPC_HUGE_BYTES)
		offered =
		    MIN(offered, edge_offers(edge, NULL, IPC_HUGE_BYTES).all);
	return (offered + edge_queue_size(edge) + promised <= feed->unsent_max);
}

/* A token has changed: authorize its calls again. See judge_token_thing(). */
void feed_review(struct catalogd *, struct thing token);
/* End of turn: begin the scans that wait, and answer the calls that are ready.
 */
void feed_turn(struct catalogd *);

#endif
