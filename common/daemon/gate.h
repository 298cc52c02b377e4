/*
 * Holds back the calls that reach a starting daemon until it has recovered the
 * state of its predecessor. A gate of zeros is closed, and a gate that was
 * opened stays open. Notices are never held.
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

/* Holds the call if the gate is closed, and returns whether it did. Call this
 * from spec->intercept. */
bool gate_hold(struct gate *, struct call *, const void *request);
/* Opens the gate, and passes the held calls to their handlers in order. */
void gate_open(struct gate *, struct daemon *);

#endif
