/*
 * Decides which heartbeats of TTL checks wait, so that they travel together.
 *
 * A heartbeat for a shared instance passes up to nine processes on two servers,
 * and waking these costs far more than handling it. A group wakes each once. So
 * above 100 heartbeats a second, one begins a group, and all that come within
 * GATHER_WAIT leave with it.
 *
 * A client that sends its next heartbeat only when it has the last answer gains
 * nothing, and would be slowed to 50 a second. Two rules spare it. A connection
 * that keeps following its answers at once does not wait. And if nothing has
 * joined a group in the second half of its wait, all senders may be waiting, so
 * no group begins for a pause that doubles each time.
 *
 * Pure: callers pass in `now`, keep the group, and run the timer.
 *
 * Tests  tests/httpd/gather_test.c, tests/system/catalog/heartbeats_test.py
 */
#ifndef HTTPD_GATHER_H
#define HTTPD_GATHER_H

#include "common/base/clock.h"

#define GATHER_WAIT	 MILLISECONDS(20)
#define GATHER_PAUSE_MAX SECONDS(1)
/* Heartbeats wait if more than GATHER_RECENT come within GATHER_SPAN. */
#define GATHER_RECENT 10
#define GATHER_SPAN   MILLISECONDS(100)
/* A connection is spared once this many of its heartbeats in a row have come
 * within GATHER_PROMPT of an answer. */
#define GATHER_PROMPT_COUNT 3
#define GATHER_PROMPT	    MILLISECONDS(2)

/* The state of a server. It starts as zeros. */
struct gather {
	uint64_t count; /* of all heartbeats */
	/* When the last ones came, by their number modulo GATHER_RECENT. */
	struct instant recent[GATHER_RECENT];
	bool has_group;
	struct instant begun; /* that group */
	struct duration pause;
	struct instant paused_until;
};

/* The state of a connection. It starts as zeros. */
struct gather_sender {
	struct instant answered; /* its last heartbeat; the caller sets this */
	unsigned prompt_count;
};

enum gather_action {
	GATHER_SEND,  /* send the group, if there is one, and then this one */
	GATHER_BEGIN, /* it begins a group; call gather_due() in GATHER_WAIT */
	GATHER_JOIN,
};

enum gather_action gather_add(
    struct gather *, struct gather_sender *, struct instant now);
/* Note that the group leaves, because its wait is over or ahead of time. */
void gather_due(struct gather *, struct instant now);
void gather_cut_short(struct gather *);

#endif
