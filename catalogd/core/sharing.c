/* Shared services in the state; see sharing.h. */
#include "check.h"
#include "common/model/maintenance_id.h"
#include "node.h"
#include "service.h"
#include "session.h"
#include "sharing.h"
#include "withdrawal.h"

/* Every shared instance has an address of its own. */
#define NODE_ADDRESS SLICE("0.0.0.0")

/* --- Reading. --- */

static struct row *
record_row(const struct state *s, struct arena *arena, struct slice kind,
    struct slice id)
{
	if (state_count(s, TABLE_SHARED) == 0)
		return (NULL);
	return (state_find(s, ORDER_SHARED, KEY(arena, kind, id)));
}

const struct shared_record *
sharing_find(const struct state *s, struct arena *arena, struct slice kind,
    struct slice id)
{
	const struct row *row = record_row(s, arena, kind, id);

	return (row != NULL ? SHARED_OF(row) : NULL);
}

enum sharing
sharing_mode(const struct state *s, struct arena *arena)
{
	const struct shared_record *node =
	    sharing_find(s, arena, SHARED_OF_NODE, SLICE(""));

	if (node == NULL)
		return (SHARING_OFF);
	return (node->is_ending ? SHARING_ENDING : SHARING_ON);
}

struct row *
sharing_service_find(
    const struct state *s, struct arena *arena, struct slice id)
{
	if (record_row(s, arena, SHARED_OF_SERVICE, id) == NULL)
		return (NULL);
	return (service_find(s, arena, SHARED_NODE, id));
}

struct row *
sharing_check_find(const struct state *s, struct arena *arena, struct slice id)
{
	struct row *row = check_find(s, arena, SHARED_NODE, id);

	if (row == NULL ||
	    sharing_service_find(s, arena, CHECK_OF(row)->service_id) == NULL)
		return (NULL);
	return (row);
}

/* Returns the checks of an instance, without that of a withdrawal. The journal
 * keeps the rows, so the list outlasts changes by the current entry. */
static struct row_list
checks_of(const struct state *s, struct arena *arena, struct slice node,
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
		if (!withdrawal_holds(s, arena, node, CHECK_OF(row)->id))
			list.items[list.count++] = row;
	return (list);
}

static void
check_read(const struct state *s, struct arena *arena, const struct row *row,
    struct shared_check *out)
{
	const struct shared_record *record =
	    sharing_find(s, arena, SHARED_OF_CHECK, CHECK_OF(row)->id);

	check_to_health_check(CHECK_OF(row), arena, &out->check);
	out->type = record != NULL ? record->type : NULL;
}

struct shared_instance
sharing_instance_of(const struct state *s, struct arena *arena, struct slice id)
{
	const struct row *row = sharing_service_find(s, arena, id);
	struct shared_instance instance = { .id = id };
	struct row_list checks;

	if (row == NULL || !slice_equal(SERVICE_OF(row)->id, id))
		return (instance);
	instance.service = arena_alloc(arena, sizeof(*instance.service));
	service_to_node_service(SERVICE_OF(row), arena, instance.service);
	checks = checks_of(s, arena, SHARED_NODE, id);
	instance.checks.count = checks.count;
	instance.checks.items =
	    arena_array(arena, checks.count + 1, sizeof(struct shared_check));
	for (size_t i = 0; i < checks.count; i++)
		check_read(
		    s, arena, checks.items[i], &instance.checks.items[i]);
	return (instance);
}

bool
sharing_has_sessions(const struct state *s, struct arena *arena,
    struct slice node, struct slice id)
{
	struct row_list checks = checks_of(s, arena, node, id);

	for (size_t i = 0; i < checks.count; i++)
		if (sessions_depend_on(
			s, arena, node, CHECK_OF(checks.items[i])->id))
			return (true);
	return (false);
}

