/* Shared services in the state; see sharing.h. */
#include "catalogd/core/catalog/check.h"
#include "catalogd/core/catalog/node.h"
#include "catalogd/core/catalog/service.h"
#include "catalogd/core/catalog/traffic_mark.h"
#include "common/model/maintenance_id.h"
#include "replicas.h"
#include "shared_marks.h"
#include "shared_nodes.h"
#include "shared_return.h"
#include "shared_store.h"
#include "sharing.h"

#define HOLD_OUTPUT                                                         \
	SLICE("Another service has registered this instance's address and " \
	      "port after its probe got no answer. If the instance still "  \
	      "runs, register it again.")

bool
sharing_node_is_idle(const struct state *s, struct arena *arena)
{
	return (sharing_mode(s, arena) == SHARING_OFF &&
		shared_nodes_is_empty(s, arena, SHARED_NODE) &&
		state_first(s, ORDER_SESSIONS_BY_NODE,
		    KEY(arena, SHARED_NODE)) == NULL);
}

/* --- Turning sharing on and off. --- */

/* An operation returns ERR_NOT_FOUND if its subject is not the cluster's. */
typedef enum err operation_fn(struct state *, const struct shared_entry *);

static enum err
begin(struct state *s, const struct shared_entry *e)
{
	const struct shared_record record = { .kind = SHARED_OF_NODE,
		.has_replicas = e->has_replicas || e->has_nodes ||
				sharing_has_replicas(s, &s->arena),
		.has_nodes = e->has_nodes || sharing_has_nodes(s, &s->arena) };

	if (shared_nodes_begin(s, e->datacenter, e->has_nodes) != ERR_OK)
		return (ERR_REFUSED);
	sharing_record_put(s, &record);
	return (ERR_OK);
}

static enum err
wind_down(struct state *s, const struct shared_entry *)
{
	if (sharing_mode(s, &s->arena) != SHARING_ON)
		return (ERR_NOT_FOUND);
	sharing_record_put(
	    s, &(struct shared_record){ .kind = SHARED_OF_NODE,
		   .is_ending = true,
		   .has_replicas = sharing_has_replicas(s, &s->arena),
		   .has_nodes = sharing_has_nodes(s, &s->arena) });
	return (ERR_OK);
}

/* The node stays for its sessions. The leader removes it once it is idle. */
static enum err
end(struct state *s, const struct shared_entry *)
{
	if (state_count(s, TABLE_SHARED) != 1)
		return (ERR_NOT_FOUND);
	sharing_record_remove(s, SHARED_OF_NODE, SHARED_NODE, SLICE(""));
	return (ERR_OK);
}

/* --- Registrations. --- */

/* While sharing ends, only the instances that are still here are updated. */
static enum err
instance_register(struct state *s, const struct shared_entry *e)
{
	struct placement p = placement_of(s, &s->arena, e);

	if (sharing_mode(s, &s->arena) != SHARING_ON && p.updated == NULL &&
	    p.former == NULL)
		return (ERR_NOT_FOUND);
	return (shared_store_instance(s, &p, e));
}

/* Returns the subject of an entry, or NULL. An earlier entry may have
 * given the ID to another service than the one that the leader has judged. */
static struct row *
subject_find(struct state *s, const struct shared_entry *e)
{
	struct row *row = placement_subject(s, &s->arena, e);

	if (row != NULL && e->judged.size > 0 &&
	    sharing_has_replicas(s, &s->arena) &&
	    !slice_equal(
		sharing_service_of(s, &s->arena, row)->name, e->judged))
		return (NULL);
	return (row);
}

static void
instance_remove(struct state *s, const struct shared_entry *e, struct row *row)
{
	if (e->node.size == 0)
		old_entries_leave_mark(s, row);
	service_delete(s, row);
}

static enum err
deregister(struct state *s, const struct shared_entry *e)
{
	struct row *row = subject_find(s, e);

	if (row == NULL)
		return (ERR_NOT_FOUND);
	if (e->node.size == 0)
		old_entries_note_removal(s, row, e);
	instance_remove(s, e, row);
	return (ERR_OK);
}

