/*
 * How much memory an agent's caches may take. The three daemons that have one
 * divide limits.cache_max_bytes by the same rule, each on its own.
 *
 * Growth  a cache takes memory only for what was asked for. Above its base size
 *	   a cache of answers also drops those that nobody asks for again: each
 *	   CACHE_AGING_S seconds it looks at one in CACHE_AGING_STEPS
 * Tests   tests/common/cache_room_test.c, tests/cluster/caches_test.py
 */
#ifndef COMMON_CACHE_ROOM_H
#define COMMON_CACHE_ROOM_H

#include "config.h"

#define CACHE_AGING_S	  10
#define CACHE_AGING_STEPS 32

struct cache_room {
	size_t views;	/* in a client's catalogd */
	size_t feed;	/* the replies of all views that a server feeds */
	size_t answers; /* in httpd */
	size_t dns;
};

/* `memory` is what this process may use (common/base/memory_limit.h). */
struct cache_room cache_room(const struct config *, uint64_t memory);

#endif
