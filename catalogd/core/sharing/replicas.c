/*
 * What a caller means by an ID; see replicas.h.
 *
 * Tests  tests/catalogd/machine_nodes_test.c
 */
#include <inttypes.h>
#include <string.h>

#include "catalogd/core/catalog/check.h"
#include "catalogd/core/catalog/service.h"
#include "common/base/ip.h"
#include "common/model/maintenance_id.h"
#include "replicas.h"

/* An ID that is made here leaves room for the prefixes of maintenance mode and
 * traffic marks. Its parts are cut to a quarter of that if it must be
 * changed. */
#define MADE_ID_BYTES_MAX (NAME_BYTES_MAX - sizeof(SERVICE_MAINTENANCE_PREFIX))
#define PART_BYTES_MAX	  (MADE_ID_BYTES_MAX / 4)

/* --- Names. --- */

struct slice
replicas_name(struct arena *arena, struct slice id, struct slice address)
{
	struct buf text = {};

	buf_put_slice(&text, id);
	buf_put_u8(&text, '@');
	buf_put_slice(&text, address);
	return (arena_take(arena, &text));
}

struct slice
replicas_maintenance_id(struct arena *arena, struct slice service_id)
{
	return (
	    sharing_added_id(arena, SERVICE_MAINTENANCE_PREFIX, service_id));
}

struct slice
replicas_free_id(const struct state *s, struct arena *arena, enum table table,
    struct slice node, struct slice id, struct slice address)
{
	struct slice made = replicas_name(arena, id, address);

	id = slice_at_most(id, PART_BYTES_MAX);
	address = slice_at_most(address, PART_BYTES_MAX);
	for (size_t n = 1;
	    made.size > MADE_ID_BYTES_MAX ||
	    (table == TABLE_SERVICES ? service_find : check_find)(
		s, arena, node, made) != nullptr;
	    n++)
		made = arena_printf(arena, "%.*s@%.*s-%" PRIu64 "-%zu",
		    SLICE_ARGS(id), SLICE_ARGS(address), s->index, n);
	return (made);
}

bool
replicas_same_address(struct slice a, struct slice b)
{
	struct ip left, right;

	if (slice_equal_fold(a, b))
		return (true);
	left = ip_unmap(ip_parse(a));
	right = ip_unmap(ip_parse(b));
	return (left.size > 0 && left.size == right.size &&
		memcmp(left.bytes, right.bytes, left.size) == 0);
}

/* --- Finding by an address. --- */

/* Returns the row with an ID in the catalog, if it was registered as `given`. */
static struct row *
given_find(const struct state *s, struct arena *arena, enum table table,
    struct slice node, struct slice id, struct slice given)
{
	struct row *row = sharing_row_find(s, arena, table, node, id);

	if (row == nullptr ||
	    !slice_equal(sharing_given_id(s, arena, row), given))
		return (nullptr);
	return (row);
}

static bool
is_at(const struct state *s, struct arena *arena, const struct row *row,
    struct slice address)
{
	return (row != nullptr &&
		replicas_same_address(
		    sharing_service_of(s, arena, row)->address, address));
}

struct row *
replicas_on_node(const struct state *s, struct arena *arena, enum table table,
    struct slice node, struct slice id, struct slice address)
{
	struct row *row = given_find(s, arena, table, node, id, id);

	if (is_at(s, arena, row, address))
		return (row);
	row = given_find(
	    s, arena, table, node, replicas_name(arena, id, address), id);
	return (is_at(s, arena, row, address) ? row : nullptr);
}

struct row *
replicas_at(const struct state *s, struct arena *arena, enum table table,
    struct slice id, struct slice address)
{
	struct row *row = replicas_on_node(
	    s, arena, table, shared_node_of(arena, address), id, address);

	if (row != nullptr)
		return (row);
	return (replicas_on_node(s, arena, table, SHARED_NODE, id, address));
}

/* --- Finding by records. --- */

/* Returns the record of the instance, also for the row of a check. */
static const struct shared_record *
instance_record(
    const struct state *s, struct arena *arena, const struct row *row)
{
	return (sharing_find(s, arena, SHARED_OF_SERVICE, sharing_node_of(row),
	    sharing_service_of(s, arena, row)->id));
}

