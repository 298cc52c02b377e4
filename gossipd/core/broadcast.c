/* The queue of messages to gossip; see broadcast.h. */
#include "broadcast.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/xmalloc.h"
#include "logarithm.h"

#define TAKEN_MAX 256 /* in one packet: each takes at least 6 bytes */

unsigned
broadcast_limit(unsigned mult, size_t members)
{
	return (mult * logarithm10_up(members + 1));
}

void
broadcast_init(struct broadcast_queue *q, size_t count_max)
{
	memset(q, 0, sizeof(*q));
	q->count_max = count_max;
}

static void
finish(struct broadcast *b)
{
	if (b->place != NULL && *b->place == b)
		*b->place = NULL;
	if (b->is_done != NULL)
		*b->is_done = true;
	free(b);
}

void
broadcast_deinit(struct broadcast_queue *q)
{
	for (size_t i = 0; i < q->count; i++)
		finish(q->items[i]);
	free(q->items);
	broadcast_init(q, 0);
}

/* memberlist queue.go, limitedBroadcast.Less. */
static bool
is_before(
    unsigned transmits, size_t bytes, uint64_t id, const struct broadcast *b)
{
	if (transmits != b->transmits)
		return (transmits < b->transmits);
	if (bytes != b->bytes)
		return (bytes > b->bytes);
	return (id > b->id);
}

/* The index of the first broadcast that does not come before these values. */
static size_t
place_of(const struct broadcast_queue *q, unsigned transmits, size_t bytes,
    uint64_t id)
{
	size_t low = 0, high = q->count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (is_before(transmits, bytes, id, q->items[middle]))
			high = middle;
		else
			low = middle + 1;
	}
	/* `low` is behind all broadcasts with these values; if there is one,
	 * return its place. */
	if (low > 0 && q->items[low - 1]->transmits == transmits &&
	    q->items[low - 1]->bytes == bytes && q->items[low - 1]->id == id)
		low--;
	return (low);
}

static void
insert(struct broadcast_queue *q, struct broadcast *b)
{
	size_t at = place_of(q, b->transmits, b->bytes, b->id);

	assert(at <= q->count);
	assert(at == q->count || q->items[at] != b);
	if (q->count == q->capacity) {
		q->capacity = q->capacity * 2 + 8;
		q->items =
		    xreallocarray(q->items, q->capacity, sizeof(*q->items));
	}
	memmove(&q->items[at + 1], &q->items[at],
	    (q->count - at) * sizeof(*q->items));
	q->items[at] = b;
	q->count++;
}

static struct broadcast *
take_out(struct broadcast_queue *q, size_t at)
{
	struct broadcast *b;

	assert(at < q->count);
	b = q->items[at];
	q->count--;
	memmove(&q->items[at], &q->items[at + 1],
	    (q->count - at) * sizeof(*q->items));
	return (b);
}

void
broadcast_drop(struct broadcast_queue *q, struct broadcast *b)
{
	size_t at = place_of(q, b->transmits, b->bytes, b->id);

	assert(at < q->count);
	assert(q->items[at] == b);
	finish(take_out(q, at));
}

void
broadcast_put(struct broadcast_queue *q, const struct message *message,
    struct broadcast **place, bool *is_done)
{
	struct broadcast *b = xmalloc(sizeof(*b) + message_text_bytes(message));

	*b = (struct broadcast){
		.bytes = message_size(message),
		.id = ++q->last_id,
		.place = place,
		.is_done = is_done,
	};
	message_copy(&b->message, message, b + 1);
	if (place != NULL) {
		if (*place != NULL)
			broadcast_drop(q, *place);
		*place = b;
	}
	if (is_done != NULL)
		*is_done = false;
	insert(q, b);
	/* Drop the one that was sent most often (queue.go, Prune). */
	if (q->count_max > 0 && q->count > q->count_max)
		finish(take_out(q, q->count - 1));
	assert(q->count_max == 0 || q->count <= q->count_max);
}

size_t
broadcast_take(struct broadcast_queue *q, size_t overhead, size_t room,
    unsigned limit, void (*use)(void *, const struct message *), void *arg)
{
	struct broadcast *again[TAKEN_MAX];
	size_t again_count = 0, used = 0, at = 0;

	while (at < q->count && used + overhead < room) {
		size_t free_bytes = room - used - overhead;
		struct broadcast *b = q->items[at];

		/* This message does not fit: go on with the longest that fits
		 * among those sent equally often, or with those sent more
		 * often. */
		if (b->bytes > free_bytes) {
			at = place_of(q, b->transmits, free_bytes, UINT64_MAX);
			assert(at == q->count || q->items[at] != b);
			continue;
		}
		if (again_count == TAKEN_MAX)
			break;
		used += overhead + b->bytes;
		use(arg, &b->message);
		take_out(q, at);
		/* Put the message back only after the loop, or it could be
		 * taken twice. */
		if (++b->transmits < limit)
			again[again_count++] = b;
		else
			finish(b);
	}
	for (size_t i = 0; i < again_count; i++)
		insert(q, again[i]);
	assert(used <= room);
	return (used);
}
