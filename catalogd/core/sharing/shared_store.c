/*
 * Stores registrations; see shared_store.h.
 *
 * Tests  tests/catalogd/machine_nodes_test.c
 */
#include <stdlib.h>

#include "catalogd/core/catalog/check.h"
#include "catalogd/core/catalog/node.h"
#include "catalogd/core/catalog/service.h"
#include "catalogd/core/catalog/traffic_mark.h"
#include "common/model/maintenance_id.h"
#include "earlier.h"
#include "replicas.h"
#include "shared_nodes.h"
#include "shared_store.h"

/* --- Storing checks. --- */

/* The checks of one instance that have another ID in the catalog, sorted by the
 * IDs of their registrations. An instance may have thousands, so each is found
 * by a binary search. */
struct renamed_checks {
	struct renamed_check {
		struct slice given_id; /* must be first */
		struct slice id;
	} *items;
	size_t count;
	struct slice node;
};

static struct renamed_checks
renamed_list(struct state *s, const struct placement *p)
{
	struct row_list checks =
	    sharing_checks_of(s, &s->arena, p->node, p->id);
	struct renamed_checks list = { .node = p->node,
		.items = arena_array(
		    &s->arena, checks.count + 1, sizeof(*list.items)) };

	for (size_t i = 0; i < checks.count; i++) {
		const struct shared_record *record =
		    sharing_record_of(s, &s->arena, checks.items[i]);

		if (record != NULL && record->given_id.size > 0)
			list.items[list.count++] =
			    (struct renamed_check){ record->given_id,
				    record->id };
	}
	qsort(list.items, list.count, sizeof(*list.items), slice_order);
	return (list);
}

/* Returns the row of the renamed check with a given ID, or NULL. */
static struct row *
renamed_find(
    struct state *s, const struct renamed_checks *list, struct slice id)
{
	const struct renamed_check *found = bsearch(
	    &id, list->items, list->count, sizeof(*list->items), slice_order);

	return (found != NULL ? check_find(s, &s->arena, list->node, found->id)
			      : NULL);
}

/* Returns the ID in the catalog for a check, and removes its rival. A check that
 * passes to another address leaves its status behind. */
static struct slice
check_place(struct state *s, const struct placement *p,
    const struct renamed_checks *renamed, const struct shared_check *c)
{
	struct slice id = c->check.check_id, named;
	struct row *row = renamed_find(s, renamed, id);

	if (p->is_old)
		return (old_entries_check_id(s, p, row, c));
	if (row != NULL)
		return (CHECK_OF(row)->id);
	if (maintenance_id_parse(id, &named))
		return (id);
	row = placement_rival(s, &s->arena, p, c);
	if (row != NULL &&
	    (row != check_find(s, &s->arena, p->node, id) ||
		!replicas_same_address(
		    sharing_service_of(s, &s->arena, row)->address,
		    p->address)))
		check_delete(s, row);
	if (placement_takes_check_id(s, &s->arena, p, c))
		return (id);
	return (replicas_free_id(
	    s, &s->arena, TABLE_CHECKS, p->node, id, p->address));
}

/* Store a check and its record under an ID of the catalog. */
static enum err
check_define(struct state *s, const struct placement *p, struct shared_check c,
    struct slice id)
{
	if (c.type != NULL)
		sharing_record_put(
		    s, &(struct shared_record){ .kind = SHARED_OF_CHECK,
			   .node = p->node,
			   .id = id,
			   .type = c.type,
			   .given_id = slice_equal(c.given_id, id) ? SLICE("")
								   : c.given_id,
			   .owner = p->owner });
	else
		sharing_record_remove(s, SHARED_OF_CHECK, p->node, id);
	c.check.check_id = id;
	return (sharing_check_store(s, p->node, p->id, c.check));
}

/* Returns whether a check has the ID of maintenance mode for the instance that
 * an entry names. */
static bool
is_own_maintenance(const struct shared_entry *e, struct slice check_id)
{
	struct slice named;

	return (maintenance_id_parse(check_id, &named) && named.size > 0 &&
		slice_equal(named, slice_is_among(e->op, "register adopt")
				       ? e->service->id
				       : e->id));
}

/* A tool may register a renamed check again under its ID in the catalog. */
static struct slice
given_id_kept(struct state *s, const struct placement *p, struct slice id)
{
	const struct shared_record *record =
	    sharing_find(s, &s->arena, SHARED_OF_CHECK, p->node, id);

	return (
	    record != NULL && p->is_old ? slice_or(record->given_id, id) : id);
}

/* As at an agent, a check that is registered again keeps its result, unless the
 * instance has a new address. */