/* Returns the rows of the first records with a prefix in ORDER_SHARED_BY_OWNER.
 * That order lacks a record with neither an Owner nor a GivenID, so the list may
 * begin with the common node's row of the ID. */
static struct row_list
rows_gather(const struct state *s, struct arena *arena, enum table table,
    struct slice id, struct slice prefix, bool with_common)
{
	struct row_list list = { .items =
				     arena_array(arena, REPLICAS_VISITS_MAX,
					 sizeof(struct row *)) };
	struct row *common =
	    with_common ? given_find(s, arena, table, SHARED_NODE, id, id)
			: nullptr;
	struct row *record;

	if (common != nullptr)
		list.items[list.count++] = common;
	STATE_EACH(s, ORDER_SHARED_BY_OWNER, prefix, record) {
		struct row *row = given_find(s, arena, table,
		    sharing_record_node(SHARED_OF(record)),
		    SHARED_OF(record)->id, id);

		if (row != nullptr && row != common)
			list.items[list.count++] = row;
		if (list.count == REPLICAS_VISITS_MAX)
			break;
	}
	return (list);
}

struct row_list
replicas_list(const struct state *s, struct arena *arena, enum table table,
    struct slice id)
{
	return (rows_gather(
	    s, arena, table, id, KEY(arena, sharing_kind_of(table), id), true));
}

/* Heartbeats name only the check, so one with a TTL comes first. */
static struct row *
rows_choose(const struct state *s, struct arena *arena, struct row_list list)
{
	for (size_t i = 0; list.count > 1 && i < list.count; i++) {
		const struct shared_record *record =
		    sharing_record_of(s, arena, list.items[i]);

		if (record != nullptr && record->type != nullptr &&
		    record->type->ttl.ns > 0)
			return (list.items[i]);
	}
	return (list.count > 0 ? list.items[0] : nullptr);
}

/* --- The steps. --- */

struct row *
replicas_own(const struct state *s, struct arena *arena, enum table table,
    struct slice id, struct slice caller)
{
	struct row *row;

	if (caller.size == 0)
		return (nullptr);
	row = rows_choose(s, arena,
	    rows_gather(s, arena, table, id,
		KEY(arena, sharing_kind_of(table), id, caller), false));
	return (
	    row != nullptr ? row : replicas_at(s, arena, table, id, caller));
}

/* Returns the row of an instance whose last sender is the caller. */
static struct row *
sent_find(const struct state *s, struct arena *arena, enum table table,
    struct slice id, struct slice caller)
{
	struct slice prefix = KEY(arena, SHARED_OF_SENDER, caller);
	size_t visits = 0;
	struct row *record;

	STATE_EACH(s, ORDER_SHARED_BY_OWNER, prefix, record) {
		struct slice node = sharing_record_node(SHARED_OF(record));
		const struct row *instance =
		    sharing_service_find(s, arena, node, SHARED_OF(record)->id);
		struct row *row = instance == nullptr
				      ? nullptr
				      : replicas_on_node(s, arena, table, node,
					    id, SERVICE_OF(instance)->address);

		if (row != nullptr &&
		    sharing_service_of(s, arena, row) == SERVICE_OF(instance))
			return (row);
		if (++visits == REPLICAS_VISITS_MAX)
			break;
	}
	return (nullptr);
}

/* Returns whether a caller may mean an instance in the second step. The records
 * of 19.1.0 do not say where their callers were. */
static bool
is_open_to(const struct state *s, struct arena *arena,
    const struct shared_record *instance, const struct shared_caller *caller)
{
	return (instance->owner.size == 0 &&
		(caller->server.size == 0 || !sharing_has_replicas(s, arena) ||
		    (instance->is_caller_local &&
			slice_equal_fold(instance->server, caller->server))));
}

struct row *
replicas_unowned(const struct state *s, struct arena *arena, enum table table,
    struct slice id, const struct shared_caller *caller)
{
	struct row_list list = rows_gather(s, arena, table, id,
	    KEY(arena, sharing_kind_of(table), id, SLICE("")), true);
	size_t kept = 0;

