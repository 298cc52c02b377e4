/*
 * The planned end of gossipd, and the start of its replacement.
 *
 * At the end, joins and keyring operations are finished, and waiting gossip is
 * sent at once. The list of user events, the core's buffer of them and the
 * missing daemons go into the file serf/resume. A replacement that starts soon
 * reads it, and takes the events that it lacks from the members that it joins.
 *
 * After any start, calls wait until the members of the last run are found
 * again. Otherwise a new key could be installed on this agent alone.
 *
 * Tests  tests/system/agent/resume_test.py
 */
#ifndef GOSSIPD_RESUME_H
#define GOSSIPD_RESUME_H

#include "common/daemon/gate.h"
#include "pool.h"

struct resume {
	char path[POOL_PATH_MAX]; /* "": there is no file */
	struct gate gate;
	struct instant begun;
	ev_timer pace;	   /* wakes the loop while the gate is closed */
	ev_signal restart; /* common/model/restart.h */
};

/* Watch for the signal of a restart, before the sandbox closes. */
void resume_open(struct daemon *);
/* Read the file in `folder`, after the pools are loaded. */
void resume_start(struct daemon *, const char *folder);
void resume_turn(struct daemon *);
bool resume_intercept(struct daemon *, struct call *, const void *request);
enum drain_state resume_drain(struct daemon *);
void resume_save(struct daemon *);

#endif
