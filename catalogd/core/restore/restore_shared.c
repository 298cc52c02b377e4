/* Keeps the running shared instances across a restore; see restore_shared.h. */
#include "restore_shared.h"

#include <assert.h>
#include <sys/param.h>

#include "catalogd/core/catalog/check.h"
#include "catalogd/core/catalog/node.h"
#include "catalogd/core/catalog/service.h"
#include "catalogd/core/catalog/session.h"
#include "catalogd/core/catalog/traffic_mark.h"
#include "catalogd/core/sharing/replicas.h"
#include "catalogd/core/sharing/shared_marks.h"
#include "catalogd/core/sharing/shared_nodes.h"
#include "catalogd/core/sharing/sharing.h"
#include "catalogd/core/store/index.h"
#include "catalogd/core/store/tree.h"
#include "common/model/amended_line.h"

#define UNPROVEN \
	SLICE("Restored from a backup, and not known to be running since")
#define HELD                                                                 \
	SLICE("Restored from a backup, and no check shows whether it still " \
	      "runs. If it does, end this maintenance mode. If not, "        \
	      "deregister the instance.")

/* The first parts of the keys in `marks`. */
#define MARK_INSTANCE SLICE("instance") /* running; ID, address */
#define MARK_SERVICE  SLICE("service")	/* an ID of a running instance */
#define MARK_CHECK    SLICE("check")	/* an ID of a check of one */

/* What becomes of an instance that only the backup has. */
enum fate { FATE_CRITICAL, FATE_HELD, FATE_ALONE, FATE_LEFT_OUT, FATE_COUNT };

static const char *const fate_words[FATE_COUNT] = {
	[FATE_CRITICAL] = "critical until their checks pass",
	[FATE_HELD] = "in maintenance mode until you disable it, because they "
		      "have no check",
	[FATE_ALONE] = "receiving traffic without a check, because the service "
		       "has no other instance",
	[FATE_LEFT_OUT] = "skipped, because their ID is already in use",
};

struct merging {
	const struct state *present; /* lent */
	struct state *to;	     /* lent */
	struct state backup;	     /* a copy of `to` as it was */
	struct arena *arena;	     /* lent */
	struct tree marks;	     /* in the arena */
	struct row_list running;     /* services of `present` */
	size_t counts[FATE_COUNT];
	struct buf lists[FATE_COUNT];
};

bool
restore_shared_applies(const struct running *r)
{
	return (r->is_configured || state_count(r->present, TABLE_SHARED) > 0 ||
		state_count(r->restored, TABLE_SHARED) > 0);
}

/* --- Finding. --- */

/* Returns the node of a row that an order has under the name of its node. */
static struct slice
node_of_row(const struct row *row)
{
	if (row->table == TABLE_NODES)
		return (NODE_OF(row)->node);
	if (row->table == TABLE_SESSIONS)
		return (SESSION_OF(row)->node);
	if (row->table == TABLE_TRAFFIC_MARKS)
		return (TRAFFIC_MARK_OF(row)->node);
	return (sharing_node_of(row));
}

/* Visit the rows that such an order has on the shared nodes of a state. */
#define SHARED_EACH(m, state, order, row)          \
	STATE_EACH(state, order, SHARED_NODE, row) \
		if (sharing_has_node(state, (m)->arena, node_of_row(row)))

static bool
is_marked(const struct merging *m, struct slice key)
{
	return (tree_find(&m->marks, key) != NULL);
}

static void
mark_add(struct merging *m, struct slice key)
{
	struct link *mark;

	if (is_marked(m, key))
		return;
	mark = arena_alloc(m->arena, sizeof(*mark));
	mark->key = key;
	tree_put(&m->marks, mark);
}

/* Returns the ID under which a service or check of a node was registered. */
static struct slice
given_id_of(const struct merging *m, const struct state *s, struct slice kind,
    struct slice node, struct slice id)
{
	const struct shared_record *record =
	    sharing_find(s, m->arena, kind, node, id);

	return (record != NULL ? slice_or(record->given_id, id) : id);
}

static bool
is_shared(const struct merging *m, const struct state *s, const struct row *row)
{
	return (sharing_service_find(s, m->arena, SERVICE_OF(row)->node,
		    SERVICE_OF(row)->id) == row);
}

/* Returns whether the servers run a check of an instance of the backup. */
static bool
is_checked(const struct merging *m, const struct service_row *service)
{
	struct slice prefix = KEY(m->arena, service->node, service->id);
	struct row *row;

	STATE_EACH(&m->backup, ORDER_CHECKS_BY_SERVICE, prefix, row)
		if (sharing_record_of(&m->backup, m->arena, row) != NULL)
			return (true);
	return (false);
}

