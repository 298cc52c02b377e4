/* Limits and floors in the state machine, in snapshots and in digests. */
#include "catalogd/core/catalog/safeguard.h"
#include "fixture.h"
#include "twin.h"

static struct world w;

static uint64_t
change(const char *op, struct safeguard g)
{
	return (apply(&w, FSM_SAFEGUARD | FSM_IGNORE_UNKNOWN,
	    &safeguard_entry_type, &(struct safeguard_entry){ T(op), g }));
}

static struct safeguard
limit_until(int64_t seconds)
{
	return ((struct safeguard){ .kind = SAFEGUARD_NODE,
	    .name = T("web"),
	    .read_rate = SAFEGUARD_NO_RATE,
	    .write_rate = 0.5,
	    .expires = wire_time_of((struct wall){ .seconds = seconds }) });
}

static struct safeguard
floor_of(const char *service, uint64_t percent)
{
	return ((struct safeguard){ .kind = SAFEGUARD_SERVICE,
	    .name = T(service),
	    .percent = percent });
}

static void
an_expiry_spares_a_renewed_limit(void)
{
	const struct safeguard *g;

	world_init(&w);
	change("set", limit_until(100));
	change("set", limit_until(200));
	change("expire", limit_until(100));
	g = safeguard_find(&w.s, &w.arena, SAFEGUARD_NODE, T("WEB"));
	CHECK(g != NULL &&
	      !safeguard_is_expired(g, (struct wall){ .seconds = 199 }) &&
	      safeguard_is_expired(g, (struct wall){ .seconds = 200 }));
	CHECK(safeguards_have_limits(&w.s));
	CHECK_EQ(safeguard_floor(&w.s, &w.arena, T("web")), 0);
	change("expire", limit_until(200));
	CHECK(!safeguards_have_limits(&w.s));
	change("other", limit_until(200));
	CHECK(refused(&w, "Invalid safeguard operation 'other'"));
	world_deinit(&w);
}

static void
a_floor_raises_the_index_of_its_service(void)
{
	uint64_t index;

	world_init(&w);
	node_put(&w, "n", "10.0.0.1");
	service_put(&w, "n", "a", "web", 80);
	index = change("set", floor_of("Web", 50));
	CHECK_EQ(safeguard_floor(&w.s, &w.arena, T("wEB")), 50);
	CHECK(!safeguards_have_limits(&w.s));
	change("set", floor_of("we", 10));
	CHECK_EQ(index_of_service(&w.s, T("web"), true, true), index);
	CHECK_EQ(index_of(&w.s, T("service.we")), 0);
	index = change("delete", floor_of("web", 0));
	CHECK_EQ(safeguard_floor(&w.s, &w.arena, T("web")), 0);
	CHECK_EQ(index_of_service(&w.s, T("web"), true, true), index);
	world_deinit(&w);
}

static void
snapshots_and_digests_have_both(void)
{
	struct state empty, twin;

	world_init(&w);
	state_init(&empty);
	change("set", floor_of("web", 50));
	change("set", limit_until(100));
	twin_restore(&twin, &w.s);
	CHECK(digests_are_equal(&w.s, &twin));
	CHECK_EQ(state_count(&twin, TABLE_SAFEGUARDS), 2);
	change("set", floor_of("web", 51));
	CHECK(!digests_are_equal(&w.s, &twin));
	change("delete", floor_of("web", 0));
	change("delete", limit_until(0));
	CHECK(digests_are_equal(&w.s, &empty));
	state_deinit(&twin);
	state_deinit(&empty);
	world_deinit(&w);
}

int
main(void)
{
	RUN(an_expiry_spares_a_renewed_limit);
	RUN(a_floor_raises_the_index_of_its_service);
	RUN(snapshots_and_digests_have_both);
	return (tap_done());
}
