/*
 * Finds the moment at which a draining daemon stops taking clients.
 *
 * From then on new clients wait in the kernel for the replacement, so that
 * pause must be short. The daemon first finishes what is under way while it
 * goes on serving, and then pauses to finish what has come meanwhile. If some
 * of that is slow, it serves again until this is done too, and then allows a
 * pause of twice the length. The last pause begins shortly before DRAIN_MAX.
 *
 * Tests  tests/cluster/front_restart_test.py
 */
#ifndef COMMON_DAEMON_LULL_H
#define COMMON_DAEMON_LULL_H

#include "common/base/clock.h"

/* How long a new connection may take to send its first request. */
#define LULL_FIRST_REQUEST SECONDS(3)

struct daemon;

struct lull {
	bool is_paused;		  /* the daemon takes no new clients */
	struct instant since;	  /* the last change of is_paused */
	struct duration patience; /* for one pause */
	struct instant oldest;	  /* of the work in this turn; 0: none */
};

/* In each turn, report all unfinished work by the time at which it began. */
void lull_note(struct lull *, struct instant begun);
/* Then set is_paused. Returns true if a pause has left no work. */
bool lull_step(struct lull *, struct daemon *);

#endif