/* Returns whether the node is as "begin" has made it. */
static bool
node_is_ours(const struct state *s, struct arena *arena)
{
	const struct row *node = node_find(s, arena, SHARED_NODE);
	struct row_list checks = checks_of(s, arena, SHARED_NODE, SLICE(""));

	return (node != NULL && NODE_OF(node)->id.size == 0 &&
		checks.count == 1 &&
		slice_equal(CHECK_OF(checks.items[0])->id, SHARED_NODE_CHECK) &&
		slice_equal(CHECK_OF(checks.items[0])->status, PASSING));
}

bool
sharing_node_is_idle(const struct state *s, struct arena *arena)
{
	struct slice prefix = KEY(arena, SHARED_NODE);

	return (sharing_mode(s, arena) == SHARING_OFF &&
		node_is_ours(s, arena) &&
		state_first(s, ORDER_SERVICES, prefix) == NULL &&
		state_first(s, ORDER_SESSIONS_BY_NODE, prefix) == NULL);
}

/* --- Records. --- */

static void
record_put(struct state *s, const struct shared_record *record)
{
	const struct shared_record *old =
	    sharing_find(s, &s->arena, record->kind, record->id);

	if (old == NULL || !type_equal(&shared_record_type, old, record))
		state_put(s, row_of_plain(TABLE_SHARED, record));
}

static void
record_remove(struct state *s, struct slice kind, struct slice id)
{
	struct row *row = record_row(s, &s->arena, kind, id);

	if (row != NULL)
		state_remove(s, row);
}

/* --- Turning sharing on and off. --- */

/* An operation returns ERR_NOT_FOUND if its subject is not the cluster's. */
typedef enum err operation_fn(struct state *, const struct shared_entry *);

/* The node has exactly one check, like that of an agent, since programs take
 * the second check of an instance for its first own. */
static enum err
begin(struct state *s, const struct shared_entry *e)
{
	const struct node node = { .node = SHARED_NODE,
		.address = NODE_ADDRESS,
		.datacenter = e->datacenter };
	const struct health_check check = { .node = SHARED_NODE,
		.check_id = SHARED_NODE_CHECK,
		.name = SLICE("Cluster Health Status"),
		.status = PASSING,
		.output =
		    SLICE("The servers check the instances of this node") };

	if (node_find(s, &s->arena, SHARED_NODE) != NULL &&
	    !node_is_ours(s, &s->arena))
		return (state_refuse(s,
		    "the catalog has another node with the name %.*s",
		    SLICE_ARGS(SHARED_NODE)));
	if (node_set(s, &node) != ERR_OK || check_set(s, &check) != ERR_OK)
		return (ERR_REFUSED);
	record_put(s, &(struct shared_record){ .kind = SHARED_OF_NODE });
	return (ERR_OK);
}

static enum err
wind_down(struct state *s, const struct shared_entry *e UNUSED)
{
	if (sharing_mode(s, &s->arena) != SHARING_ON)
		return (ERR_NOT_FOUND);
	record_put(s, &(struct shared_record){
			  .kind = SHARED_OF_NODE, .is_ending = true });
	return (ERR_OK);
}

/* The node stays for its sessions. The leader removes it once it is idle. */
static enum err
end(struct state *s, const struct shared_entry *e UNUSED)
{
	if (state_count(s, TABLE_SHARED) != 1)
		return (ERR_NOT_FOUND);
	record_remove(s, SHARED_OF_NODE, SLICE(""));
	return (ERR_OK);
}

/* --- Registrations. --- */

/* The leader keeps a service and a check on the node of each server. A shared
 * one with such an ID would replace them when it returns to a server. */
static enum err
reserved_refuse(struct state *s, struct slice id, struct slice reserved)
{
	if (!slice_equal_fold(id, reserved))
		return (ERR_OK);
	return (state_refuse(s,
	    "the ID \"%.*s\" is reserved for the servers, so it cannot be "
	    "shared",
	    SLICE_ARGS(id)));
}

