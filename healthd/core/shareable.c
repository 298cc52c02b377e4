/* What a server may give to the cluster; see shareable.h. */
#include "common/base/ip.h"
#include "definition.h"
#include "shareable.h"
#include "sidecar.h"
#include "target.h"

#define HAS(id, condition) ((condition) ? OBSTACLE_BIT(OBSTACLE_##id) : 0U)

const struct obstacle_row obstacle_rows[OBSTACLE_COUNT] = {
#define X(id, word, text, advice) { word, text, advice },
	OBSTACLES(X)
#undef X
};

/* A target without a port is a Unix socket, or one that cannot be judged. */
static unsigned
obstacles_of_check(const struct check_type *check)
{
	struct host_and_port target = target_of_check(check);

	if (check->alias_node.size > 0 || check->alias_service.size > 0)
		return (OBSTACLE_BIT(OBSTACLE_ALIAS));
	if (!shared_can_run(check))
		return (OBSTACLE_BIT(OBSTACLE_SCRIPT));
	if (check_kind_of(check) == CHECK_TTL)
		return (0);
	if (target.port.size == 0)
		return (OBSTACLE_BIT(OBSTACLE_PORTLESS_CHECK));
	return (HAS(LOOPBACK_CHECK, ip_is_loopback_host(target.host)));
}

bool
shareable_check(const struct check_type *check)
{
	return (obstacles_of_check(check) == 0);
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

/* A sidecar goes with its service, which is reported instead. */
bool
shareable_is_wanted(const struct local *l, const struct local_service *s)
{
	if (s->mark.is_deleted || s->source != SOURCE_API || s->is_sidecar ||
	    sidecar_recognize(l, s->service.proxy.destination_service_id) == s)
		return (false);
	return (s->choice == SHARE_ALWAYS ||
		(s->is_from_remote && s->choice != SHARE_NEVER));
}

static unsigned
obstacles_of_row(const struct local_check *c)
{
	if (c->mark.is_deleted)
		return (0);
	if (c->is_stand_in)
		return (OBSTACLE_BIT(OBSTACLE_DAMAGED_CHECK));
	return (
	    HAS(FILE_CHECK, c->source == SOURCE_FILE) |
	    (c->kind == CHECK_MAINTENANCE ? 0 : obstacles_of_check(&c->type)));
}

unsigned
shareable_obstacles(const struct local *l, const struct local_service *s)
{
	struct slice address = s->service.address;
	unsigned all =
	    HAS(NO_ADDRESS, address.size == 0) |
	    HAS(LOOPBACK, address.size > 0 && ip_is_loopback_host(address)) |
	    HAS(PROXY, s->service.kind.size > 0) |
	    HAS(SIDECAR, sidecar_recognize(l, s->row.id) != NULL);
	const struct local_check *c;

	/* A sidecar's own alias check follows its service. */
	if ((all & OBSTACLE_BIT(OBSTACLE_SIDECAR)) == 0)
		all |= HAS(FOLLOWED, is_aliased(l, s->row.id));
	for (size_t i = 0; (c = local_check_of(l, s->row.id, i)) != NULL; i++)
		all |= obstacles_of_row(c);
	return (all);
}

bool
shareable_service(const struct local *l, const struct local_service *s)
{
	return (!s->mark.is_deleted && s->source == SOURCE_API &&
		shareable_obstacles(l, s) == 0);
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
