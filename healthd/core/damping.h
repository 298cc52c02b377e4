/*
 * Keeps a flapping check critical for a while, so that its service does not
 * keep entering and leaving traffic. That time is called a hold.
 *
 * A change to critical is called a fall, and is never delayed. The third fall
 * begins a hold of DAMPING_FIRST_HOLD, and each further fall a hold twice as
 * long as the last, up to a limit. The count starts again once the check has
 * not been critical for DAMPING_CALM.
 *
 * Tests  tests/healthd/damping_test.c, tests/system/catalog/damping_test.py
 */
#ifndef HEALTHD_DAMPING_H
#define HEALTHD_DAMPING_H

#include "common/base/clock.h"

#define DAMPING_FREE_FALLS 2
#define DAMPING_FIRST_HOLD SECONDS(30)
#define DAMPING_CALM	   SECONDS(300)

/* All zero for a check that has never changed. */
struct damping {
	/* The number of falls since the count last started again. */
	int64_t falls;
	struct instant risen; /* when the check last ceased to be critical */
	struct instant until; /* the end of the last hold */
};

/* Count a fall, and begin a hold if there have been too many. `limit` is the
 * longest hold; if it is 0, the check is never held. */
void damping_fall(struct damping *, struct duration limit, struct instant now);
void damping_rise(struct damping *, struct instant now);
/* Returns whether the check is held. If a reload has made the limit shorter
 * than the remaining time, the hold ends at once. */
bool damping_holds(
    const struct damping *, struct duration limit, struct instant now);

#endif