/* The instance may have been replaced since the leader has judged the entry. */
static enum err
check_add(struct state *s, const struct shared_entry *e)
{
	struct row *row = subject_find(s, e);
	struct shared_entry revival = *e;
	struct placement p;

	if (e->node.size == 0 && old_entries_revive(s, &s->arena, &revival) &&
	    slice_equal(revival.service->service, e->judged))
		return (instance_register(s, &revival));
	if (row == NULL)
		return (ERR_NOT_FOUND);
	for (size_t i = 0; i < e->checks.count; i++)
		if (e->checks.items[i].type == NULL)
			return (state_refuse(s,
			    "the instance \"%.*s\" is shared (any server may "
			    "run its checks), so it cannot have a script "
			    "check, an alias check, or a check that connects "
			    "to the server's own machine",
			    SLICE_ARGS(e->id)));
	p = placement_of_instance(s, &s->arena, e, row);
	return (shared_store_checks(s, &p, e));
}

static enum err
check_remove(struct state *s, const struct shared_entry *e)
{
	struct row *row = subject_find(s, e);

	if (row == NULL || traffic_mark_holds(s, &s->arena, CHECK_OF(row)->node,
			       CHECK_OF(row)->id))
		return (ERR_NOT_FOUND);
	if (e->node.size == 0)
		old_entries_note_removal(s, row, e);
	check_delete(s, row);
	return (ERR_OK);
}

/* --- Maintenance mode. --- */

static struct row *
maintenance_find(struct state *s, const struct row *instance)
{
	return (check_find(s, &s->arena, SERVICE_OF(instance)->node,
	    replicas_maintenance_id(&s->arena, SERVICE_OF(instance)->id)));
}

/* As at an agent, the first reason stays, and another check with that ID is
 * replaced. */
static enum err
maintain(struct state *s, const struct shared_entry *e)
{
	struct row *row = subject_find(s, e), *old;
	struct placement p;

	if (row == NULL)
		return (ERR_NOT_FOUND);
	old = maintenance_find(s, row);
	if (old != NULL && slice_is(CHECK_OF(old)->type, "maintenance"))
		return (ERR_OK);
	p = placement_of_instance(s, &s->arena, e, row);
	return (shared_store_checks(s, &p, e));
}

static enum err
resume(struct state *s, const struct shared_entry *e)
{
	struct row *row = subject_find(s, e), *old;

	if (row == NULL)
		return (ERR_NOT_FOUND);
	if ((old = maintenance_find(s, row)) != NULL)
		check_delete(s, old);
	return (ERR_OK);
}

/* --- Holds. --- */

/* The check has never passed, so no floor keeps the instance in traffic. */
static enum err
hold(struct state *s, const struct shared_entry *e)
{
	const struct row *row = subject_find(s, e);
	struct health_check check = { .name = SLICE("Port Taken"),
		.status = CRITICAL,
		.output = HOLD_OUTPUT,
		.type = SLICE("hold") };

	if (row == NULL || SERVICE_OF(row)->indexes.modify_index >= e->before)
		return (ERR_NOT_FOUND);
	check.check_id = sharing_added_id(
	    &s->arena, SHARED_HOLD_PREFIX, SERVICE_OF(row)->id);
	if (check.check_id.size > NAME_BYTES_MAX ||
	    check_find(s, &s->arena, SERVICE_OF(row)->node, check.check_id) !=
		NULL)
		return (ERR_NOT_FOUND);
	return (sharing_check_store(
	    s, SERVICE_OF(row)->node, SERVICE_OF(row)->id, check));
}

static enum err
unhold(struct state *s, const struct shared_entry *e)
{
	const struct row *row = subject_find(s, e);
	struct row *check = row == NULL
				? NULL
				: sharing_added_find(s, &s->arena,
				      SHARED_HOLD_PREFIX, SERVICE_OF(row));

	if (check == NULL)
		return (ERR_NOT_FOUND);
	check_delete(s, check);
	return (ERR_OK);
}

