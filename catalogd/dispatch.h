/*
 * Lets calls in; dispatch.c lists the steps.
 *
 * Tests  tests/system/acl/judge_test.py, tests/catalogd/forward_test.c
 */
#ifndef CATALOGD_DISPATCH_H
#define CATALOGD_DISPATCH_H

#include <sys/queue.h>

#include "common/ipc/ipc.h"

struct catalogd;

struct dispatch {
	TAILQ_HEAD(held_calls, held_call) held;
	ev_timer briefing; /* active while we wait for the neighbours' state */
	/* The offset of the token in each method's request, or SIZE_MAX. */
	size_t token_at[METHOD_COUNT];
};

void dispatch_open(struct catalogd *);
/* Take a call that has reached catalogd. Always returns true, so that the edge
 * never runs a handler by itself. */
bool dispatch_call(struct daemon *, struct call *, const void *request);
/* Hold calls until gossipd has told the members and raftd its state. */
void dispatch_start(struct catalogd *);
void dispatch_turn(struct catalogd *);
/* Go on with the held calls that need wait no longer. */
void dispatch_release(struct catalogd *);
/* For a handler that has waited: resolve and authorize its call again. The call
 * is refused, or `then` runs, perhaps after other agents were asked. */
void dispatch_again(
    struct daemon *, struct call *, const void *request, call_fn *then);
/* Returns whether a call was authorized with another token than that of its
 * request, as a prepared query may be. */
bool dispatch_has_other_token(
    const struct catalogd *, const struct call *, const void *request);
/* Returns false if a call would now be authorized with another token, because
 * its prepared query has changed. */
bool dispatch_keeps_token(
    struct catalogd *, struct call *, const void *request);

#endif
