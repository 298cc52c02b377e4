/*
 * The runner's supply of subreapers (subreaper.h). A new subreaper costs more
 * than a small script does, so one whose script has left nothing behind is kept
 * as a spare for a few seconds.
 */
#ifndef HEALTHD_RUNNER_SUBREAPERS_H
#define HEALTHD_RUNNER_SUBREAPERS_H

#include <sys/types.h>

#include "common/base/clock.h"
#include "launch.h"

#define SPARES_MAX 8

/* The runner's end of a subreaper. */
struct subreaper_end {
	pid_t pid;
	int line; /* owned; or -1 */
};

struct subreapers {
	struct script_limits limits;
	struct spare {
		struct subreaper_end end;
		struct instant until;
	} spares[SPARES_MAX]; /* the oldest first */
	size_t spare_count;
};

/* Hand a script to a spare subreaper or a new one. Returns 0, or the errno. */
int subreapers_launch(
    struct subreapers *, const struct launch *, struct subreaper_end *);
/* Take back a subreaper that has no children. Returns false if there is no
 * room.
 */
bool subreapers_spare(struct subreapers *, struct subreaper_end);
/* A child of the runner has ended, which may have been a spare. */
void subreapers_ended(struct subreapers *, pid_t);
/* End the spares that were not needed in time. */
void subreapers_expire(struct subreapers *, struct instant now);
/* Returns when the next spare expires. */
struct instant subreapers_due(const struct subreapers *);

#endif
