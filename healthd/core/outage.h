/*
 * Notices when the heartbeats of several machines stop together. The cause is
 * then more likely the load balancer than each of the machines, so their shared
 * instances are not removed for a while. Their checks turn critical as usual.
 *
 * A machine is the Address of an instance. A check is overdue when it has
 * missed two heartbeats (beat.h), or else its TTL. A machine has stopped if one
 * of its checks is overdue and it has sent nothing since. Machines have stopped
 * together if none was overdue yet at the last heartbeat of any of them.
 *
 * An outage lasts while these machines outnumber those that have sent a
 * heartbeat in the meantime. New machines count too, so the end of a deploy
 * ends it. It takes two machines to begin one.
 *
 * Pure: callers pass in `now`.
 *
 * Source  docs/use/shared-services.md, "When heartbeats stop together"
 * Tests   tests/healthd/outage_test.c,
 *         tests/system/sharing/shared_outage_test.py
 */
#ifndef HEALTHD_OUTAGE_H
#define HEALTHD_OUTAGE_H

#include "local.h"

/* Nothing is held for longer than this after the last heartbeat. */
#define OUTAGE_MAX SECONDS(3600)
/* After an outage, each check has its TTL and this time for a heartbeat. */
#define OUTAGE_GRACE SECONDS(30)

/* The present or the last outage. All zero if there has been none. */
struct outage {
	size_t machines;       /* are silent; 0 once it has ended */
	struct instant begun;  /* with the last of their heartbeats */
	struct instant missed; /* by this time another one was to come */
	struct instant ended;
	bool has_held; /* it lasts, and has delayed a removal */
	struct instant reviewed;
};

/* Begin or end an outage, unless the last review is younger than `pause`. A
 * review walks over all checks. */
void outage_review(struct outage *, const struct local *, struct duration pause,
    struct instant now);
/* Returns whether the removal of an instance must wait. It must if its only
 * reasons are heartbeats that have stopped with the outage. */
bool outage_holds(struct outage *, const struct local *,
    struct slice service_id, struct instant now);

#endif
