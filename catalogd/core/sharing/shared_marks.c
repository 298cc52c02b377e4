/* Traffic marks that are bound to an address; see shared_marks.h. */
#include "catalogd/core/catalog/service.h"
#include "replicas.h"
#include "shared_marks.h"
#include "shared_names.h"

/* --- Requests. --- */

/* Returns whether a request names the instance for which a traffic mark waits on
 * a machine's node. */
static bool
is_named(struct arena *arena, const struct traffic_mark *w,
    const struct traffic_mark_request *q)
{
	struct slice name = q->service_id;
	size_t at = slice_find_last(name, '@');

	if (!slice_equal_fold(q->node, SHARED_NODE) &&
	    !slice_equal_fold(q->node, w->node))
		return (false);
	if (slice_equal(name, w->service_id))
		return (shared_id_has_address(
		    name, slice_tail(w->node, SHARED_NODE_PREFIX.size)));
	return (at != SIZE_MAX &&
		slice_equal(slice_head(name, at), w->service_id) &&
		slice_equal_fold(
		    shared_node_of(arena, slice_tail(name, at + 1)), w->node));
}

/* A traffic mark that waits under the name must remain within reach, also if an
 * instance of another service has that name now. */
struct traffic_mark_request
shared_marks_request(const struct state *s, struct arena *arena,
    const struct traffic_mark_request *request)
{
	struct traffic_mark_request q = *request;
	struct row *row = shared_names_resolve(
	    s, arena, TABLE_SERVICES, q.node, q.service_id);

	if (!q.is_enabled && state_first(s, ORDER_TRAFFIC_MARKS,
				 KEY(arena, q.node, q.service_id)) != NULL)
		return (q);
	if (row != NULL) {
		q.node = SERVICE_OF(row)->node;
		q.service_id = SERVICE_OF(row)->id;
	} else if (!q.is_enabled && sharing_has_nodes(s, arena) &&
		   service_find(s, arena, q.node, q.service_id) == NULL) {
		STATE_EACH(s, ORDER_TRAFFIC_MARKS, SHARED_NODE_PREFIX, row)
			if (is_named(arena, TRAFFIC_MARK_OF(row), request)) {
				q.node = TRAFFIC_MARK_OF(row)->node;
				q.service_id = TRAFFIC_MARK_OF(row)->service_id;
			}
	}
	return (q);
}

struct slice
shared_marks_binding(const struct state *s, struct arena *arena,
    const struct traffic_mark *w, struct slice asked)
{
	const struct row *instance = traffic_mark_instance(s, arena, w);
	const struct row *old = state_find(s, ORDER_TRAFFIC_MARKS,
	    KEY(arena, w->node, w->service_id, w->service_name));

	if (instance != NULL &&
	    shared_names_match(s, arena, SERVICE_OF(instance), asked)) {
		struct slice name =
		    shared_names_of(s, arena, SERVICE_OF(instance));

		if (name.size <= TRAFFIC_MARK_ID_MAX)
			return (name);
	}
	return (old != NULL ? TRAFFIC_MARK_OF(old)->bound_to : SLICE(""));
}

/* --- Entries. --- */

static bool
is_bound_to(const struct state *s, struct arena *arena,
    const struct traffic_mark *w, const struct row *instance)
{
	return (
	    instance != NULL &&
	    slice_equal_fold(SERVICE_OF(instance)->name, w->service_name) &&
	    shared_names_match(s, arena, SERVICE_OF(instance), w->bound_to));
}

/* The present key comes first, since the name does not find a replica whose ID
 * had to be made unique (replicas_free_id()). */
