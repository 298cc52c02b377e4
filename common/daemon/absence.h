/*
 * Decides whether a neighbouring daemon is missing: it has not worked for
 * missing_daemon_grace. A process has worked if it stayed for some seconds, or
 * ended as planned. So a daemon that crashes again and again is missing, and
 * one that is restarted again and again is not.
 *
 * Time   nothing shows the end of a peer on an idle edge, so callers look at
 *        the edge every absence_period()
 * Tests  tests/common/absence_test.c
 */
#ifndef COMMON_DAEMON_ABSENCE_H
#define COMMON_DAEMON_ABSENCE_H

#include <stdbool.h>

#include "common/base/clock.h"

enum sighting { SEEN_GONE, SEEN_UP, SEEN_ENDING };

/* Neither holds at first: the daemon may have been missing before we began. */
enum presence { PRESENCE_UNKNOWN, PRESENCE_THERE, PRESENCE_MISSING };

struct absence {
	enum presence verdict;
	bool is_up;
	bool has_worked; /* the process that is up */
	struct instant up_since;
	struct instant away_since; /* the end of the last one that worked */
};

void absence_init(struct absence *, struct instant now);
/* Returns whether the verdict has changed. With a grace of 0 no daemon is
 * missing. */
bool absence_see(
    struct absence *, enum sighting, struct duration grace, struct instant now);
struct duration absence_period(struct duration grace);

#endif