/* Store a check of an instance on a node, with the status that it is given. */
static enum err
check_store(struct state *s, struct slice node, struct slice service_id,
    struct health_check check)
{
	check.node = node;
	check.service_id = service_id;
	check.indexes = (struct raft_index){ 0 };
	if (reserved_refuse(s, check.check_id, SERF_CHECK_ID) != ERR_OK ||
	    withdrawal_guard(s, node, check.check_id) != ERR_OK)
		return (ERR_REFUSED);
	if (check_set(s, &check) != ERR_OK)
		return (state_refuse_in(s, "failed inserting check: "));
	return (ERR_OK);
}

static enum err
check_define(
    struct state *s, struct slice service_id, const struct shared_check *c)
{
	if (c->type != NULL)
		record_put(s, &(struct shared_record){ .kind = SHARED_OF_CHECK,
				  .id = c->check.check_id,
				  .type = c->type });
	else
		record_remove(s, SHARED_OF_CHECK, c->check.check_id);
	return (check_store(s, SHARED_NODE, service_id, c->check));
}

/* As at an agent, a check that is registered again keeps its result. */
static enum err
checks_register(
    struct state *s, struct slice service_id, const struct shared_entry *e)
{
	for (size_t i = 0; i < e->checks.count; i++) {
		struct shared_check c = e->checks.items[i];
		const struct row *old =
		    check_find(s, &s->arena, SHARED_NODE, c.check.check_id);

		if (old != NULL && c.type != NULL) {
			c.check.status = CHECK_OF(old)->status;
			c.check.output = CHECK_OF(old)->output;
		}
		if (check_define(s, service_id, &c) != ERR_OK)
			return (ERR_REFUSED);
	}
	return (ERR_OK);
}

/* Store the check of a row for an instance, whose name and tags it takes. */
static enum err
check_copy(struct state *s, const struct row *row, struct slice node,
    struct slice service_id)
{
	struct health_check check;

	check_to_health_check(CHECK_OF(row), &s->arena, &check);
	return (check_store(s, node, service_id, check));
}

static enum err
service_store(struct state *s, const struct shared_entry *e)
{
	if (reserved_refuse(s, e->service->id, SERVICE_CONSUL) != ERR_OK)
		return (ERR_REFUSED);
	if (service_set(s, SHARED_NODE, e->service) != ERR_OK)
		return (state_refuse_in(s, "failed inserting service: "));
	record_put(s, &(struct shared_record){ .kind = SHARED_OF_SERVICE,
			  .id = e->service->id,
			  .server = e->server });
	return (ERR_OK);
}

/* A check that the entry has written is another row than before. */
static enum err
instance_register(struct state *s, const struct shared_entry *e)
{
	struct slice id = e->service->id;
	struct row_list before = checks_of(s, &s->arena, SHARED_NODE, id);

	if (sharing_mode(s, &s->arena) != SHARING_ON &&
	    sharing_service_find(s, &s->arena, id) == NULL)
		return (ERR_NOT_FOUND);
	if (service_store(s, e) != ERR_OK ||
	    checks_register(s, id, e) != ERR_OK)
		return (ERR_REFUSED);
	for (size_t i = 0; i < before.count; i++) {
		struct row *row = before.items[i];

		if (state_find_same(s, row) != row)
			continue;
		if (e->replaces_checks)
			check_delete(s, row);
		else if (check_copy(s, row, SHARED_NODE, id) != ERR_OK)
			return (ERR_REFUSED);
	}
	return (ERR_OK);
}

static enum err
deregister(struct state *s, const struct shared_entry *e)
{
	struct row *row = sharing_service_find(s, &s->arena, e->id);

	if (row == NULL)
		return (ERR_NOT_FOUND);
	service_delete(s, row);
	return (ERR_OK);
}

