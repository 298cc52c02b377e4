/* Lists of calls that wait. A call leaves its list if the caller gives up. */
#ifndef HEALTHD_SHARED_PARKED_H
#define HEALTHD_SHARED_PARKED_H

#include <sys/queue.h>

#include "common/ipc/ipc.h"

TAILQ_HEAD(parked_calls, parked);

/* It is in the arena of its call. */
struct parked {
	TAILQ_ENTRY(parked) entry;
	struct parked_calls *list; /* lent */
	struct call *call;
	const void *request;
	call_fn *handler; /* to go on with, or NULL */
};

void parked_add(
    struct parked_calls *, struct call *, const void *request, call_fn *);
void parked_remove(struct parked *);

#endif