/* --- Moves between a server and the cluster. --- */

/* `id` is the one by which the row was registered. */
static bool
is_same_instance(
    const struct row *row, struct slice id, const struct node_service *service)
{
	return (slice_equal(id, service->id) &&
		slice_equal(SERVICE_OF(row)->name, service->service) &&
		slice_equal(SERVICE_OF(row)->address, service->address) &&
		SERVICE_OF(row)->port == service->port);
}

static enum err
adopt(struct state *s, const struct shared_entry *e)
{
	struct placement p = placement_of(s, &s->arena, e);
	const struct row *old = service_find(s, &s->arena, p.node, p.id);
	struct slice copy_id = slice_or(e->former_id, e->service->id);
	struct row *copy = service_find(s, &s->arena, e->server, copy_id);

	if (sharing_mode(s, &s->arena) != SHARING_ON ||
	    sharing_has_node(s, &s->arena, e->server))
		return (ERR_NOT_FOUND);
	if (p.former != NULL ||
	    (old != NULL &&
		!is_same_instance(old,
		    slice_or(p.given_id, SERVICE_OF(old)->id), e->service)))
		return (state_refuse(
		    s, "another shared instance already has this service ID"));
	if (sharing_has_sessions(s, &s->arena, e->server, copy_id))
		return (
		    state_refuse(s, "the instance cannot be shared (registered "
				    "with the cluster instead of one agent), "
				    "because a session depends on its checks"));
	if (shared_store_copy(s, &p, e) != ERR_OK)
		return (ERR_REFUSED);
	if (copy != NULL && slice_equal(SERVICE_OF(copy)->id, copy_id) &&
	    is_same_instance(copy, e->service->id, e->service)) {
		traffic_mark_move(s, SERVICE_OF(copy), p.node, p.id);
		service_delete(s, copy);
	}
	return (ERR_OK);
}

/* --- Results. --- */

/* A result that was under way must not reach a later check with its ID. */
static enum err
report(struct state *s, const struct shared_entry *e)
{
	for (size_t i = 0; i < e->checks.count; i++) {
		const struct health_check *new = &e->checks.items[i].check;
		const struct row *row = sharing_check_find(s, &s->arena,
		    shared_node_is_of_machine(new->node) ? new->node
							 : SHARED_NODE,
		    new->check_id);

		if (row == NULL || new->status.size == 0 ||
		    sharing_record_of(s, &s->arena, row) == NULL ||
		    CHECK_OF(row)->indexes.create_index !=
			new->indexes.create_index)
			continue;
		if (!slice_equal(CHECK_OF(row)->status, new->status) ||
		    !slice_equal(CHECK_OF(row)->output, new->output))
			check_set_result(s, row, new->status, new->output);
	}
	return (ERR_OK);
}

/* A replica that has just taken the ID is critical too, until its first run. */
static enum err
reap(struct state *s, const struct shared_entry *e)
{
	struct row *row = sharing_service_find(
	    s, &s->arena, slice_or(e->node, SHARED_NODE), e->id);

	if (row == NULL || !sharing_is_critical(s, &s->arena, row))
		return (ERR_NOT_FOUND);
	if (sharing_has_replicas(s, &s->arena) && e->before != 0 &&
	    SERVICE_OF(row)->indexes.create_index >= e->before)
		return (ERR_NOT_FOUND);
	instance_remove(s, e, row);
	return (ERR_OK);
}

static enum err
forget(struct state *s, const struct shared_entry *e)
{
	return (old_entries_forget(s, e->before) ? ERR_OK : ERR_NOT_FOUND);
}

/* --- Entries. --- */

