/* What a server may give to the cluster; see shareable.h. */
#include "common/base/ip.h"
#include "definition.h"
#include "shareable.h"
#include "sidecar.h"
#include "target.h"

/* A target without a port is a Unix socket, or one that cannot be judged. */
bool
shareable_check(const struct check_type *check)
{
	enum check_kind kind = check_kind_of(check);
	struct host_and_port target = target_of_check(check);

	if (!shared_can_run(check))
		return (false);
	return (kind == CHECK_TTL ||
		(target.port.size > 0 && !ip_is_loopback_host(target.host)));
}

bool
shareable_definition(const struct service_definition *d, struct arena *arena)
{
	struct check_types checks = definition_checks(d, arena);

	if (ip_is_loopback_host(d->address) || d->kind.size > 0 ||
	    d->proxy != NULL ||
	    (d->connect != NULL && d->connect->sidecar_service != NULL))
		return (false);
	for (size_t i = 0; i < checks.count; i++)
		if (!shareable_check(&checks.items[i]))
			return (false);
	return (true);
}

static bool
is_aliased(const struct local *l, struct slice id)
{
	for (size_t i = 0; i < l->aliases.count; i++) {
		const struct local_check *c = (void *)l->aliases.rows[i];

		if (!c->mark.is_deleted &&
		    slice_equal(c->type.alias_service, id))
			return (true);
	}
	return (false);
}

bool
shareable_service(const struct local *l, const struct local_service *s)
{
	const struct local_check *c;

	if (s->mark.is_deleted || s->source != SOURCE_API ||
	    s->service.kind.size > 0 ||
	    ip_is_loopback_host(s->service.address) ||
	    sidecar_find(l, s->row.id) != NULL || is_aliased(l, s->row.id))
		return (false);
	for (size_t i = 0; (c = local_check_of(l, s->row.id, i)) != NULL; i++)
		if (!c->mark.is_deleted &&
		    (c->source == SOURCE_FILE || c->is_stand_in ||
			(c->kind != CHECK_MAINTENANCE &&
			    !shareable_check(&c->type))))
			return (false);
	return (true);
}

static void
check_append(struct local_check *c, struct shared_entry *e)
{
	e->checks.items[e->checks.count++] = (struct shared_check){
		.check = c->check,
		.type = c->kind != CHECK_MAINTENANCE ? &c->type : NULL,
	};
}

void
shareable_of_arrivals(
    struct arrivals *a, struct arena *arena, struct shared_entry *e)
{
	e->service = a->service != NULL ? &a->service->service : NULL;
	e->replaces_checks = a->replaces_checks;
	e->checks.items =
	    arena_array(arena, a->check_count + 1, sizeof(*e->checks.items));
	for (size_t i = 0; i < a->check_count; i++)
		check_append(a->checks[i], e);
}

void
shareable_of_service(const struct local *l, struct local_service *s,
    struct arena *arena, struct shared_entry *e)
{
	struct local_check *c;
	size_t count = 0;

	while (local_check_of(l, s->row.id, count) != NULL)
		count++;
	e->service = &s->service;
	e->checks.items =
	    arena_array(arena, count + 1, sizeof(*e->checks.items));
	for (size_t i = 0; (c = local_check_of(l, s->row.id, i)) != NULL; i++)
		if (!c->mark.is_deleted)
			check_append(c, e);
}
