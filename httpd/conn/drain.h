/* Reads from a buffer as from a socket. */
#ifndef HTTPD_DRAIN_H
#define HTTPD_DRAIN_H

#include <string.h>

#include "common/base/bytes.h"

/* Move bytes from the front of a buffer, and free its memory when it is empty.
 * Returns how many were moved. */
static inline size_t
drain(struct buf *from, uint8_t *to, size_t room)
{
	size_t size = from->size < room ? from->size : room;

	if (size > 0)
		memcpy(to, from->data, size);
	buf_drop_front(from, size);
	if (from->size == 0)
		buf_deinit(from);
	return (size);
}

#endif