static enum err
check_add(struct state *s, const struct shared_entry *e)
{
	const struct row *row = sharing_service_find(s, &s->arena, e->id);

	if (row == NULL)
		return (ERR_NOT_FOUND);
	for (size_t i = 0; i < e->checks.count; i++)
		if (e->checks.items[i].type == NULL)
			return (state_refuse(s,
			    "the instance \"%.*s\" is shared, so it cannot "
			    "have a check that runs a command, is an alias, or "
			    "connects to the server's own machine",
			    SLICE_ARGS(e->id)));
	return (checks_register(s, SERVICE_OF(row)->id, e));
}

static enum err
check_remove(struct state *s, const struct shared_entry *e)
{
	struct row *row = sharing_check_find(s, &s->arena, e->id);

	if (row == NULL || withdrawal_holds(s, &s->arena, SHARED_NODE, e->id))
		return (ERR_NOT_FOUND);
	check_delete(s, row);
	return (ERR_OK);
}

/* --- Maintenance mode. --- */

static struct row *
maintenance_find(struct state *s, struct slice id)
{
	return (check_find(s, &s->arena, SHARED_NODE,
	    arena_printf(
		&s->arena, SERVICE_MAINTENANCE_PREFIX "%.*s", SLICE_ARGS(id))));
}

/* As at an agent, the first reason stays, and another check with that ID is
 * replaced. */
static enum err
maintain(struct state *s, const struct shared_entry *e)
{
	const struct row *row = sharing_service_find(s, &s->arena, e->id);
	const struct row *old = maintenance_find(s, e->id);

	if (row == NULL)
		return (ERR_NOT_FOUND);
	if (old != NULL && slice_is(CHECK_OF(old)->type, "maintenance"))
		return (ERR_OK);
	return (checks_register(s, SERVICE_OF(row)->id, e));
}

static enum err
resume(struct state *s, const struct shared_entry *e)
{
	struct row *old = maintenance_find(s, e->id);

	if (sharing_service_find(s, &s->arena, e->id) == NULL)
		return (ERR_NOT_FOUND);
	if (old != NULL)
		check_delete(s, old);
	return (ERR_OK);
}

/* --- Moves between a server and the cluster. --- */

static bool
is_same_instance(const struct row *row, const struct node_service *service)
{
	return (slice_equal(SERVICE_OF(row)->id, service->id) &&
		slice_equal(SERVICE_OF(row)->name, service->service) &&
		slice_equal(SERVICE_OF(row)->address, service->address) &&
		SERVICE_OF(row)->port == service->port);
}

/* Several servers may have copies of one instance. Behind a load balancer, some
 * of them have missed their heartbeats, so a good status wins. */
static enum err
check_adopt(struct state *s, struct slice id, const struct shared_check *c)
{
	const struct row *old =
	    check_find(s, &s->arena, SHARED_NODE, c->check.check_id);

	if (old != NULL && !slice_equal(CHECK_OF(old)->service_id, id))
		return (state_refuse(s,
		    "another shared instance has the check ID \"%.*s\"",
		    SLICE_ARGS(c->check.check_id)));
	if (old != NULL && !slice_equal(CHECK_OF(old)->status, CRITICAL))
		return (ERR_OK);
	return (check_define(s, id, c));
}

static enum err
adopt(struct state *s, const struct shared_entry *e)
{
	struct slice id = e->service->id;
	const struct row *old = service_find(s, &s->arena, SHARED_NODE, id);
	struct row *copy = service_find(s, &s->arena, e->server, id);

	if (sharing_mode(s, &s->arena) != SHARING_ON ||
	    slice_equal_fold(e->server, SHARED_NODE))
		return (ERR_NOT_FOUND);
	if (old != NULL && !is_same_instance(old, e->service))
		return (state_refuse(s, "another shared instance has this ID"));
	if (sharing_has_sessions(s, &s->arena, e->server, id))
		return (state_refuse(s, "a session depends on its checks"));
	if (sharing_service_find(s, &s->arena, id) == NULL &&
	    service_store(s, e) != ERR_OK)
		return (ERR_REFUSED);
	for (size_t i = 0; i < e->checks.count; i++)
		if (check_adopt(s, id, &e->checks.items[i]) != ERR_OK)
			return (ERR_REFUSED);
	if (copy != NULL && is_same_instance(copy, e->service)) {
		withdrawal_move(s, SERVICE_OF(copy), SHARED_NODE);
		service_delete(s, copy);
	}
	return (ERR_OK);
}

