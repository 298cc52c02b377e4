/*
 * Sends the heartbeats of TTL checks to catalogd in groups, at a server with
 * shared_services. httpd/core/gather.h has the reason and the rules. The frames
 * of one turn leave as one message, so a group stays together on its whole way.
 *
 * Order  heartbeats leave in the order in which they came
 * Tests  tests/cluster/heartbeats_test.py
 */
#ifndef HTTPD_HEARTBEATS_H
#define HTTPD_HEARTBEATS_H

#include "question.h"

void heartbeats_init(struct asking *);
/* If the question is a heartbeat that is to wait, keep it and ask it later.
 * Otherwise this returns false, and the caller asks it. */
bool heartbeats_hold(struct question *, struct waiter *);
/* Call this before the waiter of a question that is held leaves. The question
 * is asked at once, since a client need not wait for the answer. */
void heartbeats_release(struct asking *);

#endif
