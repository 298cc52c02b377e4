/*
 * Compares the reads that use derived orders with walks over whole tables,
 * after each of many random entries. Some entries are refused and undone, and
 * the state goes through snapshots and copies.
 */
#include "catalogd/core/derived.h"
#include "fixture.h"
#include "twin.h"

#define ENTRIES	     1500
#define COUNT(array) (sizeof(array) / sizeof(*(array)))
#define PICK(array)  T((array)[roll(COUNT(array))])

static const char *const nodes[] = { "a", "A", "ab", "b", "c" };
static const char *const ids[] = { "x", "X", "y", "z" };
static const char *const names[] = { "web", "Web", "WEB", "web2", "db", "\1" };
static const char *const tags[] = { "", "v1", "V1", "v10", "blue" };
static const char *const statuses[] = { "passing", "warning", "critical",
	"Critical", "unknown", "any" };

static uint64_t seed = 1;

static size_t
roll(size_t sides)
{
	seed = seed * 6364136223846793005U + 1442695040888963407U;
	return ((size_t)(seed >> 33) % sides);
}

/* --- Entries. --- */

static void
register_any(struct world *w)
{
	struct slice some[] = { PICK(tags), PICK(tags), PICK(tags) };
	struct pair rack = { SLICE("rack"), PICK(ids) };
	struct node_service service = { .id = PICK(ids),
		.service = PICK(names),
		.tags = { some, roll(4) },
		.port = (int64_t)roll(2) };
	struct register_request r = { .node = PICK(nodes),
		.address = T("10.0.0.1"),
		.node_meta = { &rack, 1 },
		.service = roll(4) > 0 ? &service : NULL };
	/* A check of a missing instance undoes the whole entry. */
	struct health_check check = { .node = r.node,
		.check_id = PICK(ids),
		.service_id = roll(3) > 0 ? SLICE("") : PICK(ids),
		.status = PICK(statuses) };

	r.check = roll(2) > 0 ? &check : NULL;
	apply(w, FSM_REGISTER, &register_request_type, &r);
}

static void
change_any(struct world *w)
{
	const char *node = nodes[roll(COUNT(nodes))],
		   *id = ids[roll(COUNT(ids))];
	size_t kind = roll(20);

	if (kind == 0)
		deregister(w, node, "", "");
	else if (kind < 5)
		deregister(w, node, id, "");
	else if (kind < 7)
		deregister(w, node, "", id);
	else
		register_any(w);
}

/* --- Comparisons. --- */

static void *
read_in(struct world *w, const struct state *s, view_fn *fn,
    const struct type *reply, const void *request)
{
	struct view v = { .state = s,
		.arena = &w->arena,
		.reply = arena_alloc(&w->arena, reply->size) };

	fn(&v, request);
	return (v.reply);
}

static void
status_compare(struct world *w, const struct state *s, struct slice status)
{
	struct checks_in_state_request q = { .state = status };
	const struct indexed_health_checks *got = read_in(
	    w, s, view_checks_in_state, &indexed_health_checks_type, &q);
	size_t count = 0;
	struct row *row;

	STATE_EACH(s, ORDER_CHECKS, SLICE(""), row) {
		if (!slice_is(status, "any") &&
		    !slice_equal(CHECK_OF(row)->status, status))
			continue;
		/* The very row lends the text, and no earlier version of it. */
		CHECK(count < got->health_checks.count &&
		      got->health_checks.items[count].check_id.data ==
			  CHECK_OF(row)->id.data);
		count++;
	}
	CHECK_EQ(got->health_checks.count, count);
}

/* Returns whether the name has instances on nodes with this metadata. */
static bool
tags_walk(struct world *w, const struct state *s, struct slice name,
    const struct pair_list *meta, struct slice_list *found)
{
	bool is_there = false;
	struct row *row;

	found->items =
	    arena_array(&w->arena, 3 * COUNT(nodes) * COUNT(ids), sizeof(name));
	STATE_EACH(s, ORDER_SERVICES, SLICE(""), row) {
		const struct service_row *service = SERVICE_OF(row);
		const struct row *node = node_find(s, &w->arena, service->node);

		if (!slice_equal(service->name, name) ||
		    !meta_matches(&NODE_OF(node)->meta, meta))
			continue;
		is_there = true;
		for (size_t i = 0; i < service->tags.count; i++)
			found->items[found->count++] = service->tags.items[i];
	}
	slices_sort_unique(found->items, &found->count);
	return (is_there);
}

static void
names_compare(struct world *w, const struct state *s, struct pair_list meta)
{
	struct dc_specific_request q = { .node_meta_filters = meta };
	const struct indexed_services *got =
	    read_in(w, s, view_services, &indexed_services_type, &q);
	size_t count = 0, matched = 0, tag_count = 0;

	for (size_t i = 0; i < COUNT(names); i++) {
		struct slice_list wanted = { 0 };

		count += tags_walk(w, s, T(names[i]), &meta, &wanted);
		tag_count += wanted.count;
		for (size_t j = 0; j < got->services.count; j++)
			matched +=
			    slice_is(got->services.items[j].key, names[i]) &&
			    texts_same(&got->services.items[j].value, &wanted);
	}
	CHECK_EQ(got->services.count, count);
	CHECK_EQ(matched, count);
	if (meta.count == 0) /* nothing is left of names that are gone */
		CHECK_EQ(
		    btree_count(&s->orders[ORDER_SERVICE_TAGS]), tag_count);
}

static void
all_compare(struct world *w, const struct state *s)
{
	struct pair rack = { SLICE("rack"), PICK(ids) };

	for (size_t i = 0; i < COUNT(statuses); i++)
		status_compare(w, s, T(statuses[i]));
	names_compare(w, s, (struct pair_list){ NULL, 0 });
	names_compare(w, s, (struct pair_list){ &rack, 1 });
	arena_reset(&w->arena);
}

static void
test_derived_orders_agree_with_the_tables(void)
{
	size_t refusals = 0;
	struct state copy;
	struct world w;

	world_init(&w);
	state_init_copy(&copy, &w.s);
	for (size_t i = 1; i <= ENTRIES && tap_is_ok; i++) {
		change_any(&w);
		refusals += w.result.is_refused;
		if (i % 100 == 0)
			twin_restore(&w.s, &w.s);
		all_compare(&w, &w.s);
		if (i % 7 > 0)
			continue;
		all_compare(&w, &copy);
		state_deinit(&copy);
		state_init_copy(&copy, &w.s);
	}
	CHECK(refusals > 10);
	state_deinit(&copy);
	world_deinit(&w);
}

/* The numbers are those of releases that have no derived orders. */
static void
test_the_quota_does_not_count_them(void)
{
	struct world w;

	world_init(&w);
	service_put(&w, "a", "web1", "web", 80);
	check_put(&w, "a", "alive", "web1", "critical");
	CHECK_EQ(state_size(&w.s), 1736);
	world_deinit(&w);
}

int
main(void)
{
	RUN(test_derived_orders_agree_with_the_tables);
	RUN(test_the_quota_does_not_count_them);
	return (tap_done());
}
