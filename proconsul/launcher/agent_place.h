/*
 * The directories of place.h as the launcher makes them for its run, and the
 * files of its own.
 *
 *	RUN/                  made for this run and removed at its end. If the
 *	                      launcher was killed, the next one removes it,
 *	                      since nobody holds its lock
 *	RUN/notify            a socket: daemons tell the launcher they are up
 *	RUN/configuration     a socket: daemons ask for the configuration
 *	                      (configuration_server.h)
 */
#ifndef PROCONSUL_AGENT_PLACE_H
#define PROCONSUL_AGENT_PLACE_H

#include <stdio.h>

#include "common/config/config.h"
#include "place.h"

struct place {
	char run_dir[PLACE_RUN_DIR_MAX];
	char node_id[PLACE_NODE_ID_BYTES]; /* UUID in lower case */
	char *pid_file;			   /* owned; NULL if none */
	int run_lock; /* owned; while it is held, the run is alive */
	int notify;   /* owned; datagrams from daemons, with their pid */
};

/* Makes the directories and files above, and writes what was done to `report`
 * (place.h). On failure *why says what could not be done, and the run directory
 * is removed again. */
MUST_CHECK enum err place_make(
    struct place *, const struct config *, FILE *report, struct buf *why);
void place_remove(struct place *);
/* Make a socket for notifications, for our own user only. *fd is to be closed
 * even on failure, unless it is -1. */
MUST_CHECK enum err place_notify_make(
    const char *run_dir, const char *name, int *fd, struct buf *why);

#endif
