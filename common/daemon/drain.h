/*
 * Shuts a daemon down gracefully, so that its clients do not notice.
 *
 * After each turn, spec->drain reports how far the daemon has come. Once it no
 * longer needs new calls from its neighbours, its edges are closed: the
 * neighbours keep new calls for the replacement, and the daemon answers the
 * open ones (ipc.h). Then it exits.
 *
 * Time  the replacement cannot start until this process has exited, so a daemon
 *       should go on serving while it waits for slow work. It gives up its work
 *       after DRAIN_MAX, or when the neighbour that the work needs has been
 *       away for DRAIN_PATIENCE. That neighbour is catalogd, or raftd for
 *       catalogd itself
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
	struct instant begun;	    /* 0 unless the daemon is draining */
	struct instant accompanied; /* when the neighbour was last there */
	struct instant left;	    /* when we said goodbye; 0: not yet */
	bool is_closing;
	ev_timer pace;
};

/* Begins the shutdown and returns. The daemon finishes the work that is under
 * way, and then exits with this status. */
void daemon_drain(struct daemon *, int status);
bool daemon_is_draining(const struct daemon *);
/* Returns the time since daemon_drain(). */
struct duration daemon_drained_for(const struct daemon *);
/* Advances the shutdown. daemon.c calls this at the end of each turn. */
void drain_turn(struct daemon *);

#endif
