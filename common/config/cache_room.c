/* Divides the memory budget of an agent; see cache_room.h. */
#include <sys/param.h>

#include "cache_room.h"
#include "common/base/limits.h"

#define MEMORY_SHARE 4

static uint64_t
budget_of(const struct config *config, uint64_t memory)
{
	if (config->keys.limits.cache_max_bytes > 0)
		return ((uint64_t)config->keys.limits.cache_max_bytes);
	return (MIN(memory / MEMORY_SHARE, CACHES_DEFAULT_BYTES_MAX));
}

/* An agent has either views or a feed, so both have the same share. */
struct cache_room
cache_room(const struct config *config, uint64_t memory)
{
	size_t part = (size_t)MIN(budget_of(config, memory), SIZE_MAX) / 32;
	struct cache_room room = { .views = 16 * part,
		.feed = 16 * part,
		.answers = 12 * part,
		.dns = 2 * part,
		.transit = part };

	if (config->keys.views.max_bytes > 0)
		room.views = (size_t)config->keys.views.max_bytes;
	return (room);
}
