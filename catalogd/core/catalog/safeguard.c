/* Limits and floors in the state; see safeguard.h. */
#include "catalogd/core/store/index.h"
#include "safeguard.h"

const struct safeguard *
safeguard_find(const struct state *s, struct arena *arena, struct slice kind,
    struct slice name)
{
	const struct row *row;

	if (state_count(s, TABLE_SAFEGUARDS) == 0)
		return (NULL);
	row = state_find(s, ORDER_SAFEGUARDS, KEY(arena, kind, name));
	return (row != NULL ? SAFEGUARD_OF(row) : NULL);
}

unsigned
safeguard_floor(
    const struct state *s, struct arena *arena, struct slice service)
{
	const struct safeguard *g =
	    safeguard_find(s, arena, SAFEGUARD_SERVICE, service);

	return (g != NULL ? (unsigned)g->percent : 0);
}

bool
safeguards_have_limits(const struct state *s)
{
	return (state_count(s, TABLE_SAFEGUARDS) > 0 &&
		(state_first(s, ORDER_SAFEGUARDS, SAFEGUARD_TOKEN) != NULL ||
		    state_first(s, ORDER_SAFEGUARDS, SAFEGUARD_NODE) != NULL));
}

bool
safeguard_is_expired(const struct safeguard *g, struct wall now)
{
	return (g->expires.is_set &&
		g->expires.seconds <= wire_time_of(now).seconds);
}

/* Raise the indexes of a service and of its proxies, since a floor changes the
 * answers about them. */
static void
floor_announce(struct state *s, struct slice service)
{
	struct slice prefix = KEY(&s->arena, service);
	struct row *row = state_first(s, ORDER_SERVICES_BY_NAME, prefix);

	if (row != NULL)
		index_raise_service(
		    s, SERVICE_OF(row)->name, SERVICE_OF(row)->kind);
	STATE_EACH(s, ORDER_SERVICES_IN_MESH, prefix, row)
		index_raise_service(
		    s, SERVICE_OF(row)->name, SERVICE_OF(row)->kind);
}

enum err
safeguard_apply(struct state *s, const struct safeguard_entry *e)
{
	const struct safeguard *g = &e->safeguard;
	struct row *old =
	    state_find(s, ORDER_SAFEGUARDS, KEY(&s->arena, g->kind, g->name));
	bool is_expiry = slice_is(e->op, "expire");

	if (slice_is(e->op, "set"))
		state_put(s, row_of_plain(TABLE_SAFEGUARDS, g));
	else if (!is_expiry && !slice_is(e->op, "delete"))
		return (state_refuse(s, "Invalid safeguard operation '%.*s'",
		    SLICE_ARGS(e->op)));
	else if (old == NULL ||
		 (is_expiry &&
		     SAFEGUARD_OF(old)->expires.seconds != g->expires.seconds))
		return (ERR_OK);
	else
		state_remove(s, old);
	index_raise(s, INDEX_SAFEGUARDS);
	if (safeguard_is_floor(g))
		floor_announce(s, g->name);
	return (ERR_OK);
}
