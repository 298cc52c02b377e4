/* Arenas for the few short texts of an object of which there are thousands. */
#ifndef COMMON_ARENA_SMALL_H
#define COMMON_ARENA_SMALL_H

#include "arena.h"

/* Begin an arena whose first block has only this many bytes. It grows as any
 * other. */
void arena_init_small(struct arena *, size_t size);

#endif
