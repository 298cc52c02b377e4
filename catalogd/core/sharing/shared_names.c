/*
 * The names of shared instances; see shared_names.h.
 *
 * Tests  tests/system/sharing/shared_names_test.py,
 *        tests/catalogd/shared_marks_test.c
 */
#include "catalogd/core/catalog/check.h"
#include "catalogd/core/catalog/service.h"
#include "replicas.h"
#include "shared_names.h"

static bool
has_names(const struct state *s, struct arena *arena, struct slice node)
{
	return (slice_equal_fold(node, SHARED_NODE) &&
		sharing_has_replicas(s, arena));
}

static struct row *
literal_find(const struct state *s, struct arena *arena, enum table table,
    struct slice node, struct slice id)
{
	return (table == TABLE_SERVICES ? service_find(s, arena, node, id)
					: check_find(s, arena, node, id));
}

struct row *
shared_names_resolve(const struct state *s, struct arena *arena,
    enum table table, struct slice node, struct slice id)
{
	struct row *row;

	if (!sharing_has_node(s, arena, node) ||
	    !sharing_has_replicas(s, arena) ||
	    literal_find(s, arena, table, node, id) != NULL ||
	    (row = replicas_named(s, arena, table, id)) == NULL)
		return (NULL);
	return (!shared_node_is_of_machine(node) ||
			slice_equal_fold(node, sharing_node_of(row))
		    ? row
		    : NULL);
}

struct row *
shared_names_find(const struct state *s, struct arena *arena, enum table table,
    struct slice node, struct slice id)
{
	struct row *row = literal_find(s, arena, table, node, id);

	return (row != NULL ? row
			    : shared_names_resolve(s, arena, table, node, id));
}

/* Returns the ID with which an instance has registered, or an empty text if it
 * has no name. */
static struct slice
given_id_of(const struct state *s, struct arena *arena,
    const struct service_row *service)
{
	const struct shared_record *record =
	    has_names(s, arena, service->node)
		? sharing_find(
		      s, arena, SHARED_OF_SERVICE, service->node, service->id)
		: NULL;

	return (record != NULL ? slice_or(record->given_id, record->id)
			       : SLICE(""));
}

struct slice
shared_names_of(const struct state *s, struct arena *arena,
    const struct service_row *service)
{
	struct slice id = given_id_of(s, arena, service);

	if (id.size == 0)
		return (id);
	return (arena_printf(
	    arena, "%.*s@%.*s", SLICE_ARGS(id), SLICE_ARGS(service->address)));
}

bool
shared_names_match(const struct state *s, struct arena *arena,
    const struct service_row *service, struct slice name)
{
	struct slice id = given_id_of(s, arena, service);
	size_t at = slice_find_last(name, '@');

	return (
	    id.size > 0 && at != SIZE_MAX &&
	    slice_equal(slice_head(name, at), id) &&
	    replicas_same_address(slice_tail(name, at + 1), service->address));
}
