/*
 * Turns the rows of the catalog into instances; see deployment.h.
 *
 * Tests  tests/proconsul/deploy_test.c
 */
#include "common/model/floor.h"
#include "common/model/maintenance_id.h"
#include "common/model/shared_name.h"
#include "common/model/shared_types.h"
#include "common/model/traffic_mark_types.h"
#include "deployment.h"

static bool
is_mark(const struct health_check *c)
{
	struct slice id;

	return (traffic_mark_is_check(c->check_id) ||
		maintenance_id_parse(c->check_id, &id));
}

static bool
is_of_service(const struct health_check *c)
{
	return (c->service_id.size > 0 && !is_mark(c));
}

static bool
is_whole(const struct check_service_node *row)
{
	return (row->node != nullptr && row->service != nullptr);
}

/* A proxy that names no instance belongs to the one whose port it feeds. */
static bool
is_sidecar_of(const struct check_service_node *proxy,
    const struct check_service_node *row)
{
	const struct connect_proxy_config *p;

	if (!is_whole(proxy) ||
	    !slice_is(proxy->service->kind, "connect-proxy") ||
	    !slice_equal_fold(proxy->node->node, row->node->node))
		return (false);
	p = &proxy->service->proxy;
	if (p->destination_service_id.size == 0)
		return (p->local_service_port == row->service->port);
	return (slice_equal_fold(p->destination_service_id, row->service->id));
}

/* The catalog repeats a traffic mark under the ID of maintenance mode. */
static void
marks_read(struct instance *one, const struct check_service_node *row)
{
	for (size_t i = 0; i < row->checks.count; i++) {
		const struct health_check *c = &row->checks.items[i];

		if (c->service_id.size == 0 || !is_mark(c))
			continue;
		if (deploy_machine_of(c->notes).size == 0) {
			if (one->mark == MARK_NONE)
				one->mark = MARK_OPERATOR;
			if (traffic_mark_is_check(c->check_id))
				one->hold = c;
		} else if (one->mark != MARK_DEPLOYMENT ||
			   one->is_in_maintenance) {
			one->mark = MARK_DEPLOYMENT;
			one->is_in_maintenance =
			    !traffic_mark_is_check(c->check_id);
		}
	}
}

static void
checks_add(struct instance *one, const struct check_service_node *row)
{
	for (size_t i = 0; i < row->checks.count; i++)
		if (is_of_service(&row->checks.items[i]))
			one->checks[one->check_count++] = &row->checks.items[i];
}

static void
checks_read(struct instance *one, const struct check_service_node *row,
    const struct survey_rows *rows, struct arena *arena)
{
	size_t most = row->checks.count + 1;

	for (size_t i = 0; i < rows->sidecar_count; i++)
		if (is_sidecar_of(&rows->sidecars[i], row))
			most += rows->sidecars[i].checks.count;
	one->checks = arena_array(arena, most, sizeof(*one->checks));
	checks_add(one, row);
	one->own_check_count = one->check_count;
	for (size_t i = 0; i < rows->sidecar_count; i++)
		if (is_sidecar_of(&rows->sidecars[i], row))
			checks_add(one, &rows->sidecars[i]);
}

static struct instance
instance_of_row(const struct check_service_node *row, struct arena *arena)
{
	const struct node_service *s = row->service;
	struct instance one = { .node = row->node->node,
		.machine = row->node->node,
		.address = slice_or(s->address, row->node->address),
		.port = s->port,
		.id = s->id,
		.name = s->id,
		.is_registered = true };

	for (size_t i = 0; i < row->checks.count; i++)
		one.is_shared |= slice_equal(
		    row->checks.items[i].check_id, SHARED_NODE_CHECK);
	if (one.is_shared) {
		one.machine = one.address;
		one.name = shared_name_of(arena, one.node, s->id, one.address);
	}
	/* On the node of many machines, a plain ID may pass to another one. */
	if (slice_equal(one.node, SHARED_NODE))
		one.id = one.name;
	marks_read(&one, row);
	return (one);
}

static bool
has_working_sidecars(const struct instance *one)
{
	for (size_t i = one->own_check_count; i < one->check_count; i++)
		if (slice_is(one->checks[i]->status, "critical"))
			return (false);
	return (true);
}

static void
rows_add(struct survey *s, const struct survey_rows *rows, struct arena *arena)
{
	struct floor lenient = {}, strict = { .is_only_passing = true };

	floor_judge(&lenient, rows->instances, rows->instance_count);
	floor_judge(&strict, rows->instances, rows->instance_count);
	for (size_t i = 0; i < rows->instance_count; i++) {
		const struct check_service_node *row = &rows->instances[i];
		struct instance *one = &s->instances[s->count];

		if (!is_whole(row))
			continue;
		*one = instance_of_row(row, arena);
		one->service = s->service;
		checks_read(one, row, rows, arena);
		one->gets_traffic = floor_admits(&lenient, row);
		one->serves =
		    floor_admits(&strict, row) && has_working_sidecars(one);
		s->count++;
	}
}

/* The rows are newer than the marks, so they decide about their instances. */
static void
mark_add(struct survey *s, const struct traffic_mark *w, struct arena *arena)
{
	struct instance one = { .service = s->service,
		.node = w->node,
		.machine = deploy_machine_of(w->reason),
		.id = slice_or(w->bound_to, w->service_id),
		.mark = MARK_DEPLOYMENT };

	if (one.machine.size == 0 ||
	    !slice_equal_fold(w->service_name, s->service))
		return;
	one.is_shared = shared_node_is_any(w->node);
	one.name = shared_name_of(arena, one.node, one.id, one.machine);
	for (size_t i = 0; i < s->count; i++)
		if (slice_equal_fold(s->instances[i].node, one.node) &&
		    slice_equal_fold(s->instances[i].id, one.id))
			return;
	s->instances[s->count++] = one;
}

void
survey_fill(
    struct survey *s, const struct survey_rows *rows, struct arena *arena)
{
	s->instances = arena_array(arena,
	    rows->instance_count + rows->mark_count + 1, sizeof(*s->instances));
	s->count = 0;
	rows_add(s, rows, arena);
	for (size_t i = 0; i < rows->mark_count; i++)
		mark_add(s, &rows->marks[i].traffic_mark, arena);
}

bool
instance_has_result(const struct instance *one, const struct health_check *c,
    const struct check_result *r)
{
	if (!one->is_shared)
		return (slice_equal(r->check_id, c->check_id));
	return (r->create_index == c->indexes.create_index &&
		slice_equal(r->address, one->address));
}

bool
instance_has_status(const struct instance *one, const char *status)
{
	for (size_t i = 0; i < one->own_check_count; i++)
		if (slice_is(one->checks[i]->status, status))
			return (true);
	return (false);
}
