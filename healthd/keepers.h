/*
 * The runner's supply of keepers (keeper.h). A new keeper costs more than a
 * small script does, so one whose script has left nothing behind is kept as a
 * spare for a few seconds.
 */
#ifndef HEALTHD_KEEPERS_H
#define HEALTHD_KEEPERS_H

#include <sys/types.h>

#include "common/base/clock.h"
#include "launch.h"

#define SPARES_MAX 8

/* The runner's end of a keeper. */
struct keeper_end {
	pid_t pid;
	int line; /* owned; or -1 */
};

struct keepers {
	struct script_limits limits;
	struct spare {
		struct keeper_end end;
		struct instant until;
	} spares[SPARES_MAX]; /* the oldest first */
	size_t spare_count;
};

/* Hand a script to a spare keeper or a new one. Returns 0, or the errno. */
int keepers_launch(
    struct keepers *, const struct launch *, struct keeper_end *);
/* Take back a keeper that has no children. Returns false if there is no room.
 */
bool keepers_spare(struct keepers *, struct keeper_end);
/* A child of the runner has ended, which may have been a spare. */
void keepers_ended(struct keepers *, pid_t);
/* End the spares that were not needed in time. */
void keepers_expire(struct keepers *, struct instant now);
/* Returns when the next spare expires. */
struct instant keepers_due(const struct keepers *);

#endif
