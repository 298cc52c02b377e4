/* The history in state.bin; see snapshot_history.h. */
#include <string.h>

#include "common/model/history_types.h"
#include "snapshot_history.h"

bool
history_search_step(struct history_search *h)
{
	struct slice rest = buf_slice(&h->pending);
	enum msgpack_end_state state = MSGPACK_MORE;

	while (rest.size > 0) {
		size_t size = h->offset > 0; /* the header has no type byte */

		state = msgpack_end_walk(&h->walk, slice_tail(rest, size));
		if (state != MSGPACK_DONE)
			break;
		size += h->walk.at;
		if (slice_starts_with(rest, SLICE(CHANGELOG_RECORD))) {
			if (h->to != h->offset)
				h->from = h->offset;
			h->to = h->offset + size;
		}
		h->offset += size;
		rest = slice_tail(rest, size);
		msgpack_end_init(&h->walk);
	}
	buf_drop_front(&h->pending, h->pending.size - rest.size);
	return (state != MSGPACK_BAD);
}

void
history_search_omit(
    const struct history_search *h, uint64_t offset, struct buf *piece)
{
	uint64_t end = offset + piece->size;
	uint64_t from = h->from > offset ? h->from : offset;
	uint64_t to = h->to < end ? h->to : end;

	if (from >= to)
		return;
	memmove(piece->data + (from - offset), piece->data + (to - offset),
	    (size_t)(end - to));
	piece->size -= (size_t)(to - from);
}
