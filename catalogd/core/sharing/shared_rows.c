/*
 * The rows and records of shared instances; see shared_rows.h.
 *
 * Tests  tests/catalogd/sharing_test.c
 */
#include "catalogd/core/catalog/check.h"
#include "catalogd/core/catalog/node.h"
#include "catalogd/core/catalog/service.h"
#include "catalogd/core/catalog/session.h"
#include "catalogd/core/catalog/traffic_mark.h"
#include "shared_rows.h"

/* --- Reading. --- */

struct row *
sharing_find_row(const struct state *s, struct arena *arena, struct slice kind,
    struct slice node, struct slice id)
{
	if (state_count(s, TABLE_SHARED) == 0 || !shared_node_is_any(node))
		return (NULL);
	return (state_find(s, ORDER_SHARED,
	    shared_node_is_of_machine(node) ? KEY(arena, kind, id, node)
					    : KEY(arena, kind, id)));
}

const struct shared_record *
sharing_find(const struct state *s, struct arena *arena, struct slice kind,
    struct slice node, struct slice id)
{
	const struct row *row = sharing_find_row(s, arena, kind, node, id);

	return (row != NULL ? SHARED_OF(row) : NULL);
}

const struct shared_record *
sharing_settings(const struct state *s, struct arena *arena)
{
	return (sharing_find(s, arena, SHARED_OF_NODE, SHARED_NODE, SLICE("")));
}

enum sharing
sharing_mode(const struct state *s, struct arena *arena)
{
	const struct shared_record *node = sharing_settings(s, arena);

	if (node == NULL)
		return (SHARING_OFF);
	return (node->is_ending ? SHARING_ENDING : SHARING_ON);
}

bool
sharing_has_replicas(const struct state *s, struct arena *arena)
{
	const struct shared_record *node = sharing_settings(s, arena);

	return (node != NULL && node->has_replicas);
}

bool
sharing_has_nodes(const struct state *s, struct arena *arena)
{
	const struct shared_record *node = sharing_settings(s, arena);

	return (node != NULL && node->has_nodes);
}

bool
sharing_has_node(const struct state *s, struct arena *arena, struct slice node)
{
	if (shared_node_is_of_machine(node))
		return (sharing_has_nodes(s, arena));
	return (slice_equal_fold(node, SHARED_NODE));
}

struct slice
sharing_record_node(const struct shared_record *record)
{
	return (slice_or(record->node, SHARED_NODE));
}

struct slice
sharing_kind_of(enum table table)
{
	return (table == TABLE_SERVICES ? SHARED_OF_SERVICE : SHARED_OF_CHECK);
}

struct slice
sharing_node_of(const struct row *row)
{
	return (row->table == TABLE_SERVICES ? SERVICE_OF(row)->node
					     : CHECK_OF(row)->node);
}

struct slice
sharing_id_of(const struct row *row)
{
	return (row->table == TABLE_SERVICES ? SERVICE_OF(row)->id
					     : CHECK_OF(row)->id);
}

const struct shared_record *
sharing_record_of(
    const struct state *s, struct arena *arena, const struct row *row)
{
	return (sharing_find(s, arena, sharing_kind_of(row->table),
	    sharing_node_of(row), sharing_id_of(row)));
}

struct slice
sharing_given_id(
    const struct state *s, struct arena *arena, const struct row *row)
{
	const struct shared_record *record = sharing_record_of(s, arena, row);

	return (record != NULL ? slice_or(record->given_id, record->id)
			       : sharing_id_of(row));
}

struct row *
sharing_service_find(const struct state *s, struct arena *arena,
    struct slice node, struct slice id)
{
	if (sharing_find_row(s, arena, SHARED_OF_SERVICE, node, id) == NULL)
		return (NULL);
	return (service_find(s, arena, node, id));
}

struct row *
sharing_check_find(const struct state *s, struct arena *arena,
    struct slice node, struct slice id)
{
	struct row *row = check_find(s, arena, node, id);

	if (row == NULL || sharing_service_find(s, arena, node,
			       CHECK_OF(row)->service_id) == NULL)
		return (NULL);
	return (row);
}

struct row *
sharing_row_find(const struct state *s, struct arena *arena, enum table table,
    struct slice node, struct slice id)
{
	return (table == TABLE_SERVICES
		    ? sharing_service_find(s, arena, node, id)
		    : sharing_check_find(s, arena, node, id));
}

/* Each part of a key ends with one byte. */
struct slice
sharing_name_prefix(struct arena *arena, struct slice name)
{
	struct slice key = KEY(arena, name, SHARED_NODE);

	return (slice_head(key, key.size - 1));
}

const struct service_row *
sharing_service_of(
    const struct state *s, struct arena *arena, const struct row *row)
{
	if (row->table == TABLE_CHECKS)
		row = service_find(
		    s, arena, CHECK_OF(row)->node, CHECK_OF(row)->service_id);
	return (SERVICE_OF(row));
}

struct slice
sharing_added_id(
    struct arena *arena, const char *prefix, struct slice service_id)
{
	return (arena_printf(arena, "%s%.*s", prefix, SLICE_ARGS(service_id)));
}

struct row *
sharing_added_find(const struct state *s, struct arena *arena,
    const char *prefix, const struct service_row *service)
{
	struct row *row = check_find(s, arena, service->node,
	    sharing_added_id(arena, prefix, service->id));

	if (row == NULL ||
	    !slice_equal_fold(CHECK_OF(row)->service_id, service->id))
		return (NULL);
	return (row);
}

