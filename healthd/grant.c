/* Keeps a change within its grant; see grant.h. */
#include <string.h>

#include "common/model/errors.h"
#include "grant.h"

static void
need(struct grant *g, struct slice name)
{
	size_t count = g->needed.count;
	struct slice *items;

	if (!g->is_judged || slices_have(&g->needed, name))
		return;
	items = arena_array(&g->call->arena, count + 1, sizeof(*items));
	if (count > 0)
		memcpy(items, g->needed.items, count * sizeof(*items));
	items[count] = arena_copy(&g->call->arena, name);
	g->needed = (struct slice_list){ items, count + 1 };
}

void
grant_need_service(struct grant *g, const struct service_definition *d)
{
	const struct local_service *old =
	    local_service_find(g->local, d->id.size > 0 ? d->id : d->name);

	need(g, d->name);
	if (old != NULL)
		need(g, old->service.service);
	if (slice_is(d->kind, "connect-proxy") && d->proxy != NULL)
		need(g, d->proxy->destination_service_name);
}

/* List the owner of the check's ID. That is the owner of the check that has it
 * now, and for an ID of maintenance mode also the service or node it names. */
static void
need_id(struct grant *g, const struct health_check *check)
{
	const struct local_check *old =
	    local_check_find(g->local, check->check_id);
	const struct local_service *named;
	struct slice id;

	if (old != NULL)
		need(g, old->check.service_name);
	if (!maintenance_id_parse(check->check_id, &id) ||
	    slice_equal(id, check->service_id))
		return;
	named = local_service_find(g->local, id);
	need(g, named != NULL ? named->service.service : SLICE(""));
}

/* Consul lets the checks of a new service replace those of any other. */
void
grant_need_checks(struct grant *g, const struct arrivals *a)
{
	for (size_t i = 0; i < a->check_count; i++)
		need_id(g, &a->checks[i]->check);
}

bool
grant_is_complete(const struct grant *g)
{
	for (size_t i = 0; i < g->needed.count; i++)
		if (!slices_have(&g->granted, g->needed.items[i]))
			return (false);
	return (true);
}

bool
grant_suffices(struct grant *g)
{
	const struct agent_needs reply = { g->needed };

	if (grant_is_complete(g))
		return (true);
	call_answer(g->call, &agent_needs_type, &reply);
	return (false);
}

bool
grant_has_service(struct grant g, struct slice id)
{
	const struct local_service *s = local_service_find(g.local, id);

	if (s != NULL)
		need(&g, s->service.service);
	else if (g.is_judged) {
		call_fail(g.call, "%s{\"%.*s\" {}}%.*s",
		    error_text(ERROR_NO_SERVICE), SLICE_ARGS(id),
		    SLICE_ARGS(g.hint));
		return (false);
	}
	return (grant_suffices(&g));
}

bool
grant_has_check(struct grant g, struct slice id)
{
	const struct local_check *c = local_check_find(g.local, id);

	if (c != NULL)
		need(&g, c->check.service_name);
	else if (g.is_judged) {
		call_fail(g.call, "%s\"%.*s\"%.*s", error_text(ERROR_NO_CHECK),
		    SLICE_ARGS(id), SLICE_ARGS(g.hint));
		return (false);
	}
	return (grant_suffices(&g));
}

bool
grant_has_new_check(struct grant g, const struct health_check *check)
{
	const struct local_service *s =
	    local_service_find(g.local, check->service_id);

	need(&g, s != NULL ? s->service.service : SLICE(""));
	need_id(&g, check);
	return (grant_suffices(&g));
}

bool
grant_has_name(struct grant g, struct slice name)
{
	need(&g, name);
	return (grant_suffices(&g));
}

/* The reply replaces the granted names, so it repeats them. */
enum grant_answer
grant_ask(struct grant g, struct slice name)
{
	if (g.is_refused)
		return (GRANT_NO);
	if (!g.is_judged || slices_have(&g.granted, name))
		return (GRANT_YES);
	g.needed = g.granted;
	need(&g, name);
	call_answer(g.call, &agent_needs_type,
	    (&(struct agent_needs){ .names = g.needed, .is_question = true }));
	return (GRANT_ASKED);
}
