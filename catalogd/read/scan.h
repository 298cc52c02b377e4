/*
 * Scans: reads of the state whose size is not known in advance, run so that
 * they stall no other request.
 *
 * A scan first runs in the event loop, with a small budget of rows. If that is
 * not enough, it starts again in a worker thread, on a copy of the state: first
 * in the short worker with a larger budget, then in the long one without any.
 * So a reply always shows one moment, and only waits for scans of its own size.
 *
 * Memory  each worker makes one reply at a time, and a large one only when
 * there is room for it (transit.h). A reply that could never fit is refused
 */
#ifndef CATALOGD_SCAN_H
#define CATALOGD_SCAN_H

#include <sys/queue.h>

#include "catalogd/core/store/state.h"
#include "common/ipc/ipc.h"

struct catalogd;
struct scan;
struct slot;

struct scan_steps {
	/* Read the state. Returns the reply, or NULL if there is none to send
	 * or scan_end_rows() has made it. This may run several times and in any
	 * thread, and may only change the scan and the arenas. */
	const void *(*read)(struct scan *, struct state *, struct arena *);
	/* Note the moment that the reply will show. Called in the event loop,
	 * right after a `read` of the live state, which may have been cut short
	 * by the budget. May be NULL. */
	void (*mark)(struct scan *);
	/* Use the result, in the event loop; usually by scan_answer(). */
	void (*end)(struct scan *);
	/* Called in the event loop, right before a `read` of the live state.
	 * A scan with this step keeps its result instead of sending it, so it
	 * needs no room for a reply. May be NULL. */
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
	/* In a worker, the bytes that the reply may have. Otherwise 0. */
	size_t room;
	/* private to scan.c */
	bool lacks_room;	/* its medium reply waits for its turn */
	size_t size, row_count; /* of the reply, also beyond `room` */
	size_t size_max;	/* beyond this, the size is no longer counted */
	TAILQ_ENTRY(scan) entry;
	const void *reply;
	struct buf encoded;
};

void scans_open(struct catalogd *);
/* End of turn: give idle workers their next scans. */
void scans_turn(struct catalogd *);

/* `end` is called exactly once, perhaps before this returns. If the caller
 * gives up meanwhile, the scan ends with a refusal. */
void scan_start(struct scan *);
bool scan_is_in_worker(const struct scan *);
/* For `read` in a worker: encode the rows in this field of a reply, after those
 * of earlier calls. Returns false if there is no use in reading on. */
bool scan_add_rows(struct scan *, const struct slot *, const void *reply);
/* Make the scan's reply from these rows and the other fields of `reply`, whose
 * own rows are removed. */
void scan_end_rows(struct scan *, const struct slot *, void *reply);
/* Returns whether there is a reply or a refusal to send. */
bool scan_has_answer(const struct scan *);
/* Answer the call, which frees the scan. */
void scan_answer(struct scan *);

#endif
