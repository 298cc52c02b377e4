/*
 * Feeds the views of client agents: holds their calls until there is news, and
 * answers them from shared views (shared.h).
 *
 * Each call is judged like any read, and again when an ACL table changes or its
 * token expires. It brings all that the server must know, so an agent may turn
 * to any server at any time.
 *
 * Bounds  FEED_CALLS_MAX and FEED_BYTES_MAX. A view that takes long to make is
 *	   made less often, and tells several changes at once
 * Tests   tests/cluster/views_test.py
 */
#ifndef CATALOGD_FEED_H
#define CATALOGD_FEED_H

#include "shared.h"

struct feed {
	struct tree views;
	size_t bytes;
	struct buf name;		/* for looking one up */
	TAILQ_HEAD(, subscription) all; /* but those that are being scanned */
	size_t count;
	struct subscriptions early; /* their floor is not reached */
	struct subscriptions ready;
	struct subscriptions bulky; /* ready, for a large whole reply */
	uint64_t applied;	    /* when `early` was last looked at */
	uint64_t generation;	    /* of the rights, at the last sweep */
	size_t unswept;		    /* the first so many of `all` */
	ev_timer sweep;
};

void feed_init(struct catalogd *);
/* Take an authorized call whose wish is to follow. */
void feed_call(struct catalogd *, struct call *, const void *request,
    const struct view_wish *);
/* End of turn: answer the calls that are ready. */
void feed_turn(struct catalogd *);

#endif