static enum err
checks_register(struct state *s, const struct placement *p,
    const struct shared_entry *e, bool keeps_results)
{
	struct renamed_checks renamed = renamed_list(s, p);
	bool has_replicas = sharing_has_replicas(s, &s->arena);

	for (size_t i = 0; i < e->checks.count; i++) {
		struct shared_check c = e->checks.items[i];
		struct slice id = c.check.check_id;
		const struct row *old;

		if (has_replicas && is_own_maintenance(e, id))
			id = c.check.check_id =
			    replicas_maintenance_id(&s->arena, p->id);
		else if (has_replicas)
			id = check_place(s, p, &renamed, &c);
		c.given_id = slice_equal(id, c.check.check_id)
				 ? given_id_kept(s, p, id)
				 : c.check.check_id;
		old = check_find(s, &s->arena, p->node, id);
		if (old != NULL && c.type != NULL && keeps_results) {
			c.check.status = CHECK_OF(old)->status;
			c.check.output = CHECK_OF(old)->output;
		}
		if (p->is_old)
			old_entries_unbury(
			    s, TABLE_CHECKS, c.given_id, e->caller.address);
		if (check_define(s, p, c, id) != ERR_OK)
			return (ERR_REFUSED);
	}
	return (ERR_OK);
}

enum err
shared_store_checks(
    struct state *s, const struct placement *p, const struct shared_entry *e)
{
	if (checks_register(s, p, e, true) != ERR_OK)
		return (ERR_REFUSED);
	return (p->is_old ? ERR_OK : earlier_settle(s, p->node, p->id));
}

/* --- Storing instances. --- */

/* Note who has sent a host name that is confirmed for another machine. */
static void
sender_note(struct state *s, const struct placement *p, struct slice caller)
{
	if (p->owner.size > 0 && caller.size > 0 &&
	    !slice_equal(p->owner, caller) && !ip_is_valid(p->address))
		sharing_record_put(
		    s, &(struct shared_record){ .kind = SHARED_OF_SENDER,
			   .node = p->node,
			   .id = p->id,
			   .given_id = caller });
	else if (p->updated != NULL)
		sharing_record_remove(s, SHARED_OF_SENDER, p->node, p->id);
}

/* `is_new` says that the instance has not had this place and address before. */
static enum err
service_define(struct state *s, const struct placement *p,
    const struct shared_entry *e, bool is_new)
{
	struct node_service service = *e->service;
	bool was_earlier =
	    !is_new && !p->is_old &&
	    sharing_record_of(s, &s->arena, p->updated)->is_earlier;
	bool is_earlier = was_earlier && earlier_remains(s, p->updated);

	service.id = p->id;
	if (shared_nodes_provide(s, p->node, p->address) != ERR_OK ||
	    sharing_service_store(s, p->node, &service) != ERR_OK)
		return (ERR_REFUSED);
	sharing_record_put(s,
	    &(struct shared_record){ .kind = SHARED_OF_SERVICE,
		.node = p->node,
		.id = p->id,
		.server = e->server,
		.given_id = p->given_id,
		.owner = p->owner,
		.is_earlier = is_earlier,
		.is_caller_local =
		    e->is_caller_local && sharing_has_replicas(s, &s->arena) });
	if (p->is_old)
		return (ERR_OK);
	sender_note(s, p, e->caller.address);
	return (is_new || was_earlier != is_earlier ? earlier_note_arrival(s, p)
						    : ERR_OK);
}

/* Make a check a new row that has not passed yet. So no result of the former
 * address that is under way can reach it. */
static enum err
check_restart(struct state *s, struct row *row)
{
	struct health_check check;

	check_to_health_check(CHECK_OF(row), &s->arena, &check);
	check.status = CRITICAL;
	check.output = SLICE("");
	check_delete(s, row);
	return (sharing_check_store(s, check.node, check.service_id, check));
}

/* Give the checks of an instance its new owner. With a new address they also
 * begin anew. */
static enum err
instance_pass(struct state *s, const struct placement *p, bool has_moved)
{
	struct row_list checks =
	    sharing_checks_of(s, &s->arena, p->node, p->id);

	for (size_t i = 0; i < checks.count; i++) {
		const struct shared_record *old =
		    sharing_record_of(s, &s->arena, checks.items[i]);
		struct shared_record new;

		if (old == NULL)
			continue;
		new = *old;
		new.owner = p->owner;
		sharing_record_put(s, &new);
		if (has_moved && check_restart(s, checks.items[i]) != ERR_OK)
			return (ERR_REFUSED);
	}
	return (ERR_OK);
}

/* Remove an instance from its former place. Its traffic mark goes along, unless
 * that is bound to the former address. */
static void
former_leave(struct state *s, const struct placement *p)
{
	const struct service_row *former = SERVICE_OF(p->former);
	const struct traffic_mark *w =
	    traffic_mark_covering(s, &s->arena, former);

	if (w != NULL && w->bound_to.size == 0)
		traffic_mark_move(s, former, p->node, p->id);
	service_delete(s, p->former);
}

