/* The memory of an agent's caches; see cache_room.h. */
#include "cache_room.h"
#include "common/base/limits.h"

#define MEMORY_SHARE 8

static struct cache_room
divide(uint64_t total)
{
	size_t eighth = (size_t)(total < SIZE_MAX ? total : SIZE_MAX) / 8;

	return ((struct cache_room){
	    .views = 4 * eighth, .answers = 3 * eighth, .dns = eighth });
}

static size_t
larger(size_t a, size_t b)
{
	return (a > b ? a : b);
}

static struct cache_room
room_by_default(uint64_t memory)
{
	uint64_t share = memory / MEMORY_SHARE;
	struct cache_room room =
	    divide(share < CACHES_DEFAULT_BYTES_MAX ? share
						    : CACHES_DEFAULT_BYTES_MAX);

	room.views = larger(room.views, VIEWS_BASE_BYTES);
	room.answers = larger(room.answers, ANSWER_CACHE_BASE_BYTES);
	room.dns = larger(room.dns, DNS_CACHE_BASE_BYTES);
	return (room);
}

struct cache_room
cache_room(const struct config *config, uint64_t memory)
{
	int64_t total = config->keys.limits.cache_max_bytes;
	struct cache_room room =
	    total > 0 ? divide((uint64_t)total) : room_by_default(memory);

	/* A server has twice the room of a client with the same memory, so
	 * that one client cannot fill it. */
	room.feed = larger(2 * room.views, FEED_BASE_BYTES);
	if (config->keys.views.max_bytes > 0)
		room.views = (size_t)config->keys.views.max_bytes;
	return (room);
}
