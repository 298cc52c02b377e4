/*
 * Measures how long a call waits behind other bytes on a yamux connection.
 * While there is much traffic, a ping is sent at each tick. Pings pass through
 * the same queues as calls and replies, and the peer answers them at once. So
 * the number of unanswered pings is the delay in ticks.
 *
 * The delay is reported only while the connection makes progress (progress.h),
 * so a dead server gains no time. Neither does a server that answers pings but
 * not calls, because its connection has no delay.
 *
 * Time   a tick lasts IPC_EXTENSION. A quiet connection has no ticks
 * Tests  tests/system/http/thin_link_test.py
 */
#ifndef RAFTD_QUEUE_DELAY_H
#define RAFTD_QUEUE_DELAY_H

#include "net.h"

/* Called at each tick with progress. It must not close the connection. */
typedef void queue_delay_fn(void *arg);

struct queue_delay {
	struct mux_link *mux; /* lent */
	queue_delay_fn *on_progress;
	void *arg;
	uint32_t ticks;		/* the delay */
	uint32_t elapsed_ticks; /* since the previous progress */
	uint32_t quiet_ticks;	/* in a row, with little or no progress */
	uint32_t answered;	/* the number after that of the last pong */
	uint64_t traffic;	/* in both directions, when the ticks stopped */
	struct link_progress progress;
	ev_timer timer;
};

void queue_delay_init(
    struct queue_delay *, struct mux_link *, queue_delay_fn *, void *arg);
void queue_delay_deinit(struct queue_delay *);
/* Call it after bytes were received or queued. It may start the ticks. */
void queue_delay_watch(struct queue_delay *);
void queue_delay_pong(struct queue_delay *, uint32_t number);

#endif