/* The server repeats the entry if it has missed the answer. */
static enum err
release(struct state *s, const struct shared_entry *e)
{
	struct slice id = e->service->id;
	struct row *row = sharing_service_find(s, &s->arena, id);
	struct row_list checks = checks_of(s, &s->arena, SHARED_NODE, id);
	struct node_service service;

	if (row == NULL)
		return (service_find(s, &s->arena, e->server, id) != NULL
			    ? ERR_OK
			    : ERR_NOT_FOUND);
	if (sharing_mode(s, &s->arena) != SHARING_ENDING ||
	    slice_equal_fold(e->server, SHARED_NODE) ||
	    SERVICE_OF(row)->indexes.modify_index !=
		e->service->indexes.modify_index ||
	    sharing_has_sessions(s, &s->arena, SHARED_NODE, id))
		return (ERR_NOT_FOUND);
	service_to_node_service(SERVICE_OF(row), &s->arena, &service);
	if (service_set(s, e->server, &service) != ERR_OK)
		return (state_refuse_in(s, "failed inserting service: "));
	for (size_t i = 0; i < checks.count; i++)
		if (check_copy(s, checks.items[i], e->server, id) != ERR_OK)
			return (ERR_REFUSED);
	withdrawal_move(s, SERVICE_OF(row), e->server);
	service_delete(s, row);
	return (ERR_OK);
}

/* --- Results. --- */

/* A result that was under way must not reach a later check with its ID. */
static enum err
report(struct state *s, const struct shared_entry *e)
{
	for (size_t i = 0; i < e->checks.count; i++) {
		const struct health_check *new = &e->checks.items[i].check;
		const struct row *row =
		    sharing_check_find(s, &s->arena, new->check_id);

		if (row == NULL || new->status.size == 0 ||
		    record_row(s, &s->arena, SHARED_OF_CHECK, new->check_id) ==
			NULL ||
		    CHECK_OF(row)->indexes.create_index !=
			new->indexes.create_index)
			continue;
		if (!slice_equal(CHECK_OF(row)->status, new->status) ||
		    !slice_equal(CHECK_OF(row)->output, new->output))
			check_set_result(s, row, new->status, new->output);
	}
	return (ERR_OK);
}

static enum err
reap(struct state *s, const struct shared_entry *e)
{
	struct row_list checks = checks_of(s, &s->arena, SHARED_NODE, e->id);

	for (size_t i = 0; i < checks.count; i++)
		if (slice_equal(CHECK_OF(checks.items[i])->status, CRITICAL))
			return (deregister(s, e));
	return (ERR_NOT_FOUND);
}

/* --- Entries. --- */

/* clang-format off */
static const struct operation {
	const char *name;
	operation_fn *apply;
	bool needs_service;
} operations[] = {
	{ "begin",        begin,             false },
	{ "wind-down",    wind_down,         false },
	{ "end",          end,               false },
	{ "register",     instance_register, true },
	{ "deregister",   deregister,        false },
	{ "add-check",    check_add,         false },
	{ "remove-check", check_remove,      false },
	{ "maintain",     maintain,          false },
	{ "resume",       resume,            false },
	{ "adopt",        adopt,             true },
	{ "release",      release,           true },
	{ "report",       report,            false },
	{ "reap",         reap,              false },
};
/* clang-format on */

