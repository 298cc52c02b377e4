/*
 * Decides whether an instance that is registered at a server is shared.
 *
 * A remote caller's instance is. That of a local caller is shared only if it
 * lies on another machine, which the prober finds out. The parameter ?shared
 * overrides both. An instance that changes sides leaves no copy on the other.
 */
#include "common/base/ip.h"
#include "common/codec/type_load.h"
#include "common/config/own_host.h"
#include "healthd/core/shareable.h"
#include "healthd/registration.h"
#include "shared_change.h"

/* Without a leader's answer by then, this server's own copy is read. */
#define COPY_DEADLINE SECONDS(1)

/* It is in the arena of its call. */
struct arrival {
	struct change *change;
	struct agent_register_service request; /* as it is carried out */
	struct shared_query query;	       /* for its shared copy */
	struct shared_list copy;
};

static const struct local_service *
old_of(const struct arrival *a)
{
	const struct change *c = a->change;

	return (local_service_find(&c->healthd->local, c->subject.id));
}

static bool
is_same_place(const struct node_service *old, const struct arrival *a)
{
	const struct service_definition *d = &a->request.service;

	return (slice_equal(old->service, d->name) &&
		slice_equal(old->address, d->address));
}

/* --- Instances that stay. --- */

static answer_fn on_copy;

static void
copy_ask(struct arrival *a)
{
	edge_ask(a->change->healthd->daemon->edges[DAEMON_catalogd],
	    METHOD_Shared_List, &shared_query_type, &a->query, COPY_DEADLINE,
	    on_copy, a);
}

/* Give the checks of a copy the IDs that they were registered with. */
static void
copy_take(struct arrival *a)
{
	struct slice suffix =
	    slice_tail(a->query.id, a->change->subject.id.size);

	for (size_t i = 0; i < a->copy.checks.count; i++) {
		struct slice *id = &a->copy.checks.items[i].check_id;

		if (slice_ends_with(*id, suffix))
			*id = slice_head(*id, id->size - suffix.size);
	}
	a->change->copy = &a->copy;
}

static void
on_copy(void *arg, const struct answer *answer)
{
	struct arrival *a = arg;
	struct arena *arena = &a->change->call->arena;
	struct shared_list *list = &a->copy;

	if (answer->err == ERR_TIMEOUT && !a->query.options.allow_stale) {
		a->query.options.allow_stale = true;
		copy_ask(a);
		return;
	}
	if (change_restarts(a->change))
		return;
	if (answer->err == ERR_OK &&
	    type_load_all(&shared_list_type, arena_copy(arena, answer->body),
		arena, list) == ERR_OK &&
	    list->services.count == 1 &&
	    slice_equal(list->services.items[0].id, a->query.id) &&
	    is_same_place(&list->services.items[0], a))
		copy_take(a);
	change_keep(a->change);
}

/* The catalog may have a shared copy of the instance, as the stored data of
 * 19.1.0 has for containers. Only a registration that is new to this agent needs
 * to look. */
static void
arrival_keep(struct arrival *a)
{
	const struct local_service *old = old_of(a);
	struct slice address = a->request.service.address;
	struct change *c = a->change;

	if (c->healthd->shared.mode != SHARING_ON || address.size == 0 ||
	    ip_is_loopback_host(address) ||
	    (old != NULL && !old->has_shared_copy &&
		is_same_place(&old->service, a))) {
		change_keep(c);
		return;
	}
	a->query = (struct shared_query){ .id = copy_name_of(&c->call->arena,
					      c->subject.id, address),
		.has_checks = true,
		.caller = c->caller,
		.options.token = c->subject.token };
	copy_ask(a);
}

/* --- Instances that are shared. --- */

/* Returns whether the agent's service with this ID is an earlier registration
 * of the new instance. That of a local program is never one to a remote caller.
 */
static bool
is_successor(const struct arrival *a, const struct local_service *old)
{
	const struct change *c = a->change;

	if (old == NULL || !c->may_write_own)
		return (false);
	return (c->owner == ID_OWNER_CALLER ||
		(old->source == SOURCE_API && !old->is_from_local &&
		    is_same_place(&old->service, a) &&
		    old->service.port == a->request.service.port));
}

/* If more than its definition ties the earlier registration to this agent, such
 * as an alias, the new one replaces it here. It moves once that has ended. */
static void
arrival_share(struct arrival *a, bool is_own_address)
{
	const struct service_registration r = {
		.definition = &a->request.service,
		.source = SOURCE_API,
		.replaces_checks = a->request.replace_existing_checks,
	};
	struct shared_entry entry = { .op = SLICE("register"),
		.is_own_address = is_own_address };
	struct change *c = a->change;
	const struct local *l = &c->healthd->local;
	const struct local blank = { .config = l->config };
	struct arrivals arrivals;
	struct buf why = {};

	if (!change_claim(c))
		return;
	c->replaces_own = is_successor(a, old_of(a));
	if ((c->replaces_own && !shareable_service(l, old_of(a))) ||
	    local_prepare_service(&blank, &r, &arrivals, &why) != ERR_OK) {
		change_keep(c);
	} else {
		shareable_of_arrivals(&arrivals, &c->call->arena, &entry);
		change_apply(c, entry);
		arrivals_deinit(&arrivals);
	}
	buf_deinit(&why);
}

/* --- The choice. --- */

static bool
depends_on_place(const struct arrival *a)
{
	return (
	    !a->request.sender.is_remote && a->request.choice != SHARE_ALWAYS);
}

static void
arrival_pin(struct arrival *a)
{
	a->request.choice = SHARE_NEVER;
	arrival_keep(a);
}

/* A name that cannot be resolved is taken for another machine, unless it was
 * known to be this one at the last registration. */
static void
on_located(void *arg, const struct location *at)
{
	struct arrival *a = arg;
	const struct local_service *old = old_of(a);
	bool was_here = old != NULL && old->choice == SHARE_NEVER &&
			is_same_place(&old->service, a);

	if (change_restarts(a->change))
		return;
	if (depends_on_place(a) && (at->is_known ? at->is_here : was_here))
		arrival_pin(a);
	else
		arrival_share(a, location_is_callers(at));
}

static void
arrival_place(struct arrival *a)
{
	struct healthd *h = a->change->healthd;
	struct slice address = a->request.service.address;

	if (depends_on_place(a) && own_host_is(h->daemon->config, address))
		arrival_pin(a);
	else
		instance_locate(h, &a->request.sender, address, on_located, a);
}

/* Without an address the instance would get that of this server, although its
 * caller has come through a load balancer. */
void
change_register(struct change *c)
{
	struct arrival *a = arena_alloc(&c->call->arena, sizeof(*a));
	const struct agent_sender *sender = c->subject.sender;
	struct service_definition *d = &a->request.service;
	struct buf why = {};

	a->change = c;
	a->request = *(const struct agent_register_service *)c->request;
	c->request = &a->request;
	if (d->address.size == 0 && sender->is_forwarded &&
	    !ip_is_loopback_host(sender->address))
		d->address = sender->address;
	if (!registration_service_is_valid(d, &why))
		change_keep(c);
	else if (a->request.choice == SHARE_NEVER ||
		 !shareable_definition(d, &c->call->arena))
		arrival_keep(a);
	else
		arrival_place(a);
	buf_deinit(&why);
}
