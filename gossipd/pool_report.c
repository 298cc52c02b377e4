/* Makes structs of members and metrics for replies; see pool_report.h. */
#include <inttypes.h>

#include "address.h"
#include "common/model/local_types.h"
#include "common/model/serf_types.h"
#include "tags.h"
#include "pool_report.h"

void
pool_report_member(
    const struct gossip_member *m, struct arena *arena, struct serf_member *out)
{
	char ip[IP_TEXT_MAX];

	*out = (struct serf_member){
		.name = m->name,
		.addr = arena_copy(
		    arena, slice_of_text(endpoint_print_ip(&m->address, ip))),
		.port = m->address.port,
		.tags = tags_of_meta(m->meta, arena),
		.status = (int64_t)m->status,
		.protocol_min = m->versions.of[0],
		.protocol_max = m->versions.of[1],
		.protocol_cur = m->versions.of[2],
		.delegate_min = m->versions.of[3],
		.delegate_max = m->versions.of[4],
		.delegate_cur = m->versions.of[5],
	};
}

void
pool_report_members(
    const struct pool *pool, struct arena *arena, struct serf_members *out)
{
	struct gossip_member *members;

	gossip_members(pool->core, arena, &members, &out->members.count);
	out->members.items =
	    arena_array(arena, out->members.count, sizeof(*out->members.items));
	for (size_t i = 0; i < out->members.count; i++)
		pool_report_member(&members[i], arena, &out->members.items[i]);
}

struct statistic {
	const char *name;
	uint64_t value;
};

/* The result has room for one more pair. */
static struct pair *
statistics_print(
    const struct statistic *statistics, size_t count, struct arena *arena)
{
	struct pair *items = arena_array(arena, count + 1, sizeof(*items));

	for (size_t i = 0; i < count; i++)
		items[i] = (struct pair){ slice_of_text(statistics[i].name),
			arena_printf(arena, "%" PRIu64, statistics[i].value) };
	return (items);
}

void
pool_report_traffic(
    const struct pool *pool, struct arena *arena, struct stats_section *out)
{
	const struct net_counters *n = net_counters(pool->net);
	struct gossip_stats s;

	gossip_stats(pool->core, &s);
	const struct statistic statistics[] = {
		{ "bytes_in", n->bytes_in },
		{ "bytes_out", n->bytes_out },
		{ "dropped", s.dropped },
		{ "malformed", n->malformed },
		{ "packets_in", n->packets_in },
		{ "packets_out", n->packets_out },
		{ "refused", n->refused },
		{ "streams_over_limit", n->overload },
	};
	size_t count = COUNT_OF(statistics);

	out->name = pool->is_wan ? SLICE("gossip_wan") : SLICE("gossip_lan");
	out->values =
	    (struct pair_list){ statistics_print(statistics, count, arena),
		    count };
}

void
pool_report_stats(
    const struct pool *pool, struct arena *arena, struct stats_section *out)
{
	struct gossip_stats s;
	struct pair *items;

	gossip_stats(pool->core, &s);
	const struct statistic statistics[] = {
		{ "coordinate_resets", s.coord_resets },
		{ "event_queue", s.event_queue },
		{ "event_time", s.event_clock },
		{ "failed", s.failed },
		{ "health_score", s.health_score },
		{ "intent_queue", s.intent_queue },
		{ "left", s.left },
		{ "member_time", s.clock },
		{ "members", s.members },
		{ "query_queue", s.query_queue },
		{ "query_time", s.query_clock },
	};
	size_t count = COUNT_OF(statistics);

	items = statistics_print(statistics, count, arena);
	items[count] = (struct pair){ SLICE("encrypted"),
		pool_is_encrypted(pool) ? SLICE("true") : SLICE("false") };
	out->name = pool->is_wan ? SLICE("serf_wan") : SLICE("serf_lan");
	out->values = (struct pair_list){ items, count + 1 };
}

void
pool_report_coordinate(
    const struct coord *c, struct arena *arena, struct vivaldi_coord *out)
{
	out->vec.count = COORD_DIMENSIONS;
	out->vec.items =
	    arena_array(arena, COORD_DIMENSIONS, sizeof(*out->vec.items));
	for (size_t i = 0; i < COORD_DIMENSIONS; i++)
		out->vec.items[i] = c->vec[i];
	out->error = c->error;
	out->adjustment = c->adjustment;
	out->height = c->height;
}

void
pool_report_coordinates(
    const struct pool *pool, struct arena *arena, struct coordinates *out)
{
	struct gossip_member *members;
	size_t count;

	if (pool->is_wan) {
		gossip_members(pool->core, arena, &members, &count);
	} else {
		members = arena_alloc(arena, sizeof(*members));
		count = gossip_member_find(
		    pool->core, slice_of_text(pool->name), members);
	}
	out->value.items = arena_array(arena, count, sizeof(*out->value.items));
	for (size_t i = 0; i < count; i++) {
		struct coordinate *row = &out->value.items[out->value.count];
		struct coord coord;

		if (members[i].is_self)
			gossip_coord(pool->core, &coord);
		else if (!gossip_coord_of(pool->core, members[i].name, &coord))
			continue;
		row->node = members[i].name;
		row->coord = arena_alloc(arena, sizeof(*row->coord));
		pool_report_coordinate(&coord, arena, row->coord);
		out->value.count++;
	}
}