	for (size_t i = 0; i < list.count; i++)
		if (is_open_to(s, arena,
			instance_record(s, arena, list.items[i]), caller))
			list.items[kept++] = list.items[i];
	list.count = kept;
	return (rows_choose(s, arena, list));
}

static bool
has_own_address(const struct state *s, struct arena *arena,
    const struct row *row, struct slice id)
{
	return (
	    shared_id_has_address(
		id, sharing_service_of(s, arena, row)->address) ||
	    shared_id_has_address(id, instance_record(s, arena, row)->owner));
}

/* An ID that the servers have made is a name too, whatever its spelling. */
static struct row *
named_find(const struct state *s, struct arena *arena, enum table table,
    struct slice name)
{
	struct row_list list = replicas_list(s, arena, table, name);
	struct row *row = sharing_row_find(s, arena, table, SHARED_NODE, name);
	size_t at = slice_find_last(name, '@');

	if (row != nullptr && slice_equal(sharing_id_of(row), name) &&
	    !slice_equal(sharing_given_id(s, arena, row), name))
		return (row);
	for (size_t i = 0; i < list.count; i++)
		if (has_own_address(s, arena, list.items[i], name))
			return (list.items[i]);
	if (at == SIZE_MAX)
		return (nullptr);
	return (replicas_at(
	    s, arena, table, slice_head(name, at), slice_tail(name, at + 1)));
}

/* Without a caller, only the third step is taken. */
static struct row *
steps_take(const struct state *s, struct arena *arena, enum table table,
    struct slice id, const struct shared_caller *caller)
{
	struct row *row;

	if (caller == nullptr)
		return (named_find(s, arena, table, id));
	row = replicas_own(s, arena, table, id, caller->address);
	if (row == nullptr)
		row = sent_find(s, arena, table, id, caller->address);
	if (row != nullptr || caller->is_own_only)
		return (row);
	row = replicas_unowned(s, arena, table, id, caller);
	return (row != nullptr ? row : named_find(s, arena, table, id));
}

/* The check of maintenance mode has no record, but its ID names its instance.
 */
struct row *
replicas_find(const struct state *s, struct arena *arena, enum table table,
    struct slice id, const struct shared_caller *caller)
{
	const struct row *instance = nullptr;
	struct slice named;

	if (table == TABLE_CHECKS && maintenance_id_parse(id, &named))
		instance = steps_take(s, arena, TABLE_SERVICES, named, caller);
	if (instance == nullptr)
		return (steps_take(s, arena, table, id, caller));
	return (sharing_added_find(
	    s, arena, SERVICE_MAINTENANCE_PREFIX, SERVICE_OF(instance)));
}

struct row *
replicas_named(const struct state *s, struct arena *arena, enum table table,
    struct slice name)
{
	return (replicas_find(s, arena, table, name, nullptr));
}

struct row *
replicas_subject(
    const struct state *s, struct arena *arena, const struct shared_entry *e)
{
	return (replicas_find(s, arena,
	    slice_is(e->op, "remove-check") ? TABLE_CHECKS : TABLE_SERVICES,
	    e->id, &e->caller));
}

/* --- Lists. --- */

/* Returns false for most replicas of other machines, without a search. */
static bool
may_be_meant(const struct state *s, struct arena *arena, const struct row *row,
    struct slice id, struct slice caller)
{
	const struct shared_record *instance = instance_record(s, arena, row);

	return (instance->owner.size == 0 ||
		slice_equal(instance->owner, caller) ||
		is_at(s, arena, row, caller) ||
		has_own_address(s, arena, row, id) ||
		sharing_find(s, arena, SHARED_OF_SENDER, sharing_node_of(row),
		    instance->id) != nullptr);
}

struct slice
replicas_shown_id(const struct state *s, struct arena *arena,
    const struct row *row, const struct shared_caller *caller)
{
	struct slice given = sharing_given_id(s, arena, row);

	if (may_be_meant(s, arena, row, given, caller->address) &&
	    replicas_find(s, arena, row->table, given, caller) == row)
		return (given);
	if (!slice_equal(given, sharing_id_of(row)))
		return (sharing_id_of(row));
	return (replicas_name(
	    arena, given, sharing_service_of(s, arena, row)->address));
}
