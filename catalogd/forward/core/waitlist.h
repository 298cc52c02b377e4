/*
 * Orders the changes of shared instances while some of them are delayed.
 *
 * A change never overtakes an earlier one of the same instance. Otherwise an
 * application that gives up on a delayed registration and deregisters would be
 * registered afterwards. A later change that its own limit delays just queues.
 * Any other ends the delay of the earlier ones, and follows them. So nothing
 * waits for the limit of another token, and no deregistration waits for any.
 *
 * Limits  Beyond WAITLIST_DELAYED_MAX changes or WAITLIST_BYTES_MAX, further
 *         ones are not delayed. Each holds a connection of its caller, and a
 *         load balancer has only so many for all applications.
 * Tests   tests/catalogd/waitlist_test.c
 */
#ifndef CATALOGD_WAITLIST_H
#define CATALOGD_WAITLIST_H

#include <sys/queue.h>

#include "common/base/clock.h"
#include "common/model/shared_types.h"

#define WAITLIST_DELAYED_MAX 128
#define WAITLIST_BYTES_MAX   ((size_t)16 << 20)

struct waiting_change {
	const struct shared_entry *entry; /* lent */
	struct slice accessor;		  /* of its token; lent */
	size_t size;			  /* of its request in memory */
	bool is_limited;		  /* a limit has counted it */
	struct instant due;
	/* The remaining members are private to waitlist.c. */
	TAILQ_ENTRY(waiting_change) link;
	bool is_listed, is_delayed, has_started;
};

struct waitlist {
	TAILQ_HEAD(, waiting_change) changes; /* lent; the oldest first */
	size_t delayed_count, delayed_size;
};

void waitlist_init(struct waitlist *);
/* Returns false if the change may start at once, and then does not list it. */
bool waitlist_add(
    struct waitlist *, struct waiting_change *, struct instant now);
/* Returns a change that may start now, and notes that it has. Returns NULL if
 * there is none. */
struct waiting_change *waitlist_next(struct waitlist *, struct instant now);
/* A change has been applied, has failed or is cancelled. Returns whether it was
 * listed, so that others may start now. */
bool waitlist_remove(struct waitlist *, struct waiting_change *);
/* End all delays. The order is kept. */
void waitlist_hurry(struct waitlist *, struct instant now);
/* Returns when the next delay ends, or INSTANT_NEVER. */
struct instant waitlist_due(const struct waitlist *, struct instant now);

#endif
