/*
 * Chooses the moment at which a daemon that is shutting down (drain.h) stops
 * accepting clients.
 *
 * From that moment new clients wait in the kernel's backlog for the
 * replacement, so the pause must be short. The daemon therefore goes on
 * accepting while it finishes the work that is under way, and only then pauses
 * to finish what has arrived meanwhile. If that takes too long, it accepts
 * again until this work is done too, and then tries a pause that may last twice
 * as long. The last pause begins shortly before DRAIN_MAX.
 *
 * Tests  tests/system/agent/front_restart_test.py
 */
#ifndef COMMON_DAEMON_ACCEPT_PAUSE_H
#define COMMON_DAEMON_ACCEPT_PAUSE_H

#include "common/base/clock.h"

/* How long a new connection may take to send its first request. */
#define ACCEPT_PAUSE_FIRST_REQUEST SECONDS(3)

struct daemon;

struct accept_pause {
	bool is_paused;		  /* the daemon takes no new clients */
	struct instant since;	  /* the last change of is_paused */
	struct duration patience; /* how long a pause may last */
	struct instant oldest;	  /* start of the oldest work; 0: none */
};

/* Reports a piece of unfinished work by the time at which it began. Call this
 * for all such work in each turn. */
void accept_pause_note(struct accept_pause *, struct instant begun);
/* Updates is_paused from the work that was reported in this turn. Returns true
 * if the daemon has paused and no work is left, so that it may end. */
bool accept_pause_step(struct accept_pause *, struct daemon *);

#endif
