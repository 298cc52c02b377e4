/* Foresees how an arena grows, for a caller that would rather refuse its input
 * than abort for lack of memory. */
#ifndef COMMON_ARENA_GROWTH_H
#define COMMON_ARENA_GROWTH_H

#include "arena.h"

/* Returns the size of the block that the arena would add in order to hand out
 * `size` more bytes, or 0 if its last block has room for them. */
size_t arena_growth(const struct arena *, size_t size);

#endif