struct slice
shared_marks_id(
    const struct state *s, struct arena *arena, const struct traffic_mark *w)
{
	size_t at = slice_find_last(w->bound_to, '@');
	const struct row *row;

	if (w->bound_to.size == 0 ||
	    is_bound_to(s, arena, w, traffic_mark_instance(s, arena, w)))
		return (w->service_id);
	row = service_find(s, arena, w->node, w->bound_to);
	if (row == NULL && at != SIZE_MAX)
		row = replicas_on_node(s, arena, TABLE_SERVICES, w->node,
		    slice_head(w->bound_to, at),
		    slice_tail(w->bound_to, at + 1));
	return (
	    is_bound_to(s, arena, w, row) ? SERVICE_OF(row)->id : w->bound_to);
}

/* Move the traffic mark with this key, if there is one, to where it belongs. */
static void
settle(struct state *s, struct slice node, struct slice id, struct slice name)
{
	const struct service_row key = { .node = node, .id = id, .name = name };
	const struct row *row =
	    state_find(s, ORDER_TRAFFIC_MARKS, KEY(&s->arena, node, id, name));
	struct slice wanted;

	if (row == NULL)
		return;
	wanted = shared_marks_id(s, &s->arena, TRAFFIC_MARK_OF(row));
	if (!slice_equal_fold(wanted, id))
		traffic_mark_move(s, &key, node, wanted);
}

/* A traffic mark leaves an instance that has gone or has another address now.
 * In the second case a renaming may have taken it along. */
static void
departure_follow(struct state *s, struct change c)
{
	if (c.old != NULL && c.old->table == TABLE_SERVICES)
		settle(s, SERVICE_OF(c.old)->node, SERVICE_OF(c.old)->id,
		    SERVICE_OF(c.old)->name);
	else if (c.new != NULL && c.new->table == TABLE_TRAFFIC_MARKS)
		settle(s, TRAFFIC_MARK_OF(c.new)->node,
		    TRAFFIC_MARK_OF(c.new)->service_id,
		    TRAFFIC_MARK_OF(c.new)->service_name);
}

void
shared_marks_leave(struct state *s, const struct service_row *service,
    const struct shared_record *record)
{
	if (record->node.size == 0 && record->owner.size > 0 &&
	    record->given_id.size == 0 && sharing_has_nodes(s, &s->arena) &&
	    !shared_id_has_address(service->id, service->address))
		traffic_mark_move(s, service, SHARED_NODE,
		    replicas_free_id(s, &s->arena, TABLE_SERVICES, SHARED_NODE,
			service->id, service->address));
}

/* Give a new instance the traffic mark that waits under an ID of the common
 * node, if there is one. */
static void
waiting_take(
    struct state *s, const struct service_row *service, struct slice id)
{
	const struct service_row key = {
		.node = SHARED_NODE, .id = id, .name = service->name
	};

	if (service_find(s, &s->arena, SHARED_NODE, id) == NULL)
		traffic_mark_move(s, &key, service->node, service->id);
}

static void
arrival_follow(struct state *s, struct change c)
{
	const struct service_row *service;
	struct slice name;

	if (c.new == NULL || c.new->table != TABLE_SERVICES)
		return;
	service = SERVICE_OF(c.new);
	if (c.old == NULL && sharing_has_nodes(s, &s->arena) &&
	    sharing_record_of(s, &s->arena, c.new) != NULL) {
		name = sharing_given_id(s, &s->arena, c.new);
		waiting_take(s, service, name);
		waiting_take(s, service,
		    replicas_name(&s->arena, name, service->address));
	}
	if ((name = shared_names_of(s, &s->arena, service)).size > 0)
		settle(s, service->node, name, service->name);
}

/* Departures come first, as one replica may take the ID of another. */
void
shared_marks_follow(struct state *s)
{
	size_t count = s->change_count;

	if (state_count(s, TABLE_TRAFFIC_MARKS) == 0 ||
	    state_count(s, TABLE_SHARED) == 0)
		return;
	for (size_t i = 0; i < count; i++)
		departure_follow(s, s->changes[i]);
	for (size_t i = 0; i < count; i++)
		arrival_follow(s, s->changes[i]);
}