/* --- The running instances. --- */

static void
running_add(struct merging *m, struct row *row)
{
	const struct service_row *service = SERVICE_OF(row);
	struct slice prefix = KEY(m->arena, service->node, service->id);
	struct slice given = given_id_of(
	    m, m->present, SHARED_OF_SERVICE, service->node, service->id);
	struct row *check;

	m->running.items[m->running.count++] = row;
	mark_add(m, KEY(m->arena, MARK_INSTANCE, given, service->address));
	mark_add(
	    m, KEY(m->arena, MARK_INSTANCE, service->id, service->address));
	mark_add(m, KEY(m->arena, MARK_SERVICE, given));
	mark_add(m, KEY(m->arena, MARK_SERVICE, service->id));
	STATE_EACH(m->present, ORDER_CHECKS_BY_SERVICE, prefix, check) {
		struct slice id = CHECK_OF(check)->id;

		given = given_id_of(
		    m, m->present, SHARED_OF_CHECK, service->node, id);
		mark_add(m, KEY(m->arena, MARK_CHECK, given));
		mark_add(m, KEY(m->arena, MARK_CHECK, id));
	}
}

static bool
has_returned(const struct merging *m, const struct service_row *service)
{
	return (service_find(m->present, m->arena, service->node,
		    SERVICE_CONSUL) != NULL &&
		state_first(&m->backup, ORDER_SERVICES_BY_NAME,
		    sharing_name_prefix(m->arena, service->name)) != NULL);
}

static void
running_find(struct merging *m)
{
	bool is_on = sharing_mode(m->present, m->arena) == SHARING_ON;
	struct slice prefix = is_on ? SHARED_NODE : SLICE("");
	size_t most =
	    btree_sum(&m->present->orders[ORDER_SERVICES], prefix).count;
	struct row *row;

	m->running.items =
	    arena_array(m->arena, most + 1, sizeof(struct row *));
	STATE_EACH(m->present, ORDER_SERVICES, prefix, row)
		if (is_shared(m, m->present, row) ||
		    (!is_on && has_returned(m, SERVICE_OF(row))))
			running_add(m, row);
}

/* Returns whether an instance of the backup is one of those that run. */
static bool
is_running(const struct merging *m, const struct service_row *service)
{
	struct slice given = given_id_of(
	    m, &m->backup, SHARED_OF_SERVICE, service->node, service->id);

	return (is_marked(
		    m, KEY(m->arena, MARK_INSTANCE, given, service->address)) ||
		is_marked(m, KEY(m->arena, MARK_INSTANCE, service->id,
				 service->address)));
}

/* Returns whether a running instance uses an ID of a row of the backup. On a
 * machine's node, only that node counts. */
static bool
id_is_used(const struct merging *m, struct slice mark, struct slice kind,
    struct slice node, struct slice id)
{
	struct slice given = given_id_of(m, &m->backup, kind, node, id);

	if (shared_node_is_of_machine(node))
		return ((slice_equal(kind, SHARED_OF_CHECK) ? check_find
							    : service_find)(
			    m->present, m->arena, node, id) != NULL);
	return (is_marked(m, KEY(m->arena, mark, id)) ||
		is_marked(m, KEY(m->arena, mark, given)));
}

static bool
collides(const struct merging *m, const struct service_row *service)
{
	struct slice prefix = KEY(m->arena, service->node, service->id);
	struct row *row;

	STATE_EACH(&m->backup, ORDER_CHECKS_BY_SERVICE, prefix, row)
		if (id_is_used(m, MARK_CHECK, SHARED_OF_CHECK, service->node,
			CHECK_OF(row)->id))
			return (true);
	return (id_is_used(
	    m, MARK_SERVICE, SHARED_OF_SERVICE, service->node, service->id));
}

/* Returns whether the ID of an instance's maintenance mode is free for it. */
static bool
can_be_held(const struct merging *m, const struct service_row *service)
{
	struct slice id = replicas_maintenance_id(m->arena, service->id);
	const struct row *old =
	    check_find(&m->backup, m->arena, service->node, id);

	return (
	    id.size <= NAME_BYTES_MAX &&
	    !id_is_used(m, MARK_CHECK, SHARED_OF_CHECK, service->node, id) &&
	    (old == NULL ||
		slice_equal_fold(CHECK_OF(old)->service_id, service->id)));
}

/* --- The report. --- */

/* Instances with checks need nothing from the operator, and are only counted.
 */
