/* How the memory and the configuration decide the sizes of the caches. */
#include "common/config/cache_room.h"
#include "common/base/limits.h"
#include "common/config/transit_room.h"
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
	CHECK(is_room(128, 16, 12, 2));
	CHECK(is_room(512, 64, 48, 8));
	CHECK(is_room(4096, 512, 384, 64));
	CHECK(is_room(UINT64_MAX / MIB, 2048, 1536, 256));
}

static void
test_all_shares_fit_a_quarter(void)
{
	for (uint64_t memory = MIB; memory < 100000 * MIB; memory *= 3) {
		struct cache_room room = cache_room(&config, memory);
		uint64_t others = room.answers + room.dns + 2 * room.transit;

		CHECK(room.views + others <= memory / 4);
		CHECK(room.feed + others <= memory / 4);
	}
}

static void
test_replies_follow_the_memory(void)
{
	struct transit_room small = transit_room(&config, 256 * MIB);
	struct transit_room large = transit_room(&config, 65536 * MIB);

	CHECK_EQ(small.share, 2 * MIB);
	CHECK_EQ(small.reserve, 32 * MIB);
	CHECK_EQ(transit_room_reply_max(&small, 0), 100 * MIB);
	CHECK_EQ(transit_room_reply_max(&small, 120 * MIB), 50 * MIB);
	CHECK(transit_room_reply_max(&small, 512 * MIB) > IPC_FRAME_BYTES_MAX);
	CHECK_EQ(large.share, IPC_BACKLOG_HUGE_BYTES);
	CHECK_EQ(large.reserve, IPC_BACKLOG_BYTES);
	CHECK_EQ(transit_room_reply_max(&large, 0), IPC_REPLY_BYTES_MAX);
}

static void
test_keys(void)
{
	config.keys.limits.cache_max_bytes = 16 * MIB;
	CHECK(is_room(4096, 8, 6, 1));
	CHECK(cache_room(&config, 4096 * MIB).feed == 8 * MIB);
	config.keys.limits.cache_max_bytes = 2048 * MIB;
	CHECK(is_room(128, 1024, 768, 128));
	config.keys.views.max_bytes = 5 * MIB;
	CHECK(is_room(128, 5, 768, 128));
	config.keys.limits.cache_max_bytes = 0;
	CHECK(is_room(4096, 5, 384, 64));
}

int
main(void)
{
	RUN(test_default);
	RUN(test_all_shares_fit_a_quarter);
	RUN(test_replies_follow_the_memory);
	RUN(test_keys);
	return (tap_done());
}
