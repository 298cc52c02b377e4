/* Deregistrations that are not saved yet; see removals.h. */
#include <stdlib.h>

#include "common/base/xmalloc.h"
#include "healthd.h"
#include "removals.h"

/* Returns the name of an entry's service, or NULL if the table lacks the ID. */
static const struct slice *
name_find(const struct local *l, bool is_check, struct slice id)
{
	const struct local_service *s;
	const struct local_check *c;

	if (is_check) {
		c = local_check_find(l, id);
		return (c == NULL ? NULL : &c->check.service_name);
	}
	s = local_service_find(l, id);
	return (s == NULL ? NULL : &s->service.service);
}

static void
entry_remove(struct healthd *h, bool is_check, struct slice id)
{
	if (is_check) {
		local_deregister_check(&h->local, id);
		/* It may have been all that kept its service at this server. */
		h->shared.move.is_due = true;
	} else {
		local_deregister_service(&h->local, id);
	}
	effects_do(h);
}

static void
forget(struct table *table, struct removal *r)
{
	table_remove(table, &r->row);
	arena_deinit(&r->arena);
	free(r);
}

void
removals_add(
    struct healthd *h, bool is_check, struct slice id, struct instant asked)
{
	struct table *table = &h->removals[is_check];
	struct removal *old = (struct removal *)table_find(table, id);
	struct removal *r = xcalloc(1, sizeof(*r));

	r->row.id = arena_copy(&r->arena, id);
	r->name = arena_copy(&r->arena, *name_find(&h->local, is_check, id));
	r->asked = asked;
	if (old != NULL)
		forget(table, old);
	table_insert(table, &r->row);
	entry_remove(h, is_check, id);
}

const struct removal *
removals_find(const struct healthd *h, bool is_check, struct slice id)
{
	return ((struct removal *)table_find(&h->removals[is_check], id));
}

void
removals_end(
    struct healthd *h, bool is_check, struct slice id, struct instant asked)
{
	struct table *table = &h->removals[is_check];
	struct removal *r = (struct removal *)table_find(table, id);

	if (r != NULL && !instant_before(asked, r->asked))
		forget(table, r);
}

/* If the ID has got another name, the caller's rights are judged again in the
 * turn of its deregistration. */
static void
table_follow(struct healthd *h, bool is_check, struct instant registered)
{
	struct table *table = &h->removals[is_check];

	for (size_t i = table->count; i-- > 0;) {
		struct removal *r = (struct removal *)table->rows[i];
		const struct slice *name =
		    name_find(&h->local, is_check, r->row.id);

		if (name == NULL)
			continue;
		if (!instant_before(registered, r->asked))
			forget(table, r);
		else if (slice_equal(*name, r->name))
			entry_remove(h, is_check, r->row.id);
	}
}

void
removals_follow(struct healthd *h, struct instant registered)
{
	table_follow(h, false, registered);
	table_follow(h, true, registered);
}
