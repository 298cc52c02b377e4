/* What holds the bytes of the state; see census.h. */
#include <assert.h>
#include <stdlib.h>

#include "catalogd/core/sharing/sharing.h"
#include "census.h"

/* A longer part of a key may be a token or the ID of a session. */
#define KEY_PART_MAX 31
/* A sample of a key gives two prefixes, and three orders give services. */
#define FOUND_MAX   ((size_t)5 * CENSUS_SAMPLES)
#define HOLDERS_MAX 100

/* An order that is sampled, and in how many orders all its rows are. */
struct source {
	enum order order;
	size_t order_count;
};

static const struct source keys = { ORDER_KV, 1 };
static const struct source services = { ORDER_SERVICES_BY_NAME, 2 };
static const struct source checks = { ORDER_CHECKS_BY_NAME, 3 };
static const struct source records = { ORDER_SHARED, 1 };

struct census {
	const struct state *state; /* lent */
	struct arena *arena;	   /* lent */
	struct stored_row *found;  /* in the arena; FOUND_MAX of them */
	size_t count;
	/* The service of each sample that is the definition of a shared check.
	 */
	struct slice defined[CENSUS_SAMPLES];
	size_t defined_count;
};

struct slice
census_prefix_of(struct slice key)
{
	size_t first = slice_find(key, '/', 0), second;

	if ((first == SIZE_MAX ? key.size : first) > KEY_PART_MAX)
		return (SLICE(""));
	if (first == SIZE_MAX)
		return (key);
	second = slice_find(key, '/', first + 1);
	return (slice_head(
	    key, (second - first - 1 > KEY_PART_MAX ? first : second) + 1));
}

static void
range_add(const struct census *c, struct source from, struct slice prefix,
    struct stored_row *to)
{
	struct btree_sum sum = btree_sum(&c->state->orders[from.order], prefix);

	to->count += sum.count;
	to->bytes += sum.size + sum.count * state_overhead(from.order_count);
}

/* Returns a new holder without bytes, or NULL if it was found before. */
static struct stored_row *
holder_new(struct census *c, struct slice kind, struct slice name)
{
	bool (*is_same)(struct slice, struct slice) =
	    slice_equal(kind, CENSUS_KEY) ? slice_equal : slice_equal_fold;

	if (name.size == 0)
		return (NULL);
	for (size_t i = c->count; i > 0; i--)
		if (is_same(c->found[i - 1].name, name) &&
		    slice_equal(c->found[i - 1].kind, kind))
			return (NULL);
	assert(c->count < FOUND_MAX);
	c->found[c->count] = (struct stored_row){ .kind = kind,
		.name = arena_copy(c->arena, name) };
	return (&c->found[c->count++]);
}

/* A folder counts for the one above it too, since that may have a great many
 * small ones. The upper one is left out if it has nothing else. */
static void
key_note(struct census *c, const struct row *row)
{
	struct slice prefix = census_prefix_of(KV_OF(row)->key), upper;
	struct stored_row *holder = holder_new(c, CENSUS_KEY, prefix);
	size_t slash = slice_find(prefix, '/', 0);

	if (holder == NULL)
		return;
	if (slash == SIZE_MAX) {
		holder->count = 1;
		holder->bytes = row_size(row) + state_overhead(1);
		return;
	}
	range_add(c, keys, prefix, holder);
	upper = slice_head(prefix, slash + 1);
	if (btree_sum(&c->state->orders[ORDER_KV], upper).count >
		holder->count &&
	    (holder = holder_new(c, CENSUS_KEY, upper)) != NULL)
		range_add(c, keys, upper, holder);
}

/* Returns the bytes of an order, as its samples are spread over them. */
static uint64_t
source_size(const struct census *c, struct source from)
{
	const struct btree *tree = &c->state->orders[from.order];

	return (btree_size(tree) +
		btree_count(tree) * state_overhead(from.order_count));
}