static void
fate_note(struct merging *m, enum fate fate, const struct service_row *service)
{
	struct buf *list = &m->lists[fate];

	if (m->counts[fate]++ >= RUNNING_LISTED_MAX || fate == FATE_CRITICAL)
		return;
	buf_put_text(list, AMENDED_SHARED_PREFIX "  ");
	buf_put_quoted(list, service->id);
	buf_put_text(list, " of ");
	buf_put_quoted(list, service->name);
	buf_put_text(list, " at ");
	buf_put_quoted(list, service->address);
	buf_put_text(list, "\n");
}

/* This frees the lists. */
static void
tell(struct merging *m, struct buf *out)
{
	buf_printf(out,
	    AMENDED_SHARED_PREFIX "the restore kept running instances: %zu\n",
	    m->running.count);
	for (enum fate fate = 0; fate < FATE_COUNT; fate++) {
		size_t count = m->counts[fate];

		if (count > 0)
			buf_printf(out,
			    AMENDED_SHARED_PREFIX
			    "instances that exist only in the snapshot and are "
			    "%s: %zu\n",
			    fate_words[fate], count);
		buf_put_slice(out, buf_slice(&m->lists[fate]));
		if (m->lists[fate].size > 0 && count > RUNNING_LISTED_MAX)
			buf_printf(out,
			    AMENDED_SHARED_PREFIX "  and %zu more\n",
			    count - RUNNING_LISTED_MAX);
		buf_deinit(&m->lists[fate]);
	}
}

/* --- What the backup loses. --- */

static void
instances_drop(struct merging *m)
{
	struct row *row;

	SHARED_EACH(m, &m->backup, ORDER_SERVICES, row) {
		const struct service_row *service = SERVICE_OF(row);
		bool is_unchecked =
		    is_shared(m, &m->backup, row) && !is_checked(m, service);

		if (is_running(m, service)) {
			service_delete(m->to, row);
		} else if (collides(m, service) ||
			   (is_unchecked && !can_be_held(m, service))) {
			fate_note(m, FATE_LEFT_OUT, service);
			service_delete(m->to, row);
		}
	}
}

/* A backup from before sharing has the instances on the nodes of servers. */
static void
copies_drop(struct merging *m, struct slice server)
{
	struct slice prefix = KEY(m->arena, server);
	struct row *row, *traffic_mark;

	STATE_EACH(&m->backup, ORDER_SERVICES, prefix, row) {
		const struct service_row *copy = SERVICE_OF(row);

		if (!is_running(m, copy) ||
		    state_find_same(m->present, row) != NULL ||
		    state_find_same(m->to, row) != row)
			continue;
		traffic_mark = state_find(m->to, ORDER_TRAFFIC_MARKS,
		    KEY(m->arena, server, copy->id, copy->name));
		if (traffic_mark != NULL)
			state_remove(m->to, traffic_mark);
		service_delete(m->to, row);
	}
}

static void
traffic_marks_drop(struct merging *m)
{
	struct row *row;

	SHARED_EACH(m, &m->backup, ORDER_TRAFFIC_MARKS, row)
		if (traffic_mark_instance(
			m->to, m->arena, TRAFFIC_MARK_OF(row)) == NULL)
			state_remove(m->to, row);
}

/* Only the records of the remaining instances and checks stay. */
static void
records_drop(struct merging *m)
{
	struct row *row;

	STATE_EACH(&m->backup, ORDER_SHARED, SLICE(""), row) {
		const struct shared_record *r = SHARED_OF(row);
		struct slice node = sharing_record_node(r);
		const struct row *subject = NULL;

		if (slice_equal(r->kind, SHARED_OF_CHECK))
			subject = check_find(m->to, m->arena, node, r->id);
		else if (slice_equal(r->kind, SHARED_OF_SERVICE) ||
			 slice_equal(r->kind, SHARED_OF_LATEST) ||
			 slice_equal(r->kind, SHARED_OF_SENDER))
			subject = service_find(m->to, m->arena, node, r->id);
		if (subject == NULL)
			state_remove(m->to, row);
	}
}

/* --- What it gains. --- */

/* Store a check of the present state as a snapshot would: with its indexes. */
static void
check_keep(struct merging *m, const struct row *row)
{
	struct health_check check;
	enum err err;

	check_to_health_check(CHECK_OF(row), m->arena, &check);
	check.has_passed = CHECK_OF(row)->has_passed;
	m->to->is_loading = true;
	err = check_set(m->to, &check);
	m->to->is_loading = false;
	assert(err == ERR_OK); /* its node and service exist */
}

