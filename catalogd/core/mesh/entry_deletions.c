/*
 * The indexes of deleted entries; see entry_deletions.h.
 *
 * Tests  tests/catalogd/gateway_watch_test.c
 */
#include "catalogd/core/store/index.h"
#include "entries.h"
#include "entry_deletions.h"

static bool
is_of_chain(enum entry_kind kind)
{
	return (kind == ENTRY_SERVICE_DEFAULTS ||
		kind == ENTRY_PROXY_DEFAULTS || kind == ENTRY_ROUTER ||
		kind == ENTRY_SPLITTER || kind == ENTRY_RESOLVER);
}

static struct slice
row_name(struct arena *arena, enum entry_kind kind, struct slice name)
{
	struct slice group =
	    is_of_chain(kind) ? SLICE("chain") : entry_kind_name(kind);
	uint64_t hash = slice_hash(KEY(arena, group, name));

	return (arena_printf(
	    arena, "proconsul-departure.%u", (unsigned)(hash % DELETIONS_MAX)));
}

uint64_t
entry_deletions_index(const struct state *s, struct arena *arena,
    enum entry_kind kind, struct slice name)
{
	return (index_of(s, row_name(arena, kind, name)));
}

static bool
has_parent(
    const struct config_entry *route, const struct gateway_reference *wanted)
{
	for (size_t i = 0; route != NULL && i < route->parents.count; i++) {
		const struct gateway_reference *p = &route->parents.items[i];

		if (slice_equal(p->name, wanted->name) &&
		    slice_equal(p->section, wanted->section))
			return (true);
	}
	return (false);
}

static bool
has_any(struct state *s, enum entry_kind kind)
{
	return (state_first(
		    s, ORDER_ENTRIES, entries_prefix(&s->arena, kind)) != NULL);
}

/* Returns whether the deletion of an entry may change a gateway or a route. */
static bool
is_consulted(struct state *s, enum entry_kind kind)
{
	if (is_of_chain(kind))
		return (has_any(s, ENTRY_HTTP_ROUTE) ||
			has_any(s, ENTRY_TCP_ROUTE));
	return (kind == ENTRY_API_GATEWAY || kind == ENTRY_INLINE_CERT ||
		kind == ENTRY_FILE_CERT);
}

void
entry_deletions_note(struct state *s, const struct config_entry *old,
    const struct config_entry *new)
{
	enum entry_kind kind = entry_kind_of(old->kind);

	for (size_t i = 0; i < old->parents.count; i++) {
		const struct gateway_reference *parent = &old->parents.items[i];

		if (!has_parent(new, parent))
			index_raise(s, row_name(&s->arena, kind, parent->name));
	}
	if (new == NULL && is_consulted(s, kind))
		index_raise(s, row_name(&s->arena, kind, old->name));
}
