/* Reports what the core of a pool finds out about clones (core/clone.c). */
#ifndef GOSSIPD_POOL_CLONES_H
#define GOSSIPD_POOL_CLONES_H

#include "pool.h"

/* If the note is about a clone, update the condition. */
void pool_clones_note(struct pool *, const struct gossip_note *);

#endif
