/*
 * The planned end of a daemon, which its clients do not notice.
 *
 * After each turn spec->drain says how far the daemon is. When it no longer
 * needs its neighbours' calls, its edges are closed: the neighbours keep new
 * calls for the replacement, and those that are open are answered (ipc.h). Then
 * it exits.
 *
 * Time  the replacement cannot start before that, so a daemon should go on
 *       serving while it waits for long work. It ends after DRAIN_MAX, or after
 *       DRAIN_PATIENCE without the neighbour that its work needs
 */
#ifndef COMMON_DAEMON_DRAIN_H
#define COMMON_DAEMON_DRAIN_H

#include <ev.h>

#include "common/base/clock.h"

#define DRAIN_MAX      SECONDS(8) /* supervisors kill after 10 s */
#define DRAIN_PATIENCE SECONDS(1)

struct daemon;

enum drain_state {
	DRAIN_SERVING,	 /* still takes calls */
	DRAIN_FINISHING, /* takes no more calls, and has work left */
	DRAIN_DONE,
};

struct drain {
	struct instant begun;	    /* 0: the daemon goes on */
	struct instant accompanied; /* when the neighbour was last there */
	struct instant left;	    /* when we said goodbye; 0: not yet */
	bool is_closing;
	ev_timer pace;
};

/* Finish what is under way, then exit with this status. */
void daemon_drain(struct daemon *, int status);
bool daemon_is_draining(const struct daemon *);
/* Returns the time since daemon_drain(). */
struct duration daemon_drained_for(const struct daemon *);
/* Take the next step; for daemon.c. */
void drain_turn(struct daemon *);

#endif
