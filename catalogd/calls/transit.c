/* Lets large replies wait their turn; see transit.h. */
#include <sys/param.h>

#include "catalogd/catalogd.h"
#include "common/base/memory_limit.h"
#include "transit.h"

#define CACHES_SHARE 4 /* of the memory, by default */

void
transit_open(struct catalogd *c)
{
	c->transit = transit_room(c->daemon->config, memory_limit().bytes);
}

size_t
transit_reply_max(const struct catalogd *c)
{
	return (transit_room_reply_max(&c->transit, state_size(c->state)));
}

/* Returns whether a reply is on its way that is so large that the machine could
 * not hold a second one like it. */
static bool
is_taken_by_one(const struct catalogd *c)
{
	size_t all = 0, largest = 0;

	for (size_t i = 0; i < DAEMON_COUNT; i++) {
		struct edge *edge = c->daemon->edges[i];
		struct offered offered;

		if (edge == NULL)
			continue;
		offered = edge_offers(edge, NULL, SIZE_MAX);
		all += offered.all;
		largest = MAX(largest, offered.largest);
		largest = MAX(largest, edge_lent_bytes(edge));
	}
	return (largest > IPC_HUGE_BYTES &&
		all + 2 * transit_room_cost(largest) +
			c->transit.memory / CACHES_SHARE >
		    transit_room_left(&c->transit, state_size(c->state)));
}

bool
transit_has_room(struct catalogd *c, const struct call *call, size_t size)
{
	const struct transit_room *room = &c->transit;
	bool is_medium = size <= room->medium;
	struct offered offered =
	    edge_offers(call->edge, call, is_medium ? room->medium : SIZE_MAX);

	return (offered.own < room->share && offered.recent < room->share &&
		offered.all < room->reserve &&
		(is_medium || !is_taken_by_one(c)));
}

/* The backlog also keeps raftd from receiving the next reply whole. */
void
transit_turn(struct catalogd *c)
{
	struct edge *raftd = c->daemon->edges[DAEMON_raftd];

	edge_set_reserve(raftd, c->transit.reserve);
	edge_set_backlog(
	    raftd, is_taken_by_one(c) ? IPC_BACKLOG_HUGE_BYTES : 0);
}
