/* The tables, prefixes and services that hold the bytes of the state. */
#include "catalogd/core/fsm/census.h"
#include "catalogd/core/sharing/sharing.h"
#include "fixture.h"

static void
keys_put(struct world *w, const char *prefix, const char *suffix, int count)
{
	char key[128];

	for (int i = 0; i < count; i++) {
		snprintf(key, sizeof(key), "%s%d%s", prefix, i, suffix);
		kv_do(w, "set", key, "value", "");
	}
}

/* Returns whether a holder has this name, and exactly the keys below it. */
static bool
is_prefix(
    const struct world *w, const struct stored_row *holder, const char *name)
{
	size_t count = 0, bytes = 0;
	struct row *row;

	STATE_EACH(&w->s, ORDER_KV, T(name), row) {
		count++;
		bytes += state_size_of(row);
	}
	return (slice_is(holder->name, name) && slice_is(holder->kind, "key") &&
		holder->count == count && holder->bytes == bytes);
}

static void
test_prefixes_are_measured_exactly(void)
{
	struct stored_report r;
	struct world w;

	world_init(&w);
	keys_put(&w, "jobs/", "/x", 9000);
	keys_put(&w, "jobs/done/", "", 5000);
	keys_put(&w, "jobs2/only/", "", 3000);
	keys_put(&w, "app/", "", 400);
	keys_put(&w, "flat", "", 2000);
	r = census_take(&w.s, &w.arena);
	CHECK_EQ(r.bytes, state_size(&w.s));
	CHECK(is_prefix(&w, &r.holders.items[0], "jobs/"));
	CHECK(is_prefix(&w, &r.holders.items[1], "jobs/done/"));
	CHECK(is_prefix(&w, &r.holders.items[2], "jobs2/only/"));
	CHECK(is_prefix(&w, &r.holders.items[3], "app/"));
	for (size_t i = 4; i < r.holders.count; i++)
		CHECK_EQ(r.holders.items[i].count, 1);
	world_deinit(&w);
}

static void
test_a_service_has_its_checks(void)
{
	size_t bytes = 0;
	struct stored_report r;
	struct world w;
	struct row *row;

	world_init(&w);
	CHECK_EQ(census_take(&w.s, &w.arena).holders.count, 0);
	service_put(&w, "n", "a", "web", 80);
	service_put(&w, "n", "b", "WEB", 80);
	service_put(&w, "n", "c", "web2", 80);
	check_put(&w, "n", "of-web", "a", "passing");
	check_put(&w, "n", "of-node", "", "passing");
	r = census_take(&w.s, &w.arena);
	CHECK_EQ(r.holders.count, 2);
	CHECK(slice_is(r.holders.items[0].name, "web"));
	CHECK_EQ(r.holders.items[0].count, 3);
	CHECK_EQ(r.tables.count, 3);
	for (size_t i = 0; i < r.tables.count; i++)
		bytes += r.tables.items[i].bytes;
	STATE_EACH(&w.s, ORDER_INDEXES, SLICE(""), row)
		bytes += state_size_of(row);
	CHECK_EQ(bytes, r.bytes);
	world_deinit(&w);
}

/* Register shared instances whose checks have definitions of about `size`. */
static void
shared_put(struct world *w, const char *name, int count, size_t size)
{
	char *body = memset(arena_alloc(&w->arena, size), 'x', size);
	struct check_type type = { .body = slice(body, size) };

	for (int i = 0; i < count; i++) {
		struct slice id = arena_printf(&w->arena, "%s-%d", name, i);
		struct node_service service = { .id = id, .service = T(name) };
		struct shared_check check = { .type = &type,
			.check = { .check_id = id, .status = T("passing") } };

		apply(w, FSM_SHARED | FSM_IGNORE_UNKNOWN, &shared_entry_type,
		    &(struct shared_entry){ .op = T("register"),
			.service = &service,
			.checks = { &check, 1 } });
		CHECK(answered_true(w));
	}
}

static void
test_a_service_has_the_definitions_of_its_shared_checks(void)
{
	const uint64_t many = 200 * 20000;
	struct stored_report r;
	struct world w;

	world_init(&w);
	apply(&w, FSM_SHARED | FSM_IGNORE_UNKNOWN, &shared_entry_type,
	    &(struct shared_entry){ .op = T("begin") });
	shared_put(&w, "many", 200, 20000);
	shared_put(&w, "one", 1, 900000);
	shared_put(&w, "small", 300, 1);
	r = census_take(&w.s, &w.arena);
	CHECK(slice_is(r.holders.items[0].name, "many"));
	CHECK_EQ(r.holders.items[0].count, 400);
	CHECK(r.holders.items[0].bytes > many);
	CHECK(r.holders.items[0].bytes < many + many / 10);
	CHECK(slice_is(r.holders.items[1].name, "one"));
	CHECK(r.holders.items[1].bytes > 900000);
	CHECK(r.holders.items[1].bytes < 903000);
	CHECK(slice_is(r.holders.items[2].name, "small"));
	world_deinit(&w);
}

static void
test_a_long_part_of_a_key_is_not_named(void)
{
	struct stored_report r;
	struct world w;

	world_init(&w);
	keys_put(&w, "11111111-2222-3333-4444-555555555555/", "", 10);
	keys_put(&w, "locks/11111111-2222-3333-4444-555555555555/", "", 10);
	r = census_take(&w.s, &w.arena);
	CHECK_EQ(r.holders.count, 1);
	CHECK(is_prefix(&w, r.holders.items, "locks/"));
	world_deinit(&w);
}

int
main(void)
{
	RUN(test_prefixes_are_measured_exactly);
	RUN(test_a_service_has_its_checks);
	RUN(test_a_service_has_the_definitions_of_its_shared_checks);
	RUN(test_a_long_part_of_a_key_is_not_named);
	return (tap_done());
}
