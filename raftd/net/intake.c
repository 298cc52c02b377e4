/* Holds back long replies of other agents; see intake.h. */
#include <stdlib.h>

#include "common/base/xmalloc.h"
#include "common/ipc/ipc_large.h"
#include "net.h"

/* A window holds the bytes that arrive in this time and these round trips. */
#define WINDOW_TIME	   MILLISECONDS(250)
#define WINDOW_ROUND_TRIPS 4

struct intake *
intake_new(struct net *net, struct mux_link *mux, struct mux_stream *stream,
    struct instant begun)
{
	struct intake *one = xcalloc(1, sizeof(*one));

	one->mux = mux;
	one->stream = stream;
	one->begun = begun;
	one->round_trip = progress_round_trip(mux->link);
	TAILQ_INSERT_TAIL(&net->intakes.list, one, entry);
	return (one);
}

void
intake_free(struct net *net, struct intake *one)
{
	if (one == NULL)
		return;
	if (net->intakes.leader == one)
		net->intakes.leader = NULL;
	TAILQ_REMOVE(&net->intakes.list, one, entry);
	free(one);
}

/* Returns the bytes that have come, and those that may come without asking. */
static size_t
weight(const struct intake *one)
{
	return (one == NULL ? 0 : one->size + one->stream->in_credit);
}

/* Returns the first reply that does not come over the leader's connection. */
static struct intake *
rival_find(const struct intakes *all)
{
	struct intake *one;

	TAILQ_FOREACH(one, &all->list, entry)
		if (one->mux != all->leader->mux)
			break;
	return (one);
}

/* `bytes` is the weight of all replies. */
static void
leader_choose(struct net *net, const struct edge *catalogd, size_t bytes)
{
	struct intakes *all = &net->intakes;
	struct instant now = instant_now();
	struct intake *next = NULL;

	if (edge_offered_bytes(catalogd) >= net->transit.share ||
	    edge_lent_bytes(catalogd) > 0)
		return;
	if (all->leader == NULL)
		next = TAILQ_FIRST(&all->list);
	else if (bytes < net->transit.reserve &&
		 instant_since(now, all->led_since).ns >
		     MILLISECONDS(IPC_SLOW_MS).ns)
		next = rival_find(all);
	if (next == NULL)
		return;
	if (all->leader != NULL) {
		TAILQ_REMOVE(&all->list, all->leader, entry);
		TAILQ_INSERT_TAIL(&all->list, all->leader, entry);
	}
	all->leader = next;
	all->led_since = now;
}

static uint64_t
window_wanted(const struct intake *one)
{
	int64_t ms = MILLISECONDS(1).ns;
	int64_t taken_ms = instant_since(instant_now(), one->begun).ns / ms + 1;
	int64_t window_ms =
	    (WINDOW_TIME.ns + WINDOW_ROUND_TRIPS * one->round_trip.ns) / ms;

	return (one->size * (uint64_t)window_ms / (uint64_t)taken_ms);
}

/* Returns by how much the weight has grown. */
static size_t
credit_give(struct intake *one)
{
	size_t before = weight(one);

	one->is_owed = false;
	mux_want_window(one->stream, window_wanted(one));
	mux_take(&one->mux->mux, one->stream, 0);
	/* The next call or reply closes a connection that is too full. */
	(void)mux_link_push(one->mux);
	return (weight(one) - before);
}

void
intakes_turn(struct net *net)
{
	struct edge *catalogd = net->daemon->edges[DAEMON_catalogd];
	const struct transit_room *room = &net->transit;
	struct intakes *all = &net->intakes;
	size_t bytes = 0, offered, medium;
	struct intake *one;

	if (TAILQ_EMPTY(&all->list))
		return;
	edge_set_reserve(catalogd, room->reserve);
	offered = edge_offers(catalogd, NULL, SIZE_MAX).all;
	medium = edge_offers(catalogd, NULL, room->medium).all;
	TAILQ_FOREACH(one, &all->list, entry)
		bytes += weight(one);
	leader_choose(net, catalogd, bytes);
	TAILQ_FOREACH(one, &all->list, entry) {
		size_t others = bytes - weight(all->leader) + medium;

		if (one->is_owed &&
		    (one == all->leader || bytes + offered < room->share ||
			(one->size <= room->medium &&
			    others < room->reserve / 2)))
			bytes += credit_give(one);
	}
}
