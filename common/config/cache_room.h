/*
 * The memory budget of an agent, limits.cache_max_bytes. It holds all caches
 * and all large replies in progress. Each daemon divides it by the same rule,
 * on its own, and no share has a minimum.
 *
 * Growth  a cache takes memory only for what was asked for. Above its base size
 *	   a cache of answers also drops those that nobody asks for again: each
 *	   CACHE_AGING_S seconds it looks at one in CACHE_AGING_STEPS
 * Tests   tests/common/cache_room_test.c, tests/system/cache/caches_test.py
 */
#ifndef COMMON_CACHE_ROOM_H
#define COMMON_CACHE_ROOM_H

#include "config.h"

#define CACHE_AGING_S	  10
#define CACHE_AGING_STEPS 32

struct cache_room {
	size_t views;	/* in a client's catalogd */
	size_t feed;	/* the replies of all views that a server feeds */
	size_t answers; /* in httpd: its caches, and its answers in progress */
	size_t dns;
	size_t transit; /* large replies in catalogd, and as many in raftd */
};

/* `memory` is what this process may use (common/base/memory_limit.h). */
struct cache_room cache_room(const struct config *, uint64_t memory);

#endif
