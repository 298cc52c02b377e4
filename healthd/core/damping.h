/*
 * Decides how long a flapping check is held critical. A fall is a change to
 * critical, and is never delayed. The third fall begins a hold, and each
 * further one a hold of twice the length, up to a limit. The falls are forgiven
 * once the check has not been critical for DAMPING_CALM.
 *
 * Tests  tests/healthd/damping_test.c, tests/cluster/damping_test.py
 */
#ifndef HEALTHD_DAMPING_H
#define HEALTHD_DAMPING_H

#include "common/base/clock.h"

#define DAMPING_FREE_FALLS 2
#define DAMPING_FIRST_HOLD SECONDS(30)
#define DAMPING_CALM	   SECONDS(300)

/* All zero for a check that has never changed. */
struct damping {
	int64_t falls;	      /* that are not forgiven */
	struct instant risen; /* when the check last ceased to be critical */
	struct instant until; /* the end of the last hold */
};

/* `limit` is the longest hold. With 0 nothing is counted or held. */
void damping_fall(struct damping *, struct duration limit, struct instant now);
void damping_rise(struct damping *, struct instant now);
/* Returns whether the check is held. A hold ends early if the limit has become
 * shorter than its rest. */
bool damping_holds(
    const struct damping *, struct duration limit, struct instant now);

#endif
