/* httpd's share of the memory budget; see room.h. */
#include <sys/param.h>

#include "answer.h"
#include "common/base/memory_limit.h"
#include "common/config/cache_room.h"
#include "common/config/transit_room.h"
#include "common/ipc/ipc_large.h"
#include "httpd/httpd.h"
#include "question.h"

/* The agent's cache gets at most one in so many bytes. Answers give way first
 * down to the next share, then all listings, then answers down to the last. */
#define AGENT_CACHE_SHARE   8
#define ANSWERS_SHARE	    4
#define ANSWERS_SHARE_LEAST 8
/* Rendering a reply takes its bytes, a copy of its rows and their JSON. */
#define RENDERING_TIMES 3
#define IN_USE_FOR	SECONDS(60)

void
room_init(struct httpd_room *r, const struct config *config)
{
	uint64_t memory = memory_limit().bytes;
	size_t share = cache_room(config, memory).answers;

	r->agent_cache = MIN(share / AGENT_CACHE_SHARE, AGENT_CACHE_BYTES_MAX);
	r->bytes_max = share - r->agent_cache;
	r->reserve = transit_room(config, memory).reserve;
	r->full_since = INSTANT_NEVER;
}

/* JSON is about as large as the reply, and mostly much smaller if compressed.
 */
size_t
room_for_listing(const struct httpd_room *r, unsigned view_flags)
{
	if ((view_flags & (VIEW_GZIP | VIEW_PRETTY | VIEW_PASSING)) ==
	    VIEW_GZIP)
		return (r->bytes_max / 4 * 3);
	return (r->bytes_max / 2);
}

void
room_note_lack(struct asking *a)
{
	cache_warning_note(&a->room.full, a->httpd->daemon->loop,
	    "lists in httpd", a->room.bytes_max);
}

/* Returns the bytes of the caches, and of the answers that are being sent. */
static size_t
held(const struct asking *a)
{
	return (answers_own_size(a->httpd->answers) + strands_size() +
		blobs_backlog());
}

/* Drop one thing from a cache. Returns false if there is none to drop. */
static bool
shrink(struct asking *a)
{
	struct answers *answers = a->httpd->answers;
	size_t most = a->room.bytes_max;
	struct instant used;

	if (answers_size(answers) <= most / ANSWERS_SHARE &&
	    (used = listings_evict(&a->listings)).ns != INSTANT_NEVER.ns) {
		if (instant_since(instant_now(), used).ns < IN_USE_FOR.ns)
			room_note_lack(a);
		return (true);
	}
	if (answers_size(answers) <= most / ANSWERS_SHARE_LEAST)
		return (false);
	answers_evict(answers);
	return (true);
}

/* Returns the backlog that remains once slow readers have got their reserve. */
static size_t
lasting_backlog(const struct httpd_room *r, size_t bytes)
{
	if (bytes > r->bytes_max + r->reserve + r->largest)
		return (IPC_BACKLOG_BYTES);
	return (bytes > r->bytes_max + r->reserve ? IPC_BACKLOG_HUGE_BYTES
						  : blobs_backlog());
}

/* The backlog admits one answer beyond its bound. Still more can come only from
 * answers that never wait, such as those of healthd and gossipd. */
static bool
is_overdrawn(const struct httpd_room *r, size_t bytes)
{
	return (bytes > r->bytes_max + r->reserve + 2 * r->largest);
}

/* Returns the backlog that lets the edge fetch only the replies for which there
 * is room. Replies that wait for a worker do not empty the caches, since they
 * soon become answers. They only keep further ones from being fetched. */
static size_t
backlog_of(const struct httpd_room *r, size_t bytes)
{
	if (r->rendering > 0 &&
	    bytes + RENDERING_TIMES * r->rendering > r->bytes_max)
		return (IPC_BACKLOG_BYTES);
	if (bytes <= r->bytes_max)
		return (r->rendering + blobs_backlog());
	if (r->full_since.ns == INSTANT_NEVER.ns ||
	    instant_since(instant_now(), r->full_since).ns <
		MILLISECONDS(IPC_SLOW_MS).ns)
		return (IPC_BACKLOG_BYTES);
	return (lasting_backlog(r, bytes));
}

void
room_turn(struct asking *a)
{
	struct httpd_room *r = &a->room;
	struct edge *catalogd = httpd_catalogd(a->httpd);
	size_t bytes;

	while (held(a) > r->bytes_max && shrink(a))
		continue;
	bytes = held(a);
	if (bytes <= r->bytes_max) {
		r->full_since = INSTANT_NEVER;
		r->largest = 0;
	} else if (r->rendering == 0)
		r->full_since = instant_min(r->full_since, instant_now());
	edge_set_backlog(catalogd, backlog_of(r, bytes));
	a->httpd->lacks_room =
	    is_overdrawn(r, bytes) ||
	    edge_is_held_up(catalogd, lasting_backlog(r, bytes));
}