/* clang-format off */
static const struct operation {
	const char *name;
	operation_fn *apply;
	bool needs_service;
} operations[] = {
	{ "begin",        begin,               false },
	{ "wind-down",    wind_down,           false },
	{ "end",          end,                 false },
	{ "register",     instance_register,   true },
	{ "deregister",   deregister,          false },
	{ "add-check",    check_add,           false },
	{ "remove-check", check_remove,        false },
	{ "maintain",     maintain,            false },
	{ "resume",       resume,              false },
	{ "hold",         hold,                false },
	{ "unhold",       unhold,              false },
	{ "adopt",        adopt,               true },
	{ "release",      shared_return_apply, true },
	{ "report",       report,              false },
	{ "reap",         reap,                false },
	{ "forget",       forget,              false },
};
/* clang-format on */

enum err
sharing_apply(struct state *s, const struct shared_entry *e, bool *is_done)
{
	for (size_t i = 0; i < COUNT_OF(operations); i++) {
		const struct operation *op = &operations[i];
		enum err err = ERR_NOT_FOUND;

		if (!slice_is(e->op, op->name))
			continue;
		if (op->needs_service &&
		    (e->service == NULL || e->service->id.size == 0 ||
			e->service->service.size == 0))
			return (state_refuse(s, "Missing service"));
		/* Sharing may have ended since the leader chose the node. */
		if (e->node.size == 0 || (sharing_has_nodes(s, &s->arena) &&
					     shared_node_is_any(e->node)))
			err = op->apply(s, e);
		*is_done = err == ERR_OK;
		return (err == ERR_NOT_FOUND ? ERR_OK : err);
	}
	return (state_refuse(
	    s, "Invalid shared operation '%.*s'", SLICE_ARGS(e->op)));
}

/* --- Following other entries. --- */

static void
removal_follow(struct state *s, const struct row *old)
{
	const struct shared_record *record;
	struct slice node;

	if ((old->table != TABLE_SERVICES && old->table != TABLE_CHECKS) ||
	    (record = sharing_record_of(s, &s->arena, old)) == NULL ||
	    state_find_same(s, old) != NULL)
		return;
	node = sharing_node_of(old);
	old_entries_bury(s, record);
	sharing_record_remove(s, record->kind, node, record->id);
	if (old->table != TABLE_SERVICES)
		return;
	sharing_record_remove(s, SHARED_OF_LATEST, node, record->id);
	sharing_record_remove(s, SHARED_OF_SENDER, node, record->id);
	shared_marks_leave(s, SERVICE_OF(old), record);
}

/* Returns whether a row that has a record still fits it. The catalog finds IDs
 * in any case, but healthd runs a check only under one spelling. */
static bool
fits_record(struct state *s, const struct row *row)
{
	const struct shared_record *record;

	if ((row->table != TABLE_SERVICES && row->table != TABLE_CHECKS) ||
	    (record = sharing_record_of(s, &s->arena, row)) == NULL ||
	    state_find_same(s, row) != row)
		return (true);
	if (!slice_equal(record->id, sharing_id_of(row)))
		return (false);
	if (row->table == TABLE_SERVICES || CHECK_OF(row)->service_id.size == 0)
		return (true);
	record = sharing_find(s, &s->arena, SHARED_OF_SERVICE,
	    CHECK_OF(row)->node, CHECK_OF(row)->service_id);
	return (record != NULL &&
		slice_equal(record->id, CHECK_OF(row)->service_id));
}

enum err
sharing_follow(struct state *s)
{
	size_t count = s->change_count;

	if (state_count(s, TABLE_SHARED) == 0)
		return (ERR_OK);
	for (size_t i = 0; i < count; i++) {
		struct change c = s->changes[i];

		if (c.new == NULL)
			removal_follow(s, c.old);
		else if (!fits_record(s, c.new))
			return (state_refuse(s,
			    "a shared service (one that is registered with the "
			    "cluster, not with one agent) must keep the exact "
			    "spelling of its service and check IDs, and each "
			    "shared check must belong to a shared service"));
	}
	return (shared_nodes_follow(s));
}
