/* Blocked endpoints and streams of changes; see changes_block.h. */
#include "changes_block.h"

#define PATHS_MAX  2
#define KIND_COUNT COUNT_OF(kinds)

/* A path that ends in a slash is followed by the name of a thing. */
/* clang-format off */
static const struct {
	const char *name;
	const char *paths[PATHS_MAX];
} kinds[] = {
	{ "check",     { "/v1/health/checks/" } },
	{ "config",    { "/v1/config/" } },
	{ "event",     { "/v1/event/list" } },
	{ "intention", { "/v1/connect/intentions/" } },
	{ "kv",        { "/v1/kv/" } },
	{ "node",      { "/v1/catalog/node/", "/v1/catalog/nodes" } },
	{ "query",     { "/v1/query/" } },
	{ "service",   { "/v1/catalog/service/", "/v1/health/service/" } },
	{ "session",   { "/v1/session/info/", "/v1/session/list" } },
};
/* clang-format on */

/* Append the prefixes of the names that are blocked below a path. */
static void
prefixes_add(
    struct slice_list *out, struct slice path, struct slice_list blocked)
{
	for (size_t i = 0; i < blocked.count; i++) {
		struct slice one = blocked.items[i];

		if (slice_starts_with(path, one))
			out->items[out->count++] = SLICE("");
		else if (slice_ends_with(path, SLICE("/")) &&
			 slice_starts_with(one, path))
			out->items[out->count++] = slice_tail(one, path.size);
	}
}

static bool
is_hidden(const struct strs_entry *kind, struct slice name)
{
	for (size_t i = 0; i < kind->value.count; i++)
		if (slice_starts_with(name, kind->value.items[i]))
			return (true);
	return (false);
}

static bool
names_pass(const struct strs_entry *kind, struct slice_list names,
    struct slice *refused)
{
	for (size_t i = 0; i < names.count; i++) {
		*refused = names.items[i];
		if (is_hidden(kind, *refused))
			return (false);
	}
	return (true);
}

static bool
selectors_pass(const struct changes_request *q, const struct strs_entry *kind,
    struct slice *refused)
{
	*refused = kind->key;
	for (size_t i = 0; i < q->kinds.count; i++)
		if (slice_equal(q->kinds.items[i], kind->key) &&
		    is_hidden(kind, SLICE("")))
			return (false);
	if (slice_is(kind->key, "kv"))
		return (names_pass(kind, q->keys, refused) &&
			names_pass(kind, q->prefixes, refused));
	if (slice_is(kind->key, "service"))
		return (names_pass(kind, q->services, refused));
	return (!slice_is(kind->key, "node") ||
		names_pass(kind, q->nodes, refused));
}

bool
changes_block(struct changes_request *q, struct slice_list blocked,
    struct arena *arena, struct slice *refused)
{
	if (blocked.count == 0)
		return (true);
	q->hidden.items =
	    arena_array(arena, KIND_COUNT, sizeof(*q->hidden.items));
	for (size_t i = 0; i < KIND_COUNT; i++) {
		struct strs_entry kind = { slice_of_text(kinds[i].name) };

		kind.value.items = arena_array(
		    arena, PATHS_MAX * blocked.count, sizeof(struct slice));
		for (size_t p = 0; p < PATHS_MAX; p++)
			if (kinds[i].paths[p] != NULL)
				prefixes_add(&kind.value,
				    slice_of_text(kinds[i].paths[p]), blocked);
		if (!selectors_pass(q, &kind, refused))
			return (false);
		if (kind.value.count > 0)
			q->hidden.items[q->hidden.count++] = kind;
	}
	return (true);
}