enum err
sharing_apply(struct state *s, const struct shared_entry *e, bool *is_done)
{
	for (size_t i = 0; i < COUNT_OF(operations); i++) {
		const struct operation *op = &operations[i];
		enum err err;

		if (!slice_is(e->op, op->name))
			continue;
		if (op->needs_service &&
		    (e->service == NULL || e->service->id.size == 0 ||
			e->service->service.size == 0))
			return (state_refuse(s, "Missing service"));
		err = op->apply(s, e);
		*is_done = err == ERR_OK;
		return (err == ERR_NOT_FOUND ? ERR_OK : err);
	}
	return (state_refuse(
	    s, "Invalid shared operation '%.*s'", SLICE_ARGS(e->op)));
}

/* --- Following other entries. --- */

/* Returns whether a row is the shared node, or a check of that node itself. */
static bool
is_of_node(const struct row *row)
{
	if (row != NULL && row->table == TABLE_NODES)
		return (slice_equal_fold(NODE_OF(row)->node, SHARED_NODE));
	return (row != NULL && row->table == TABLE_CHECKS &&
		CHECK_OF(row)->service_id.size == 0 &&
		slice_equal_fold(CHECK_OF(row)->node, SHARED_NODE));
}

static void
removal_follow(struct state *s, const struct row *old)
{
	if (old->table == TABLE_SERVICES &&
	    slice_equal_fold(SERVICE_OF(old)->node, SHARED_NODE) &&
	    state_find_same(s, old) == NULL)
		record_remove(s, SHARED_OF_SERVICE, SERVICE_OF(old)->id);
	if (old->table == TABLE_CHECKS &&
	    slice_equal_fold(CHECK_OF(old)->node, SHARED_NODE) &&
	    state_find_same(s, old) == NULL)
		record_remove(s, SHARED_OF_CHECK, CHECK_OF(old)->id);
}

static bool
is_recorded_as(struct state *s, struct slice kind, struct slice id)
{
	const struct shared_record *record =
	    sharing_find(s, &s->arena, kind, id);

	return (record != NULL && slice_equal(record->id, id));
}

/* Returns whether a row that has a record still fits it. The catalog finds IDs
 * in any case, but healthd runs a check only under one spelling. */
static bool
fits_record(struct state *s, const struct row *row)
{
	if (row->table == TABLE_SERVICES &&
	    sharing_service_find(s, &s->arena, SERVICE_OF(row)->id) == row)
		return (
		    is_recorded_as(s, SHARED_OF_SERVICE, SERVICE_OF(row)->id));
	if (row->table != TABLE_CHECKS ||
	    record_row(s, &s->arena, SHARED_OF_CHECK, CHECK_OF(row)->id) ==
		NULL ||
	    check_find(s, &s->arena, SHARED_NODE, CHECK_OF(row)->id) != row)
		return (true);
	return (
	    is_recorded_as(s, SHARED_OF_CHECK, CHECK_OF(row)->id) &&
	    is_recorded_as(s, SHARED_OF_SERVICE, CHECK_OF(row)->service_id));
}

enum err
sharing_follow(struct state *s)
{
	size_t count = s->change_count;
	bool has_changed_node = false;

	if (state_count(s, TABLE_SHARED) == 0)
		return (ERR_OK);
	for (size_t i = 0; i < count; i++) {
		struct change c = s->changes[i];

		has_changed_node |= is_of_node(c.old) || is_of_node(c.new);
		if (c.new == NULL)
			removal_follow(s, c.old);
		else if (!is_of_node(c.new) && !fits_record(s, c.new))
			return (state_refuse(s,
			    "a shared service or check keeps the spelling "
			    "of its ID, and a shared check needs a shared "
			    "service"));
	}
	if (!has_changed_node || node_is_ours(s, &s->arena))
		return (ERR_OK);
	return (state_refuse(s,
	    "the node %.*s holds the shared services, so it cannot be removed, "
	    "and takes no ID and no checks of its own",
	    SLICE_ARGS(SHARED_NODE)));
}
