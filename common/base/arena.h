/*
 * Memory for one request: it is freed all at once, never piece by piece.
 *
 * Memory  arena_alloc returns zeroed, 16-byte aligned bytes; all of them go
 *         with arena_reset (which keeps one small block) or arena_deinit
 */
#ifndef COMMON_ARENA_H
#define COMMON_ARENA_H

#include "bytes.h"

struct arena_block;

struct arena {
	struct arena_block *blocks; /* owned; newest first */
	size_t size;		    /* bytes handed out, for limits */
	/* For arena_has_room(); arena_reset() clears both: */
	size_t size_max;     /* 0: no limit */
	size_t refused_size; /* the size that passed the limit, or 0 */
};

void arena_init(struct arena *);
/* Begin an arena whose first block has only this many bytes, for an object of
 * which there are thousands. It grows as any other. */
void arena_init_small(struct arena *, size_t size);
void arena_deinit(struct arena *); /* usable again as if initialised */
void arena_wipe(struct arena *);   /* arena_deinit() for secrets */
void arena_reset(struct arena *);
/* Returns whether `size` more bytes stay within size_max. After one refusal
 * there is no more room. Allocation itself ignores the limit. */
bool arena_has_room(struct arena *, size_t size);
void *arena_alloc(struct arena *, size_t size) __attribute__((returns_nonnull));
void *arena_array(struct arena *, size_t count, size_t size)
    __attribute__((returns_nonnull));
struct slice arena_copy(struct arena *, struct slice);
struct slice arena_lower(struct arena *, struct slice); /* a copy; ASCII */
char *arena_text(struct arena *, struct slice);		/* adds a NUL */
/* Move the bytes of a buf into the arena, and free the buf. */
struct slice arena_take(struct arena *, struct buf *);
char *arena_take_text(struct arena *, struct buf *); /* adds a NUL */
struct slice arena_printf(struct arena *, const char *format, ...)
    PRINTF_LIKE(2, 3);

#endif
