/*
 * Keeps httpd within its share of the memory budget
 * (common/config/cache_room.h). The share holds the cached answers, the
 * listings, the agent's cache, and the answers that are being made or sent.
 * Beyond it the caches shrink. If that is not enough, httpd fetches no further
 * large reply, so these wait at catalogd. Small replies never wait.
 *
 * Slow   if the share stays full, slow readers hold it. They may then also take
 *	  the reserve of common/config/transit_room.h, so that others get their
 *	  turns. The largest answer alone keeps only huge replies waiting
 *
 * Tests  tests/system/cache/views_tokens_test.py, cache_full_test.py
 *	  tests/system/http/slow_reader_test.py
 */
#ifndef HTTPD_ROOM_H
#define HTTPD_ROOM_H

#include "common/base/clock.h"
#include "common/config/config.h"
#include "common/daemon/cache_warning.h"

struct asking;

struct httpd_room {
	size_t agent_cache; /* its part, which it keeps to by itself */
	size_t bytes_max;   /* for all else */
	size_t rendering; /* bytes of the replies that are yet to be rendered */
	size_t reserve;	  /* for slow readers, beyond bytes_max */
	/* The size of the largest answer since the share last had room. */
	size_t largest;
	struct instant full_since; /* INSTANT_NEVER if it has room */
	struct cache_warning full;
};

void room_init(struct httpd_room *, const struct config *);
/* Returns the size of the largest reply whose listing could be kept. */
size_t room_for_listing(const struct httpd_room *, unsigned view_flags);
/* Report that a list which is in use has found no room. */
void room_note_lack(struct asking *);
/* End of turn: shrink the caches, and tell the edge whether to fetch. */
void room_turn(struct asking *);

#endif
