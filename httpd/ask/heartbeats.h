/*
 * Gathers the heartbeats of TTL checks into groups, at a server with
 * shared_services. httpd/core/gather.h has the reason and the rules. The frames
 * of one turn leave as one message, so a group stays together on its whole way.
 *
 * Order  heartbeats leave in the order in which they came
 * Tests  tests/system/catalog/heartbeats_test.py
 */
#ifndef HTTPD_HEARTBEATS_H
#define HTTPD_HEARTBEATS_H

#include "question.h"

void heartbeats_init(struct asking *);
/* Keep the question if it is a heartbeat that is to wait. Otherwise this
 * returns false, and the caller asks it after those of heartbeats_next(). */
bool heartbeats_hold(struct question *, struct waiter *);
/* End the wait of all that are held. */
void heartbeats_release(struct asking *);
/* Returns the next one whose wait is over, which the caller must ask, or NULL.
 */
struct question *heartbeats_next(struct asking *);

#endif
