/*
 * Has the finder look up one line of cloud auto-join (common/daemon/finding.h),
 * and shows the result in the log, in `status` and as a condition.
 *
 * Trust  none, since the finder reads what a cloud sends
 * Tests  tests/system/gossip/cloud_test.py
 */
#ifndef GOSSIPD_CLOUD_H
#define GOSSIPD_CLOUD_H

#include "common/model/status_types.h"
#include "gossipd/pool.h"

struct cloud;

/* Called once for each look-up, never before cloud_look_up() returns. */
typedef void cloud_fn(void *arg, const struct cloud *);

struct cloud {
	struct pool *pool; /* lent */
	uint8_t number;	   /* among the lines of this pool */
	/* The result of the last look-up, which lasts until the next result. */
	struct status_lookup last;
	struct slice_list addresses;
	unsigned throttles; /* look-ups in a row that were throttled */
	/* Private to cloud.c. */
	cloud_fn *done;
	void *arg;
	struct arena arena; /* of the result */
	struct buf read;
	uint64_t logged; /* a hash of the result that was logged last */
	uint64_t warned; /* the same for the warnings */
	ev_io pipe;
	ev_timer patience, lonely;
	char part[32]; /* of the condition */
	struct cloud *next;
};

/* The struct must last as long as the process. */
void cloud_init(struct cloud *, struct pool *, struct slice line,
    uint8_t number, cloud_fn *done, void *arg);
/* At most one look-up of a line may be open. */
void cloud_look_up(struct cloud *);

#endif
