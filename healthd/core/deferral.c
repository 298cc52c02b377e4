/*
 * Rows whose pushes wait because of a limit; see deferral.h.
 *
 * Tests  tests/healthd/sync_test.c
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/xmalloc.h"
#include "deferral.h"

struct deferral {
	struct row row;	     /* must be first; points to `id` */
	struct table *table; /* lent */
	struct agenda_entry timer;
	uint8_t id[];
};

void
deferral_begin(
    struct local *l, struct table *table, struct slice id, struct instant until)
{
	struct deferral *d;

	assert(table == &l->deferred_services || table == &l->deferred_checks);
	if (table_find(table, id) != NULL)
		return;
	d = xcalloc(1, sizeof(*d) + id.size);
	d->row.id = slice(memcpy(d->id, id.data, id.size), id.size);
	d->table = table;
	d->timer = (struct agenda_entry){ .kind = AGENDA_DEFERRAL, .owner = d };
	table_insert(table, &d->row);
	agenda_set(&l->agenda, &d->timer, until);
}

void
deferral_end(struct local *l, struct deferral *d)
{
	assert(table_find(d->table, d->row.id) == &d->row);
	agenda_clear(&l->agenda, &d->timer);
	table_remove(d->table, &d->row);
	free(d);
}

void
deferrals_deinit(struct local *l, struct table *table)
{
	while (table->count > 0)
		deferral_end(
		    l, (struct deferral *)table->rows[table->count - 1]);
	table_deinit(table);
}
