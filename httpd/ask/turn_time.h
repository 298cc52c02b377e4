/*
 * One reading of the monotonic clock for all requests of a turn. That is exact
 * enough for waits that are judged in seconds. ev_now() would not do, since it
 * follows the wall clock.
 *
 * Tests  tests/system/status/failed_answers_test.py
 */
#ifndef HTTPD_TURN_TIME_H
#define HTTPD_TURN_TIME_H

#include <ev.h>

#include "common/base/clock.h"

struct turn_time {
	struct ev_loop *loop; /* lent */
	unsigned iteration;   /* of the loop, when the clock was read */
	struct instant now;
};

void turn_time_init(struct turn_time *, struct ev_loop *);
/* Returns the time at which this was first called in the current turn. */
struct instant turn_time(struct turn_time *);

#endif
