/*
 * Scans: reads of the state whose size is not known in advance, run so that
 * they stall no other request.
 *
 * A scan first runs in the event loop, with a small budget of rows. If that is
 * not enough, it starts again in a worker thread, on a copy of the state: first
 * in the short worker with a larger budget, then in the long one without any.
 * So a reply always shows one moment, and only waits for scans of its own size.
 *
 * Memory  each worker makes one reply at a time, and none for a daemon that has
 *         not fetched the earlier ones
 */
#ifndef CATALOGD_SCAN_H
#define CATALOGD_SCAN_H

#include "catalogd/core/state.h"
#include "common/daemon/worker.h"
#include "common/ipc/ipc.h"

struct catalogd;
struct scan;

struct scan_steps {
	/* Read the state. Returns the reply, or NULL if there is none to send.
	 * This may run several times and in any thread, and may only change the
	 * scan and the arenas. */
	const void *(*read)(struct scan *, struct state *, struct arena *);
	/* Note the moment that the reply will show. Called in the event loop,
	 * right after a `read` of the live state, which may have been cut short
	 * by the budget. May be NULL. */
	void (*mark)(struct scan *);
	/* Use the result, in the event loop; usually by scan_answer(). */
	void (*end)(struct scan *);
	/* Called in the event loop, right before a `read` of the live state.
	 * May be NULL. */
	void (*prepare)(struct scan *);
};

/* The first member of a struct of the caller's, in the arena of the call. */
struct scan {
	struct catalogd *owner; /* lent */
	struct call *call;
	const struct scan_steps *steps;
	unsigned extra_cost; /* added to each row's cost by a filter */
	/* Set for `read`: whether there is a leader, and the last contact. */
	struct query_meta meta;
	struct slice refusal; /* an error, in the call's arena; set by `read` */
	struct slice front; /* bytes to send before the reply; set by `mark` */
	bool is_deferred;   /* moved to a worker; the state may change */
	/* private to scan.c */
	TAILQ_ENTRY(scan) entry;
	const void *reply;
	struct buf encoded;
};

/* The scans of one worker. */
struct scan_queue {
	TAILQ_HEAD(, scan) waiting;
	struct scan *running; /* or NULL */
	struct state state;   /* the copy that it reads */
	size_t budget;
	struct duration work; /* that the job took */
	struct job job;
};

void scans_init(struct catalogd *);
/* End of turn: give idle workers their next scans. */
void scans_turn(struct catalogd *);

/* `end` is called exactly once, perhaps before this returns. If the caller
 * gives up meanwhile, the scan ends with a refusal. */
void scan_start(struct scan *);
/* Returns whether there is a reply or a refusal to send. */
bool scan_has_answer(const struct scan *);
/* Answer the call, which frees the scan. */
void scan_answer(struct scan *);

#endif