struct row_list
sharing_checks_of(const struct state *s, struct arena *arena, struct slice node,
    struct slice id)
{
	struct slice prefix = KEY(arena, node, id);
	size_t most =
	    btree_sum(&s->orders[ORDER_CHECKS_BY_SERVICE], prefix).count;
	struct row_list list = {
		.items = arena_array(arena, most + 1, sizeof(struct row *)),
	};
	struct row *row;

	STATE_EACH(s, ORDER_CHECKS_BY_SERVICE, prefix, row)
		if (!traffic_mark_holds(s, arena, node, CHECK_OF(row)->id))
			list.items[list.count++] = row;
	return (list);
}

static void
check_read(const struct state *s, struct arena *arena, const struct row *row,
    struct shared_check *out)
{
	const struct shared_record *record = sharing_record_of(s, arena, row);

	check_to_health_check(CHECK_OF(row), arena, &out->check);
	if (record != NULL) {
		out->type = record->type;
		out->given_id = record->given_id;
	}
}

struct shared_instance
sharing_instance_of(const struct state *s, struct arena *arena,
    struct slice node, struct slice id)
{
	const struct row *row = sharing_service_find(s, arena, node, id);
	struct shared_instance instance = { .id = id };
	const struct shared_record *record;
	struct row_list checks;

	if (row == NULL || !slice_equal(SERVICE_OF(row)->id, id))
		return (instance);
	record = sharing_record_of(s, arena, row);
	instance.is_own = record->owner.size > 0;
	instance.is_replica = record->is_earlier || record->given_id.size > 0;
	instance.is_held = sharing_added_find(s, arena, SHARED_HOLD_PREFIX,
			       SERVICE_OF(row)) != NULL;
	instance.service = arena_alloc(arena, sizeof(*instance.service));
	service_to_node_service(SERVICE_OF(row), arena, instance.service);
	checks = sharing_checks_of(s, arena, node, id);
	instance.checks.count = checks.count;
	instance.checks.items =
	    arena_array(arena, checks.count + 1, sizeof(struct shared_check));
	for (size_t i = 0; i < checks.count; i++)
		check_read(
		    s, arena, checks.items[i], &instance.checks.items[i]);
	return (instance);
}

bool
sharing_is_critical(
    const struct state *s, struct arena *arena, const struct row *instance)
{
	struct row_list checks = sharing_checks_of(
	    s, arena, SERVICE_OF(instance)->node, SERVICE_OF(instance)->id);

	for (size_t i = 0; i < checks.count; i++)
		if (slice_equal(CHECK_OF(checks.items[i])->status, CRITICAL))
			return (true);
	return (false);
}

bool
sharing_has_sessions(const struct state *s, struct arena *arena,
    struct slice node, struct slice id)
{
	struct row_list checks = sharing_checks_of(s, arena, node, id);

	for (size_t i = 0; i < checks.count; i++)
		if (sessions_depend_on(
			s, arena, node, CHECK_OF(checks.items[i])->id))
			return (true);
	return (false);
}

/* --- Writing. --- */

void
sharing_record_put(struct state *s, const struct shared_record *record)
{
	const struct shared_record *old = sharing_find(s, &s->arena,
	    record->kind, sharing_record_node(record), record->id);
	struct shared_record new = *record;

	if (!shared_node_is_of_machine(new.node))
		new.node = SLICE("");
	if (old == NULL || !type_equal(&shared_record_type, old, &new))
		state_put(s, row_of_plain(TABLE_SHARED, &new));
}

void
sharing_record_remove(
    struct state *s, struct slice kind, struct slice node, struct slice id)
{
	struct row *row = sharing_find_row(s, &s->arena, kind, node, id);

	if (row != NULL)
		state_remove(s, row);
}

/* The leader keeps a service and a check on the node of each server. A shared
 * one with such an ID would replace them when it returns to a server. */
static enum err
reserved_refuse(struct state *s, struct slice id, struct slice reserved)
{
	if (!slice_equal_fold(id, reserved))
		return (ERR_OK);
	return (state_refuse(s,
	    "the ID \"%.*s\" is reserved for the servers, so a shared instance "
	    "cannot use it",
	    SLICE_ARGS(id)));
}

enum err
sharing_check_store(struct state *s, struct slice node, struct slice service_id,
    struct health_check check)
{
	check.node = node;
	check.service_id = service_id;
	check.indexes = (struct raft_index){};
	if (reserved_refuse(s, check.check_id, SERF_CHECK_ID) != ERR_OK ||
	    traffic_mark_guard(s, node, check.check_id) != ERR_OK)
		return (ERR_REFUSED);
	if (check_set(s, &check) != ERR_OK)
		return (state_refuse_in(s, "failed inserting check: "));
	return (ERR_OK);
}

/* The copy takes the name and the tags of its new instance. */
enum err
sharing_check_copy(struct state *s, const struct row *row, struct slice node,
    struct slice service_id)
{
	struct health_check check;

	check_to_health_check(CHECK_OF(row), &s->arena, &check);
	return (sharing_check_store(s, node, service_id, check));
}

enum err
sharing_service_store(
    struct state *s, struct slice node, const struct node_service *service)
{
	if (reserved_refuse(s, service->id, SERVICE_CONSUL) != ERR_OK)
		return (ERR_REFUSED);
	if (service_set(s, node, service) != ERR_OK)
		return (state_refuse_in(s, "failed inserting service: "));
	return (ERR_OK);
}
