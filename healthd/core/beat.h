/*
 * Measures the usual time between the heartbeats of a TTL check.
 *
 * A time that is too short would take a living instance out of traffic, and one
 * that is too long only leaves the TTL in force. So the longest recent gap
 * counts, not the mean. A gap is forgotten after 10 to 20 TTLs, or one outage
 * would count for ever.
 *
 * Tests  tests/healthd/shared_checks_test.c
 */
#ifndef HEALTHD_BEAT_H
#define HEALTHD_BEAT_H

#include "common/base/clock.h"

/* Heartbeats that are closer than this count as one. A client's retries and its
 * calls at the start say nothing about its pace. */
#define BEAT_GAP_MIN MILLISECONDS(500)
/* The pace is unknown before this many heartbeats. */
#define BEAT_COUNT_MIN 3
/* A heartbeat is missed once it is late by this time. */
#define BEAT_LATENESS	 SECONDS(2)
#define BEAT_PERIOD_TTLS 10

/* All zero for a check that has had no heartbeat. */
struct beat {
	unsigned count;	      /* of heartbeats, up to BEAT_COUNT_MIN */
	struct instant last;  /* of these */
	struct instant begun; /* the present period */
	/* The longest gap in the present period, and in the one before it. */
	struct duration longest, longest_before;
};

void beat_note(struct beat *, struct duration ttl, struct instant now);
/* Returns the time after a heartbeat at which two more have been missed. It is
 * 0 if the pace is unknown, or if the TTL would end first. */
struct duration beat_two_missed(const struct beat *, struct duration ttl);

#endif
