/*
 * The view that counts the instances of each service by their health.
 *
 * The state keeps the number of instances of each name, and an order of the
 * checks that do not pass. So this view counts all instances as passing, and
 * then moves those that have such a check. It reads no healthy instance, unless
 * ACLs hide some nodes from the caller.
 *
 * Tests  tests/system/status/happened_test.py
 */
#include <stdlib.h>

#include "catalogd/access/identity.h"
#include "catalogd/access/judge.h"
#include "catalogd/core/store/derived.h"
#include "catalogd/core/store/index.h"
#include "common/model/instance_health.h"
#include "view.h"

/* An instance, and the health that one of its failing checks gives to it. */
struct failure {
	const struct row *instance;
	enum instance_health health;
};

struct failures {
	struct failure *items;
	size_t count, room;
};

static bool
sees(struct view *v, enum resource resource, struct slice name)
{
	bool is_allowed = judge_allows(v->call, resource, name, ACCESS_READ);

	v->has_hidden |= !is_allowed;
	return (is_allowed);
}

/* --- The services. --- */

static uint64_t
visible_count(struct view *v, struct slice name)
{
	struct slice prefix = KEY(v->arena, name);
	uint64_t count = 0;
	struct row *row;

	/* Keys ignore case, but the reply has each spelling. */
	STATE_EACH(v->state, ORDER_SERVICES_BY_NAME, prefix, row)
		count += slice_equal(SERVICE_OF(row)->name, name) &&
			 sees(v, RESOURCE_NODE, SERVICE_OF(row)->node);
	return (count);
}

static int
counts_compare(const void *left, const void *right)
{
	const struct instance_counts *a = left, *b = right;

	return (slice_compare(a->service, b->service));
}

/* List the services, sorted by name, with all their instances as passing. */
static void
services_list(struct view *v)
{
	const struct identity *caller = judge_caller(v->call);
	bool sees_all_nodes =
	    caller == nullptr ||
	    rights_allow_all(caller->rights, RESOURCE_NODE, ACCESS_READ);
	auto all = &((struct indexed_instance_counts *)v->reply)->services;
	bool is_sorted = true;
	size_t room = 0;
	struct row *row;

	all->items = TYPE_EMPTY;
	STATE_EACH(v->state, ORDER_SERVICE_NAMES, SLICE(""), row) {
		struct instance_counts one = { .service = derived_name(row) };

		if (!sees(v, RESOURCE_SERVICE, one.service))
			continue;
		one.passing = sees_all_nodes ? COUNTER_OF(row)->count
					     : visible_count(v, one.service);
		if (one.passing == 0)
			continue;
		is_sorted &=
		    all->count == 0 ||
		    counts_compare(&all->items[all->count - 1], &one) < 0;
		all->items =
		    view_grow(v, all->items, all->count, &room, sizeof(one));
		all->items[all->count++] = one;
	}
	if (!is_sorted)
		qsort(all->items, all->count, sizeof(*all->items),
		    counts_compare);
}

/* --- The instances that do not pass. --- */

/* A check of a node concerns all instances on that node. */
static void
check_add(struct view *v, const struct check_row *check, struct failures *all)
{
	struct slice prefix =
	    check->service_id.size > 0
		? KEY(v->arena, check->node, check->service_id)
		: KEY(v->arena, check->node);
	struct failure one = { .health = instance_health_of_check(
				   check->id, check->status) };
	struct row *row;

	STATE_EACH(v->state, ORDER_SERVICES, prefix, row) {
		one.instance = row;
		all->items = view_grow(
		    v, all->items, all->count, &all->room, sizeof(one));
		all->items[all->count++] = one;
	}
}

/* Puts the failures of an instance together, the gravest first. */
static int
failure_compare(const void *left, const void *right)
{
	const struct failure *a = left, *b = right;

	if (a->instance != b->instance)
		return (
		    (uintptr_t)a->instance < (uintptr_t)b->instance ? -1 : 1);
	return ((int)b->health - (int)a->health);
}

static void
failure_count(struct view *v, const struct failure *failure)
{
	const struct service_row *instance = SERVICE_OF(failure->instance);
	struct indexed_instance_counts *reply = v->reply;
	struct instance_counts *counts =
	    bsearch(&(struct instance_counts){ .service = instance->name },
		reply->services.items, reply->services.count, sizeof(*counts),
		counts_compare);

	if (counts == nullptr || !sees(v, RESOURCE_NODE, instance->node))
		return;
	counts->passing--;
	(*instance_counts_at(counts, failure->health))++;
}

void
view_instance_counts(struct view *v, const struct dc_specific_request *)
{
	static const enum order orders[] = { ORDER_CHECKS_CRITICAL,
		ORDER_CHECKS_WARNING, ORDER_CHECKS_OTHER };
	struct failures all = {};
	struct row *row;

	services_list(v);
	for (size_t i = 0; i < COUNT_OF(orders); i++)
		STATE_EACH(v->state, orders[i], SLICE(""), row)
			check_add(v, CHECK_OF(row), &all);
	if (all.count > 0)
		qsort(
		    all.items, all.count, sizeof(*all.items), failure_compare);
	for (size_t i = 0; i < all.count; i++)
		if (i == 0 ||
		    all.items[i].instance != all.items[i - 1].instance)
			failure_count(v, &all.items[i]);
	v->index = index_of_catalog(v->state, true);
	view_depends(v, GEN_SERVICES_TABLE, SLICE(""));
	view_depends(v, GEN_CHECKS_TABLE, SLICE(""));
	view_shows(v, GEN_NODES_TABLE, SLICE(""));
}
