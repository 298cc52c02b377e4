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
 *	large    can be answered with a large whole reply, once raftd has room
 *	ready    is answered at the end of the turn
 *
 * A subscription is placed again after a scan, and when its minimum index is
 * reached. It is authorized again when its token, a policy or a role changes,
 * when its token expires, and when its time is up.
 *
 * Limits  FEED_CALLS_MAX and `bytes_max`. A large view is scanned less often,
 *	   so one version may hold several changes
 * Tests   tests/cluster/views_test.py, views_lag_test.py
 */
#ifndef CATALOGD_FEED_H
#define CATALOGD_FEED_H

#include "shared.h"

struct feed {
	struct tree views;
	struct segmented lists; /* their replies; see segments_invalidate() */
	size_t bytes, bytes_max;
	struct buf name;		/* for looking a view up */
	TAILQ_HEAD(, subscription) all; /* except for scanners */
	struct idmap by_token;		/* the same, if they have a caller */
	size_t count;
	struct subscriptions ahead, large, ready;
	TAILQ_HEAD(, shared_view) due; /* whose scans wait for their turn */
	size_t scan_count;	       /* that were due in this turn */
	uint64_t applied;	       /* when `ahead` was last looked at */
	uint64_t generation;	       /* of the rights, at the last sweep */
	size_t unswept;		       /* the sweep has so many of `all` left */
	ev_timer sweep;
};

void feed_init(struct catalogd *);
/* Make a subscription of an authorized call. */
void feed_call(struct catalogd *, struct call *, const void *request,
    const struct view_options *);
/* A token has changed: authorize its calls again. See judge_token_thing(). */
void feed_review(struct catalogd *, struct thing token);
/* End of turn: begin the scans that wait, and answer the calls that are ready.
 */
void feed_turn(struct catalogd *);

#endif
