/*
 * Finds the rows that concern a name; see reads.h.
 *
 * Tests  tests/httpd/reads_test.c
 */
#include <assert.h>
#include <string.h>

#include "reads_state.h"

/* The entries of one identity. */
struct found {
	struct idmap_node node;
	size_t last; /* the position of the one that was added last */
};

struct search {
	enum read_kind kind;
	struct slice name;
	struct instant now;
	struct arena *arena; /* lent */
	struct idmap found;
	struct buf entries; /* struct read_entry */
};

static bool
concerns(const struct search *s, const struct read_row *row)
{
	struct slice name = slice(row->texts, row->name_size);

	if (s->kind == READ_SERVICE || row->kind == READ_SERVICE)
		return (s->kind == row->kind &&
			(name.size == 0 ||
			    slice_equal_fold(name,
				slice_at_most(s->name, READS_NAME_BYTES_MAX))));
	if (row->kind == READ_FOLDER && slice_starts_with(s->name, name))
		return (true);
	return (s->kind == READ_FOLDER ? slice_starts_with(name, s->name)
				       : slice_equal(name, s->name));
}

static bool
results_agree(const struct read_result *a, const struct read_result *b)
{
	return (a->index == b->index && a->is_absent == b->is_absent &&
		a->is_filtered == b->is_filtered && a->is_sent == b->is_sent &&
		a->is_refused == b->is_refused);
}

static bool
is_alike(const struct read_entry *a, const struct read_entry *b)
{
	return (a->state == b->state && a->is_held == b->is_held &&
		results_agree(&a->result, &b->result) &&
		results_agree(&a->receipt, &b->receipt));
}

/* Add a row to the last entry of its identity, or as a new one. Rows come by
 * their age, so those with the same index mostly follow each other. */
static void
row_add(struct search *s, const struct read_row *row, enum read_state state)
{
	struct read_entry *all = (void *)s->entries.data;
	struct found *found = idmap_get(&s->found, row->identity);
	const struct read_entry entry = { .source = read_row_source(row),
		.result = row->result,
		.receipt = row->receipt,
		.state = state,
		.is_held = state == READ_AWAY && row->visitor != NULL,
		.count = 1,
		.age = instant_since(s->now, row->at),
		.stay = instant_since(
		    s->now, state == READ_FINISHED ? row->at : row->arrived) };

	assert(found == NULL || all != NULL);
	if (found == NULL) {
		found = arena_alloc(s->arena, sizeof(*found));
		found->node.id = row->identity;
		idmap_put(&s->found, &found->node);
	} else if (state == READ_FINISHED)
		return;
	else if (is_alike(&all[found->last], &entry)) {
		all[found->last].count++;
		if (entry.age.ns < all[found->last].age.ns)
			all[found->last].age = entry.age;
		if (entry.stay.ns < all[found->last].stay.ns)
			all[found->last].stay = entry.stay;
		return;
	}
	found->last = s->entries.size / sizeof(entry);
	buf_put(&s->entries, &entry, sizeof(entry));
}

static void
rows_add(struct search *s, const struct read_rows *rows, enum read_state state)
{
	const struct read_row *row;

	TAILQ_FOREACH_REVERSE(row, rows, read_rows, link)
	if ((state == READ_FINISHED || row->is_watcher) && concerns(s, row))
		row_add(s, row, state);
}

struct read_list
reads_list(struct reads *t, enum read_kind kind, struct slice name,
    struct instant now, struct arena *arena)
{
	struct search s = {
		.kind = kind, .name = name, .now = now, .arena = arena
	};
	struct read_list list = { .dropped =
				      t->away.dropped + t->finished.dropped,
		.lacks_watchers = read_pool_lacks(&t->away, kind, name, now) };

	read_pool_expire(&t->away, now);
	read_pool_expire(&t->finished, now);
	rows_add(&s, &t->away.rows, READ_AWAY);
	rows_add(&s, &t->waiting, READ_WAITING);
	rows_add(&s, &t->finished.rows, READ_FINISHED);
	list.count = s.entries.size / sizeof(*list.entries);
	list.entries = arena_array(arena, list.count, sizeof(*list.entries));
	if (list.count > 0)
		memcpy(list.entries, s.entries.data, s.entries.size);
	buf_deinit(&s.entries);
	idmap_deinit(&s.found);
	return (list);
}
