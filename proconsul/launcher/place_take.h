/*
 * Takes over a part of the data directory for its daemon: as root, gives
 * everything that an earlier run as another user, or Consul, has left in it to
 * the daemon's user.
 *
 * The caller first does a trial over all parts, which changes nothing and fails
 * if one of them can't be taken over. So a start that is refused leaves the
 * data as it was.
 */
#ifndef PROCONSUL_PLACE_TAKE_H
#define PROCONSUL_PLACE_TAKE_H

#include <stdio.h>
#include <sys/types.h>

#include "common/base/bytes.h"
#include "common/base/err.h"
#include "common/base/wiring.h"

/* What was found in all parts of the data directory together. */
struct taking {
	bool is_trial;
	bool is_change; /* something is missing or has another owner */
	bool is_mixed;	/* files had different owners */
	unsigned count; /* files and folders with another owner */
	uid_t uid;	/* their owner */
	gid_t gid;
};

/* `path` must exist, except in a trial. */
MUST_CHECK enum err place_take(struct taking *, const char *path,
    enum daemon_id, bool is_new, FILE *report, struct buf *why);

#endif
