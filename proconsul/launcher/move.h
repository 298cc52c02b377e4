/*
 * Moves the daemons to a new run directory, if a cleaner of /tmp has removed
 * the old one or files in it.
 *
 * Each daemon must restart, because its sandbox knows only the old directory.
 * If the new one has the same path, they restart in turn as by `proconsul
 * restart`, so that no request fails. Otherwise old and new daemons cannot
 * reach each other, and all restart at once.
 *
 * Tests  tests/e2e/run_dir.bats
 */
#ifndef PROCONSUL_MOVE_H
#define PROCONSUL_MOVE_H

#include "agent_place.h"
#include "children.h"
#include "configuration_server.h"

struct move {
	struct place *place;			    /* lent */
	struct configuration_server *configuration; /* lent */
	struct children *children;		    /* lent */
	struct instant look_at;
	/* The files are examined when their stamp has changed, and at this
	 * time, since the stamp misses a folder above that was renamed. */
	struct instant examine_at;
	uint64_t stamp;
	bool is_lost;	 /* and not replaced yet, so no daemon can start */
	bool has_failed; /* to replace it, which is logged once */
	bool is_in_turn;
	pid_t old[DAEMON_COUNT]; /* the processes in the old directory */
	unsigned asked;		 /* those that were asked to end (FROM_BIT) */
	int old_notify;		 /* owned; they report there. -1: none */
};

void move_init(struct move *, struct place *, struct configuration_server *,
    struct children *);
/* Look at the run directory, and restart the daemon whose turn it is. Call this
 * before any daemon is started. Returns when to call again at the latest. */
struct instant move_tend(struct move *, struct instant now);

#endif
