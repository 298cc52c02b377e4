/*
 * Tells a slow connection from a silent one. A connection makes progress if
 * bytes arrive, or if the peer's kernel acknowledges bytes that are ahead of
 * our ping. Later bytes do not count, since the kernel acknowledges them for a
 * stopped process too.
 *
 * While there is progress, the keepalive does not end the connection
 * (mux_link.c), and the time that calls spend on it does not count towards
 * their deadlines (queue_delay.h).
 *
 * Limits  where the kernel lacks TCP_INFO, only arriving bytes count
 * Tests   tests/system/http/thin_link_test.py
 */
#ifndef RAFTD_PROGRESS_H
#define RAFTD_PROGRESS_H

#include "link.h"

/* All members count bytes from the start of the connection. */
struct link_progress {
	uint64_t received, acknowledged; /* at the last progress_take() */
	uint64_t ahead;			 /* of the ping */
};

/* Let the bytes that have been queued so far count when they are delivered. */
void progress_expect(struct link_progress *, const struct link *);
/* Returns the bytes of progress since the last call. */
uint64_t progress_take(struct link_progress *, const struct link *);
/* Returns the shortest round trip of the connection, or 0 if it is unknown. */
struct duration progress_round_trip(const struct link *);
/* Returns the average of the recent round trips, or 0 if it is unknown. It
 * includes the time in the queues of a congested link. */
struct duration progress_recent_round_trip(const struct link *);

#endif
