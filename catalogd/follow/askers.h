/*
 * Answers the reads of a client agent from its views (kept.h).
 *
 *	stale	  at once, unless a server has told of a later change, or a
 *		  write has passed through this agent
 *	blocking  waits in the view for a higher index
 *	default   when the leader has confirmed the view. Small ones that do not
 *		  block are forwarded instead, which is as quick
 *
 * All reads of a turn share one Views.Check. A read that cannot be answered
 * this way is forwarded, also after it has waited.
 *
 * Tests  tests/cluster/views_test.py, tests/cluster/chaos.py
 */
#ifndef CATALOGD_ASKERS_H
#define CATALOGD_ASKERS_H

#include "kept.h"

struct check_round;

struct checks {
	struct askers waiting; /* for the end of the turn */
	bool is_wanted;	       /* in this turn, also if nobody waits */
	LIST_HEAD(, check_round) open;
	struct instant useless_until; /* the leader knows no checks */
};

void askers_init(struct catalogd *);
/* Returns false if the call is to be forwarded. */
bool askers_take(struct catalogd *, struct call *, const void *request);
/* A forwarded call has not reached its server. If it is dnsd's, watch the
 * servers, and fail it once none answers. Returns true if it was failed. */
bool askers_give_up(struct catalogd *, struct call *);
void askers_turn(struct catalogd *);

#endif
