/* The things that a request for changes asks for; see selection.h. */
#include "catalogd/core/changelog/changelog.h"
#include "catalogd/read/filtered.h"
#include "common/model/change_types.h"
#include "selection.h"

/* --- Reading a request. --- */

static struct slice
name_folded(const struct selection *s, enum selector by, struct slice name)
{
	return (by == BY_SERVICE || by == BY_NODE ? arena_lower(s->arena, name)
						  : name);
}

static bool
name_covers(enum selector by, struct slice wanted, struct slice name)
{
	return (by == BY_PREFIX ? slice_starts_with(name, wanted)
				: slice_equal(name, wanted));
}

static struct slice_list
names_read(const struct selection *s, enum selector by, struct slice_list given)
{
	struct slice *all = arena_array(s->arena, given.count, sizeof(*all));
	size_t kept = 0;

	for (size_t i = 0; i < given.count; i++)
		all[i] = name_folded(s, by, given.items[i]);
	slices_sort(all, given.count);
	for (size_t i = 0; i < given.count; i++)
		if (kept == 0 || !name_covers(by, all[kept - 1], all[i]))
			all[kept++] = all[i];
	return ((struct slice_list){ all, kept });
}

static void
hidden_read(struct selection *s, struct strs_entry_list given)
{
	for (size_t i = 0; i < given.count; i++) {
		size_t kind = change_kind_named(given.items[i].key);

		if (kind < CHANGE_KIND_COUNT)
			s->hidden[kind] =
			    names_read(s, BY_PREFIX, given.items[i].value);
	}
}

static bool
has_empty_name(const struct selection *s, enum selector by)
{
	return (s->names[by].count > 0 && s->names[by].items[0].size == 0);
}

static void
kind_select(struct selection *s, size_t kind, bool may_be_whole)
{
	for (enum selector by = BY_SERVICE; by < SELECTOR_COUNT; by++)
		if (s->names[by].count > 0 &&
		    change_kinds[kind].orders[by] != ORDER_COUNT)
			s->selectors[kind] |= 1U << by;
	if (s->selectors[kind] == 0 && may_be_whole)
		s->selectors[kind] = 1U << BY_KIND;
}

static enum err
kind_refuse(struct slice name, struct buf *why)
{
	buf_put_text(why, "unknown kind ");
	buf_put_quoted(why, name);
	for (size_t i = 0; i < CHANGE_KIND_COUNT; i++)
		buf_printf(why, "%s %s", i == 0 ? "; the valid kinds are" : ",",
		    change_kinds[i].name);
	return (ERR_INVALID);
}

/* A filter is refused only if it fits none of the selected kinds. */
static enum err
filters_read(struct selection *s, struct slice text, struct buf *why)
{
	bool fits = false;

	for (size_t i = 0; i < CHANGE_KIND_COUNT; i++) {
		if (s->selectors[i] == 0)
			continue;
		buf_reset(why);
		if (filter_read(text, change_kinds[i].type, s->arena,
			&s->filters[i], why) == ERR_OK)
			fits = true;
		else
			s->selectors[i] = 0;
	}
	return (fits || why->size == 0 ? ERR_OK : ERR_INVALID);
}

static unsigned
tracks_of(const struct selection *s, bool with_output)
{
	unsigned tracks = 0;

	for (size_t i = 0; i < CHANGE_KIND_COUNT; i++)
		if (s->selectors[i] != 0)
			tracks |=
			    TRACK_BIT(changelog_track(change_kinds[i].table));
	if (with_output && s->selectors[change_kind_of(TABLE_CHECKS)] != 0)
		tracks |= TRACK_BIT(TRACK_OUTPUT);
	return (tracks);
}

enum err
selection_read(const struct changes_request *q, struct arena *arena,
    struct selection *s, struct buf *why)
{
	size_t count = q->services.count + q->nodes.count + q->prefixes.count +
		       q->keys.count + q->kinds.count;

