/*
 * Handles the checks of configuration files whose service was registered by the
 * API, and is missing.
 *
 * If the service's file is damaged, they wait for it. Otherwise it would lack
 * them once it is registered again, and would look healthy.
 */
#include "common/log/log.h"
#include "healthd.h"

static bool
is_missing(const struct healthd *h, struct slice id)
{
	return (id.size > 0 && local_service_find(&h->local, id) == NULL);
}

static bool
is_damaged(const struct healthd *h, struct slice id)
{
	return (is_missing(h, id) &&
		damage_of(&h->persist.damages, SAVED_KIND_SERVICE, id) != NULL);
}

void
orphans_drop(const struct healthd *h, struct definitions *all, bool drops_all,
    struct arena *arena)
{
	struct check_definition *kept =
	    arena_array(arena, all->check_count, sizeof(*kept));
	size_t count = 0;

	for (size_t i = 0; i < all->check_count; i++) {
		const struct check_definition *c = &all->checks[i];

		if (is_damaged(h, c->service_id))
			continue;
		if (drops_all && is_missing(h, c->service_id))
			log_warn("agent",
			    "Skipped a check because its service is no longer "
			    "registered",
			    "service=%.*s", SLICE_ARGS(c->service_id));
		else
			kept[count++] = *c;
	}
	all->checks = kept;
	all->check_count = count;
}

void
orphans_follow(
    struct healthd *h, const struct definitions *all, struct instant now)
{
	struct table *awaited = &h->orphans.awaited;

	for (size_t i = awaited->count; i-- > 0;) {
		struct row *row = awaited->rows[i];

		if (is_missing(h, row->id))
			continue;
		local_reload_checks_of(&h->local, all, row->id, now);
		table_remove(awaited, row);
	}
	for (size_t i = 0; i < all->check_count; i++) {
		struct slice id = all->checks[i].service_id;
		struct row *row;

		if (!is_damaged(h, id) || table_find(awaited, id) != NULL)
			continue;
		row = arena_alloc(&h->orphans.arena, sizeof(*row));
		*row = (struct row){ .id = arena_copy(&h->orphans.arena, id) };
		table_insert(awaited, row);
	}
}