static void
traffic_mark_keep(struct merging *m, const struct traffic_mark *w)
{
	struct traffic_mark_entry set = { .op = SLICE("set"),
		.traffic_mark = *w };

	set.traffic_mark.service_id = shared_marks_id(m->to, m->arena, w);
	/* That is refused if the instance is not registered at present. */
	if (traffic_mark_apply(m->to, &set) != ERR_OK)
		state_put(m->to, row_of_plain(TABLE_TRAFFIC_MARKS, w));
}

/* An instance of a server stays out if the backup lacks that server, or has
 * something else in its place. The server registers it again by itself. */
static void
instance_keep(struct merging *m, const struct row *row)
{
	const struct service_row *ours = SERVICE_OF(row);
	struct slice prefix = KEY(m->arena, ours->node, ours->id);
	const struct traffic_mark *w =
	    traffic_mark_covering(m->present, m->arena, ours);
	struct node_service service;
	struct row *check;
	enum err err;

	if (state_find_same(m->to, row) != NULL)
		return;
	service_to_node_service(ours, m->arena, &service);
	m->to->is_loading = true;
	err = service_set(m->to, ours->node, &service);
	m->to->is_loading = false;
	if (err != ERR_OK)
		return;
	STATE_EACH(m->present, ORDER_CHECKS_BY_SERVICE, prefix, check)
		check_keep(m, check);
	if (w != NULL && !sharing_has_node(m->present, m->arena, ours->node))
		traffic_mark_keep(m, w);
}

/* The backup may lack a node, or have an ordinary one of that name. */
static void
node_keep(struct merging *m, const struct node *node)
{
	struct slice prefix = KEY(m->arena, node->node, SLICE(""));
	struct row *row;

	state_put(m->to, row_of_node(node));
	STATE_EACH(&m->backup, ORDER_CHECKS_BY_SERVICE, prefix, row)
		if (!slice_equal(CHECK_OF(row)->id, SHARED_NODE_CHECK))
			check_delete(m->to, row);
	STATE_EACH(m->present, ORDER_CHECKS_BY_SERVICE, prefix, row)
		check_keep(m, row);
}

static void
nodes_keep(struct merging *m)
{
	struct row *row;

	if (sharing_mode(m->present, m->arena) == SHARING_OFF)
		return;
	SHARED_EACH(m, m->present, ORDER_NODES, row)
		node_keep(m, NODE_OF(row));
}

/* Remove those nodes of machines that a state has, and that are empty now. */
static void
nodes_drop(struct merging *m, const struct state *of)
{
	struct row *row;

	SHARED_EACH(m, of, ORDER_NODES, row)
		if (shared_node_is_of_machine(NODE_OF(row)->node) &&
		    shared_nodes_is_empty(m->to, m->arena, NODE_OF(row)->node))
			node_delete(m->to, NODE_OF(row)->node);
}

/* While sharing is off, the backup's instances return to single servers. The
 * records need the settings that they were made with, whichever state they come from. */
static void
records_keep(struct merging *m, bool is_configured)
{
	const struct shared_record *ours =
	    sharing_settings(m->present, m->arena);
	const struct shared_record *theirs =
	    sharing_settings(&m->backup, m->arena);
	struct shared_record node;
	struct row *row;

	STATE_EACH(m->present, ORDER_SHARED, SLICE(""), row)
		state_put(m->to, row_of_plain(TABLE_SHARED, SHARED_OF(row)));
	if (theirs == NULL)
		return;
	node = ours != NULL ? *ours : *theirs;
	node.has_replicas |= theirs->has_replicas;
	node.has_nodes |= theirs->has_nodes;
	if (ours == NULL)
		node.is_ending = !is_configured;
	state_put(m->to, row_of_plain(TABLE_SHARED, &node));
}

/* --- Sessions. --- */

/* Take out the sessions that go on, without their locks, so that they outlast
 * the removal of the backup's checks. The journal forgets that, or the checks
 * that follow these sessions would turn critical. */
static void
sessions_set_aside(struct merging *m)
{
	struct row *row;

	SHARED_EACH(m, &m->backup, ORDER_SESSIONS_BY_NODE, row)
		if (state_find_same(m->present, row) != NULL)
			state_remove(m->to, row);
	state_begin(m->to, m->to->index);
}

/* Only the present row names the checks of a replica that was renamed since.
 * session_create() finds out whether they all exist and are not critical. */
static void
sessions_put_back(struct merging *m)
{
	struct row *row;

	SHARED_EACH(m, &m->backup, ORDER_SESSIONS_BY_NODE, row) {
		const struct row *ours = state_find_same(m->present, row);
		enum err err;

		if (ours == NULL)
			continue;
		err = session_create(m->to, SESSION_OF(ours));
		state_put(m->to, row_of_session(SESSION_OF(ours)));
		if (err != ERR_OK)
			session_destroy(m->to, state_find_same(m->to, row));
	}
}