static void
service_note(struct census *c, const struct row *row)
{
	struct slice name = row->table == TABLE_SERVICES
				? SERVICE_OF(row)->name
				: CHECK_OF(row)->service_name;
	struct stored_row *holder = holder_new(c, CENSUS_SERVICE, name);

	if (holder == NULL)
		return;
	range_add(c, services, KEY(c->arena, name), holder);
	range_add(c, checks, KEY(c->arena, name), holder);
}

static void
record_note(struct census *c, const struct row *row)
{
	const struct row *check;

	if (!slice_equal(SHARED_OF(row)->kind, SHARED_OF_CHECK))
		return;
	check = sharing_check_find(c->state, c->arena,
	    sharing_record_node(SHARED_OF(row)), SHARED_OF(row)->id);
	if (check == NULL)
		return;
	c->defined[c->defined_count++] = CHECK_OF(check)->service_name;
	service_note(c, check);
}

/* Returns the bytes of the definitions of a service's shared checks. No order
 * has them by service, so many of them are estimated from the samples. */
static uint64_t
definitions_size(const struct census *c, struct slice name)
{
	const struct state *s = c->state;
	struct slice prefix = sharing_name_prefix(c->arena, name);
	uint64_t size = 0, hits = 0;
	struct row *row;

	if (btree_sum(&s->orders[checks.order], prefix).count <=
	    CENSUS_DEFINITIONS_MAX) {
		STATE_EACH(s, checks.order, prefix, row)
			size += state_size_of(
			    sharing_find_row(s, c->arena, SHARED_OF_CHECK,
				CHECK_OF(row)->node, CHECK_OF(row)->id));
		return (size);
	}
	for (size_t i = 0; i < c->defined_count; i++)
		hits += slice_equal_fold(c->defined[i], name);
	return (source_size(c, records) * hits / CENSUS_SAMPLES);
}

static void
samples_take(struct census *c, struct source from,
    void (*note)(struct census *, const struct row *))
{
	const struct btree *tree = &c->state->orders[from.order];
	size_t extra = state_overhead(from.order_count);
	uint64_t total = source_size(c, from);

	for (size_t i = 0; i < CENSUS_SAMPLES && total > 0; i++)
		note(c, btree_at_byte(
			    tree, (size_t)(total * i / CENSUS_SAMPLES), extra));
}

static int
by_bytes(const void *a, const void *b)
{
	const struct stored_row *x = a, *y = b;

	if (x->bytes == y->bytes)
		return (slice_compare(x->name, y->name));
	return (x->bytes < y->bytes ? 1 : -1);
}

/* Fill in the tables that have rows. Returns their number. */
static size_t
tables_measure(const struct state *s, struct stored_row *rows)
{
	size_t used = 0;

	for (enum table table = 0; table < TABLE_COUNT; table++) {
		const char *name = state_tables[table].name;

		if (name != NULL && state_count(s, table) > 0)
			rows[used++] = (struct stored_row){
				.name = slice_of_text(name),
				.count = state_count(s, table),
				.bytes = state_size_of_table(s, table),
			};
	}
	qsort(rows, used, sizeof(*rows), by_bytes);
	return (used);
}

struct stored_report
census_take(const struct state *s, struct arena *arena)
{
	struct stored_row *rows =
	    arena_array(arena, TABLE_COUNT, sizeof(*rows));
	struct census c = { .state = s,
		.arena = arena,
		.found = arena_array(arena, FOUND_MAX, sizeof(*c.found)) };

	samples_take(&c, keys, key_note);
	samples_take(&c, services, service_note);
	samples_take(&c, checks, service_note);
	samples_take(&c, records, record_note);
	for (size_t i = 0; i < c.count; i++)
		if (slice_equal(c.found[i].kind, CENSUS_SERVICE))
			c.found[i].bytes +=
			    definitions_size(&c, c.found[i].name);
	qsort(c.found, c.count, sizeof(*c.found), by_bytes);
	return ((struct stored_report){ .bytes = state_size(s),
	    .tables = { rows, tables_measure(s, rows) },
	    .holders = {
		c.found, c.count < HOLDERS_MAX ? c.count : HOLDERS_MAX } });
}
