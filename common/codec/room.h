/*
 * Writing at the end of a buf with one check of its capacity for several puts:
 * for the inner loops of the encoders.
 *
 *	uint8_t *at = room_begin(b, 2);
 *
 *	*at++ = '{';
 *	*at++ = '}';
 *	room_end(b, at);
 */
#ifndef COMMON_ROOM_H
#define COMMON_ROOM_H

#include <string.h>

#include "common/base/bytes.h"

/* Returns the end of the buf, where up to `most` bytes (at least 1) may be
 * written. */
static inline uint8_t *
room_begin(struct buf *b, size_t most)
{
	if (__builtin_expect(b->capacity - b->size < most, 0))
		buf_reserve(b, most);
	return (b->data + b->size);
}

/* Add the bytes before `at` to the buf. */
static inline void
room_end(struct buf *b, const uint8_t *at)
{
	b->size = (size_t)(at - b->data);
}

/* Write a slice, and return its end. */
static inline uint8_t *
room_put(uint8_t *at, struct slice s)
{
	if (s.size > 0)
		memcpy(at, s.data, s.size);
	return (at + s.size);
}

#endif