/* Deal with what the state has of an instance. A registration ends a hold. */
static enum err
place_prepare(struct state *s, const struct placement *p, bool has_moved)
{
	struct row *hold;

	if (p->is_old && old_entries_make_room(s, p, has_moved) != ERR_OK)
		return (ERR_REFUSED);
	if (p->former != NULL)
		former_leave(s, p);
	if (p->updated == NULL || !sharing_has_replicas(s, &s->arena))
		return (ERR_OK);
	if (!p->is_old &&
	    (hold = sharing_added_find(s, &s->arena, SHARED_HOLD_PREFIX,
		 SERVICE_OF(p->updated))) != NULL)
		check_delete(s, hold);
	return (instance_pass(s, p, has_moved));
}

/* Update or remove those of an instance's checks that an entry has not written.
 * One that it has written is another row than before. */
static enum err
checks_sweep(struct state *s, const struct placement *p,
    const struct shared_entry *e, struct row_list before)
{
	struct slice port =
	    sharing_added_id(&s->arena, SHARED_PORT_PREFIX, p->id);

	for (size_t i = 0; i < before.count; i++) {
		struct row *row = before.items[i];

		if (state_find_same(s, row) != row)
			continue;
		if (e->replaces_checks &&
		    (p->is_old || !slice_equal(CHECK_OF(row)->id, port)))
			check_delete(s, row);
		else if (sharing_check_copy(s, row, p->node, p->id) != ERR_OK)
			return (ERR_REFUSED);
	}
	return (p->is_old ? ERR_OK : earlier_settle(s, p->node, p->id));
}

enum err
shared_store_instance(
    struct state *s, const struct placement *p, const struct shared_entry *e)
{
	const struct shared_entry carried =
	    placement_carried(s, &s->arena, p, e);
	bool has_moved =
	    p->updated != NULL && sharing_has_replicas(s, &s->arena) &&
	    !replicas_same_address(SERVICE_OF(p->updated)->address, p->address);
	struct row_list before;

	if (place_prepare(s, p, has_moved) != ERR_OK)
		return (ERR_REFUSED);
	if (p->is_old)
		old_entries_unbury(
		    s, TABLE_SERVICES, e->service->id, e->caller.address);
	before = sharing_checks_of(s, &s->arena, p->node, p->id);
	if (service_define(s, p, e, p->updated == NULL || has_moved) != ERR_OK)
		return (ERR_REFUSED);
	if (p->former != NULL) {
		if (checks_register(s, p, &carried, false) != ERR_OK)
			return (ERR_REFUSED);
		before = sharing_checks_of(s, &s->arena, p->node, p->id);
	}
	if (checks_register(s, p, e, !has_moved && p->former == NULL) != ERR_OK)
		return (ERR_REFUSED);
	return (checks_sweep(s, p, e, before));
}

/* --- Copies that servers hand over. --- */

/* Returns the ID in the catalog for a check of a copy. */
static struct slice
copy_check_id(struct state *s, const struct placement *p,
    const struct renamed_checks *renamed, const struct shared_entry *e,
    struct slice id)
{
	const struct row *row = renamed_find(s, renamed, id);

	if (row != NULL)
		return (CHECK_OF(row)->id);
	if (p->given_id.size > 0 && is_own_maintenance(e, id))
		return (replicas_maintenance_id(&s->arena, p->id));
	row = check_find(s, &s->arena, p->node, id);
	if (row == NULL || slice_equal(CHECK_OF(row)->service_id, p->id) ||
	    !sharing_has_replicas(s, &s->arena) || !place_is_distinct(e))
		return (id);
	return (replicas_free_id(
	    s, &s->arena, TABLE_CHECKS, p->node, id, p->address));
}

/* Several servers may have copies of one instance. Behind a load balancer, some
 * of them have missed their heartbeats, so a good status wins. */
enum err
shared_store_copy(
    struct state *s, const struct placement *p, const struct shared_entry *e)
{
	struct renamed_checks renamed = renamed_list(s, p);

	if (p->updated == NULL && service_define(s, p, e, true) != ERR_OK)
		return (ERR_REFUSED);
	for (size_t i = 0; i < e->checks.count; i++) {
		struct shared_check c = e->checks.items[i];
		struct slice id =
		    copy_check_id(s, p, &renamed, e, c.check.check_id);
		const struct row *old = check_find(s, &s->arena, p->node, id);

		if (old != NULL &&
		    !slice_equal(CHECK_OF(old)->service_id, p->id))
			return (state_refuse(s,
			    "another shared instance has the check ID \"%.*s\"",
			    SLICE_ARGS(id)));
		if (old != NULL &&
		    !slice_equal(CHECK_OF(old)->status, CRITICAL))
			continue;
		c.given_id = c.check.check_id;
		if (check_define(s, p, c, id) != ERR_OK)
			return (ERR_REFUSED);
	}
	return (p->is_old ? ERR_OK : earlier_settle(s, p->node, p->id));
}