/* --- Instances that only the backup has. --- */

/* The checks begin anew, so that no floor counts them as having passed. */
static void
checks_doubt(struct merging *m, const struct service_row *service)
{
	struct slice prefix = KEY(m->arena, service->node, service->id);
	struct health_check check;
	struct row *row;
	enum err err;

	STATE_EACH(&m->backup, ORDER_CHECKS_BY_SERVICE, prefix, row) {
		if (sharing_record_of(&m->backup, m->arena, row) == NULL)
			continue;
		check_to_health_check(CHECK_OF(row), m->arena, &check);
		check.status = CRITICAL;
		check.output = UNPROVEN;
		check_delete(m->to, state_find_same(m->to, row));
		err = check_set(m->to, &check);
		assert(err == ERR_OK); /* its node and service exist */
	}
}

/* If the instance was in maintenance mode before, the first reason stays. */
static void
hold(struct merging *m, const struct service_row *service)
{
	const struct health_check check = { .node = service->node,
		.check_id = replicas_maintenance_id(m->arena, service->id),
		.name = SLICE("Service Maintenance Mode"),
		.status = CRITICAL,
		.notes = HELD,
		.service_id = service->id,
		.type = SLICE("maintenance") };
	const struct row *old =
	    check_find(m->to, m->arena, service->node, check.check_id);
	enum err err;

	if (old != NULL && slice_equal(CHECK_OF(old)->status, CRITICAL))
		return;
	err = check_set(m->to, &check);
	assert(err == ERR_OK); /* its node and service exist */
}

static void
leftovers_doubt(struct merging *m)
{
	struct row *row;

	SHARED_EACH(m, &m->backup, ORDER_SERVICES, row) {
		const struct service_row *service = SERVICE_OF(row);

		if (!is_shared(m, m->to, row))
			continue;
		if (is_checked(m, service)) {
			checks_doubt(m, service);
			fate_note(m, FATE_CRITICAL, service);
		} else if (service_name_is_there(
			       m->present, m->arena, service->name)) {
			hold(m, service);
			fate_note(m, FATE_HELD, service);
		} else {
			fate_note(m, FATE_ALONE, service);
		}
	}
}

/* --- The whole. --- */

static void
merge(struct merging *m, bool is_configured)
{
	struct slice servers = KEY(m->arena, SERVICE_CONSUL);
	struct row *row;

	sessions_set_aside(m);
	nodes_keep(m);
	instances_drop(m);
	STATE_EACH(&m->backup, ORDER_SERVICES_BY_NAME, servers, row)
		if (!sharing_has_node(
			&m->backup, m->arena, SERVICE_OF(row)->node))
			copies_drop(m, SERVICE_OF(row)->node);
	traffic_marks_drop(m);
	records_drop(m);
	records_keep(m, is_configured);
	for (size_t i = 0; i < m->running.count; i++)
		instance_keep(m, m->running.items[i]);
	leftovers_doubt(m);
	SHARED_EACH(m, m->present, ORDER_TRAFFIC_MARKS, row)
		traffic_mark_keep(m, TRAFFIC_MARK_OF(row));
	sessions_put_back(m);
}

/* A watch may hold any index of the present state, and would sleep through a
 * change to a lower one. */
static void
indexes_raise(struct state *s)
{
	struct row *row;

	STATE_EACH(s, ORDER_NODES, SHARED_NODE, row)
		node_raise_services(s, NODE_OF(row)->node);
	index_raise(s, INDEX_NODES);
	index_raise(s, INDEX_SERVICES);
	index_raise(s, INDEX_CHECKS);
	index_raise(s, INDEX_EXTINCTION);
}

/* The restore itself gets an index that is at least the one used here. */
void
restore_shared_keep(const struct running *r, struct buf *lines)
{
	struct arena arena = {};
	struct merging m = {
		.present = r->present, .to = r->restored, .arena = &arena
	};

	state_begin(m.to, MAX(m.to->index, m.present->index) + 1);
	state_init_copy(&m.backup, m.to);
	tree_init(&m.marks);
	running_find(&m);
	if (m.running.count > 0 || r->is_own) {
		merge(&m, r->is_configured);
		tell(&m, lines);
	} else {
		nodes_keep(&m);
		records_keep(&m, r->is_configured);
	}
	nodes_drop(&m, &m.backup);
	nodes_drop(&m, m.present);
	sessions_update_checks(m.to);
	indexes_raise(m.to);
	state_deinit(&m.backup);
	arena_deinit(&arena);
	state_begin(m.to, m.to->index);
}
