/*
 * Holds the calls that reach a daemon before it knows what its predecessor
 * knew. A gate of zeros is closed, and once open it stays so. Notices pass.
 *
 * Memory  held calls count against the limits of their edge
 */
#ifndef COMMON_DAEMON_GATE_H
#define COMMON_DAEMON_GATE_H

#include "daemon.h"

struct held_call;

struct gate {
	bool is_open;
	struct held_call *first, *last; /* in the arenas of their calls */
};

/* For spec->intercept. Returns whether the call is held. */
bool gate_hold(struct gate *, struct call *, const void *request);
/* Pass the held calls to their handlers, in order. */
void gate_open(struct gate *, struct daemon *);

#endif
