/*
 * The timing of a loop of blocking queries: the index of the next query, and
 * the pause before it. These functions read no clock and no random source.
 * longpoll.h runs such a loop in a daemon.
 *
 * Tests  tests/common/pace_test.c
 */
#ifndef COMMON_PACE_H
#define COMMON_PACE_H

#include "common/base/clock.h"

/* The least time from one query to the next if the index has not moved. A
 * server that does not block would otherwise make the loop spin. */
#define PACE_SPACING_MS 250

struct pace_rules {
	unsigned retry_ms;	 /* the pause after the first failure */
	unsigned retry_max_ms;	 /* the pause doubles up to this */
	unsigned flat_count;	 /* further failures before it doubles */
	unsigned jitter_percent; /* the largest random addition */
	/* The pause grows with the square of the failures instead of
	 * doubling. */
	bool is_square;
	unsigned rest_ms; /* the pause after each reply */
};

/* The rules for retries. Watches back off as in Consul. PACE_OF_CACHE is for
 * the agent's cache and for alias checks. */
/* clang-format off */
#define PACE_OF_WATCHES { 5000, 180000, .is_square = true }
#define PACE_OF_CACHE   { 1000, 60000, .flat_count = 2, .jitter_percent = 25 }
/* clang-format on */

/* The state of one loop, which starts as zeros. */
struct pace {
	uint64_t index;		 /* to block on; 0: do not block */
	unsigned failures;	 /* in a row */
	struct instant asked_at; /* set by the loop for each query */
};

/* Records a reply, and returns the pause before the next query. That query
 * blocks on the reply's index even if the index has gone down, as after a
 * restore. An index of 0 is taken as 1, since 0 would not block. */
struct duration pace_reply(struct pace *, const struct pace_rules *,
    uint64_t index, struct instant now);
/* Records a failure, and returns the pause before the next query. That query
 * does not block, because the servers may come back with other data and lower
 * indexes. */
struct duration pace_fail(
    struct pace *, const struct pace_rules *, uint64_t random);

#endif