	if (count > CHANGES_SELECTORS_MAX)
		return (FAIL(why, ERR_INVALID,
		    "the request selects %zu services, nodes, keys, prefixes "
		    "or kinds, but the limit is %d",
		    count, CHANGES_SELECTORS_MAX));
	*s = (struct selection){ .arena = arena };
	s->names[BY_KIND] =
	    names_read(s, BY_KIND, (struct slice_list){ &SLICE(""), 1 });
	s->names[BY_SERVICE] = names_read(s, BY_SERVICE, q->services);
	s->names[BY_NODE] = names_read(s, BY_NODE, q->nodes);
	s->names[BY_PREFIX] = names_read(s, BY_PREFIX, q->prefixes);
	s->names[BY_KEY] = names_read(s, BY_KEY, q->keys);
	hidden_read(s, q->hidden);
	if (has_empty_name(s, BY_SERVICE) || has_empty_name(s, BY_NODE) ||
	    has_empty_name(s, BY_KEY))
		return (FAIL(why, ERR_INVALID,
		    "the name of a service, node or key is empty"));
	for (size_t i = 0; i < q->kinds.count; i++) {
		size_t kind = change_kind_named(q->kinds.items[i]);

		if (kind == CHANGE_KIND_COUNT)
			return (kind_refuse(q->kinds.items[i], why));
		kind_select(s, kind, true);
	}
	for (size_t i = 0; q->kinds.count == 0 && i < CHANGE_KIND_COUNT; i++)
		kind_select(s, i, count == 0);
	if (filters_read(s, q->options.filter, why) != ERR_OK)
		return (ERR_INVALID);
	s->filter_cost = filtered_cost(q->options.filter);
	s->tracks = tracks_of(s, q->output);
	return (ERR_OK);
}

/* --- Looking things up. --- */

bool
selection_uses(const struct selection *s, size_t kind, enum selector by)
{
	return ((s->selectors[kind] & 1U << by) != 0);
}

/* Only the last selected name that is not after `name` can cover it. */
static bool
names_cover(struct slice_list names, enum selector by, struct slice name)
{
	const struct slice *all = names.items;
	size_t low = 0, high = names.count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (slice_compare(all[middle], name) <= 0)
			low = middle + 1;
		else
			high = middle;
	}
	return (low > 0 && name_covers(by, all[low - 1], name));
}

/* Returns the name by which the thing's endpoint finds it. */
static struct slice
name_in_path(size_t kind, const struct names *of)
{
	if (change_kinds[kind].table == TABLE_NODES)
		return (of->node);
	if (change_kinds[kind].table == TABLE_KV)
		return (of->key);
	return (of->id.size > 0 ? of->id : of->service);
}

enum selector
selection_find(const struct selection *s, size_t kind, const struct names *of)
{
	const struct slice names[SELECTOR_COUNT] = {
		[BY_KIND] = SLICE(""),
		[BY_SERVICE] = of->service,
		[BY_NODE] = of->node,
		[BY_PREFIX] = of->key,
		[BY_KEY] = of->key,
	};

	if (names_cover(s->hidden[kind], BY_PREFIX, name_in_path(kind, of)))
		return (SELECTOR_COUNT);
	for (enum selector by = 0; by < SELECTOR_COUNT; by++)
		if (selection_uses(s, kind, by) &&
		    names_cover(
			s->names[by], by, name_folded(s, by, names[by])))
			return (by);
	return (SELECTOR_COUNT);
}

/* --- Waiting. The things are those that ../apply.c fires. --- */

static struct thing
thing_for(enum table table, enum selector by, struct slice name)
{
	if (by == BY_KEY)
		return (thing_of(GEN_KV_KEY, name));
	if (table == TABLE_KV)
		return (thing_of_prefix(name));
	if (by == BY_KIND)
		return (thing_of(WATCH_TABLE + table, name));
	if (table == TABLE_SESSIONS)
		return (thing_of(WATCH_NODE_SESSIONS, name));
	if (by == BY_NODE)
		return (thing_of(GEN_NODE, name));
	return (thing_of(
	    table == TABLE_CHECKS ? WATCH_SERVICE_CHECKS : GEN_SERVICE, name));
}

static void
things_add(const struct selection *s, enum table table, enum selector by,
    struct buf *things)
{
	for (size_t i = 0; i < s->names[by].count; i++) {
		struct thing thing =
		    thing_for(table, by, s->names[by].items[i]);

		buf_put(things, &thing, sizeof(thing));
	}
}

void
selection_things(const struct selection *s, struct buf *things)
{
	for (size_t i = 0; i < CHANGE_KIND_COUNT; i++)
		for (enum selector by = 0; by < SELECTOR_COUNT; by++)
			if (selection_uses(s, i, by))
				things_add(
				    s, change_kinds[i].table, by, things);
}
