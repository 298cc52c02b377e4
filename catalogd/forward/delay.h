/*
 * Delays the registrations of shared instances under a stored limit.
 *
 * An agent accepts a registration at once, and pushes it when a limit allows.
 * A shared instance has no such agent, and most applications register only
 * once. So the leader lets the call wait, and never refuses it. limiter.h says
 * for how long, and core/waitlist.h keeps the order.
 *
 * Order  a call waits before its rule is applied, because the rule judges the
 *        state in which the call takes effect
 * Tests  tests/system/sharing/shared_accounts_test.py
 */
#ifndef CATALOGD_DELAY_H
#define CATALOGD_DELAY_H

#include "common/ipc/ipc.h"

struct catalogd;

/* Returns true if a call that this server answers must wait. `then` runs after
 * the wait. With ACLs, the token must have been resolved. */
bool delay_call(
    struct catalogd *, struct call *, const void *request, call_fn *then);
/* The call ends, with an answer or without. */
void delay_end(struct call *);
/* End all delays if this server has ceased to lead. */
void delay_turn(struct catalogd *);

#endif
