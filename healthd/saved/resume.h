/*
 * The planned end of healthd, and the start of its replacement.
 *
 * At the end, each check's status, output, counters and next time go into the
 * file checks/state/resume. The replacement goes on from there if catalogd says
 * that healthd alone was restarted; calls wait until that is known. After a
 * start of the whole agent, checks begin anew, as in Consul, unless it follows
 * RESTART_SIGNAL within the grace (common/model/restart.h).
 *
 * The file also has the events that each event watch has seen. Those apply after
 * any start.
 *
 * A TTL whose last heartbeat has not expired gets its full time at the start,
 * as in Consul, because no heartbeat could arrive while the agent was away. If
 * healthd alone was restarted, it goes back to the rest of its time.
 *
 * The disk may be full by then, so the file checks/state/reserve holds room for
 * it in advance.
 *
 * After a crash there is no such file. TTL checks then go on from their state
 * files, and the other checks from the catalog.
 *
 * Time   the file has times of the monotonic clock: a catalogd that met the
 *        predecessor shows that the machine has kept running
 * Tests  tests/system/agent/resume_test.py, grace_test.py
 */
#ifndef HEALTHD_SAVED_RESUME_H
#define HEALTHD_SAVED_RESUME_H

#include "common/daemon/gate.h"
#include "healthd/health_types.h"

struct healthd;

struct resume {
	struct buf saved; /* the file, until the gate opens */
	/* Only its watches are set: from the file, then for the next file. */
	struct saved_progress progress;
	struct arena arena; /* of `progress` */
	struct gate gate;
	ev_signal restart;
	/* When that signal came, and when its grace ends; else zero. */
	struct instant restart_begun;
	struct wall restart_limit;
	/* When a drain has last waited for files; else zero. */
	struct instant files_awaited;
	bool is_reserve_growing;
	size_t reserve_size; /* the reserve has at least so many bytes */
	struct instant reserve_retry; /* after a failure; else zero */
};

/* Watch for the signal of a restart, before the sandbox closes. */
void resume_open(struct healthd *);
/* Read the file, after the checks are loaded. */
void resume_load(struct healthd *);
/* catalogd has connected. */
void resume_ask(struct healthd *);
/* catalogd says that healthd alone was restarted. */
void resume_take(struct healthd *);
bool resume_intercept(struct daemon *, struct call *, const void *request);
/* A stop finishes the changes that wait for the disk, and answers them. */
enum drain_state resume_drain(struct daemon *);
/* Let the reserve grow with the number of checks. Call it in each turn. */
void resume_reserve(struct healthd *, struct instant now);
void resume_save(struct daemon *);

#endif
