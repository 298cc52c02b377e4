/* Destinations outside the catalog; see destinations.h. */
#include "catalogd/catalogd.h"
#include "catalogd/core/catalog/service.h"
#include "catalogd/core/mesh/entries.h"
#include "catalogd/core/store/index.h"
#include "common/model/mesh/destination.h"
#include "destinations.h"

/* Returns the service's entry if that has a Destination, or else NULL. */
static const struct config_entry *
entry_find(const struct state *s, struct arena *arena, struct slice name)
{
	const struct config_entry *e;

	if (btree_count(&s->orders[ORDER_DESTINATIONS]) == 0)
		return (NULL);
	e = entries_find(s, arena, ENTRY_SERVICE_DEFAULTS, name);
	return (entry_has_destination(e) ? e : NULL);
}

const struct config_entry *
destinations_find(struct view *v, struct slice name)
{
	const struct config_entry *e = entry_find(v->state, v->arena, name);
	bool is_there;

	if (e == NULL)
		return (NULL);
	is_there = service_name_is_there(v->state, v->arena, name);
	view_raise(v, index_of_service(v->state, name, is_there, false));
	return (is_there ? NULL : e);
}

/* Returns the entry with a Destination that the row is or belongs to, or NULL.
 */
static const struct config_entry *
entry_of_row(struct catalogd *c, const struct row *row)
{
	if (row != NULL && row->table == TABLE_SERVICES)
		return (
		    entry_find(c->state, &c->scratch, SERVICE_OF(row)->name));
	if (row != NULL && row->table == TABLE_ENTRIES &&
	    entry_has_destination(ENTRY_OF(row)))
		return (ENTRY_OF(row));
	return (NULL);
}

static void
row_notify(struct catalogd *c, const struct row *row)
{
	const struct config_entry *e = entry_of_row(c, row);

	if (e == NULL)
		return;
	watch_fire(c, thing_of(WATCH_DESTINATIONS, SLICE("")), SLICE(""));
	watch_fire(
	    c, thing_of(WATCH_MESH, KEY(&c->scratch, e->name)), SLICE(""));
}

void
destinations_notify(struct catalogd *c)
{
	for (size_t i = 0; i < c->state->change_count; i++) {
		row_notify(c, c->state->changes[i].old);
		row_notify(c, c->state->changes[i].new);
	}
}
