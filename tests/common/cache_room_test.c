/* How the memory and the configuration decide the sizes of the caches. */
#include "common/config/cache_room.h"
#include "tests/lib/tap.h"

#define MIB ((uint64_t)1 << 20)

static struct config config;

/* All sizes are in MiB. */
static bool
is_room(uint64_t memory, uint64_t views, uint64_t answers, uint64_t dns)
{
	struct cache_room room = cache_room(&config, memory * MIB);

	return (room.views == views * MIB && room.answers == answers * MIB &&
		room.dns == dns * MIB);
}

static void
test_default(void)
{
	CHECK(is_room(128, 64, 8, 4));
	CHECK(is_room(512, 64, 24, 8));
	CHECK(is_room(2048, 128, 96, 32));
	CHECK(is_room(4096, 256, 192, 64));
	CHECK(is_room(UINT64_MAX / MIB, 1024, 768, 256));
}

static void
test_feed(void)
{
	CHECK(cache_room(&config, 128 * MIB).feed == 512 * MIB);
	CHECK(cache_room(&config, 8192 * MIB).feed == 1024 * MIB);
	CHECK(cache_room(&config, UINT64_MAX).feed == 2048 * MIB);
}

static void
test_keys(void)
{
	config.keys.limits.cache_max_bytes = 8 * MIB;
	CHECK(is_room(4096, 4, 3, 1));
	config.keys.limits.cache_max_bytes = 2048 * MIB;
	CHECK(is_room(128, 1024, 768, 256));
	config.keys.views.max_bytes = 5 * MIB;
	CHECK(is_room(128, 5, 768, 256));
	config.keys.limits.cache_max_bytes = 0;
	CHECK(is_room(4096, 5, 192, 64));
}

int
main(void)
{
	RUN(test_default);
	RUN(test_feed);
	RUN(test_keys);
	return (tap_done());
}
