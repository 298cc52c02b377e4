/*
 * Registering and deregistering services; see local.h.
 *
 * Tests  tests/healthd/local_test.c
 */
#include <assert.h>
#include <stdlib.h>

#include "common/base/xmalloc.h"
#include "common/log/log.h"
#include "defaults.h"
#include "definition.h"
#include "local.h"
#include "sidecar.h"

#define LOG_NAME "agent"

static struct local_service *
service_new(
    const struct node_service *service, struct slice token, enum source source)
{
	struct local_service *s = xcalloc(1, sizeof(*s));

	arena_init(&s->arena);
	type_copy(&node_service_type, service, &s->arena, &s->service);
	s->row.id = s->service.id;
	s->token = arena_copy(&s->arena, token);
	s->source = source;
	return (s);
}

/* Replaces the row with the same ID. If the service comes from a configuration
 * file, any saved API registration is deleted. */
static void
service_insert(struct local *l, struct local_service *s)
{
	struct local_service *old =
	    (struct local_service *)table_find(&l->services, s->row.id);

	local_service_changed(l, s);
	defaults_inherit(l, s, old);
	s->is_in_catalog =
	    old != NULL && old->is_in_catalog &&
	    type_equal(&node_service_type, &old->service, &s->service);
	if (s->source == SOURCE_FILE)
		local_effect(l, EFFECT_DROP_SERVICE, s->row.id, 0);
	if (old != NULL)
		local_service_forget(l, old);
	table_insert(&l->services, &s->row);
	assert(l->pending_services.count <= l->services.count);
	l->has_stale_aliases = true;
}

void
local_restore_service(
    struct local *l, const struct node_service *service, struct slice token)
{
	service_insert(l, service_new(service, token, SOURCE_API));
}

void
local_service_set_sender(
    struct local_service *s, const struct agent_sender *sender)
{
	s->is_from_local = sender->is_local;
	s->is_from_remote = sender->is_remote;
	s->caller = arena_copy(&s->arena, sender->address);
}

struct agent_sender
local_service_sender(const struct local_service *s)
{
	return ((struct agent_sender){ .is_local = s->is_from_local,
	    .is_remote = s->is_from_remote,
	    .address = s->caller });
}

static struct check_registration
check_of_service(const struct node_service *s, const struct check_type *t,
    size_t n, size_t count, struct arena *arena)
{
	struct check_registration r = {
		.type = t,
		.check = {
			.check_id =
			    definition_check_id(t, s->id, n, count, arena),
			.name = t->name,
			.notes = t->notes,
			.status = t->status,
			.service_id = s->id,
		},
	};

	if (r.check.name.size == 0)
		r.check.name = arena_printf(
		    arena, "Service '%.*s' check", SLICE_ARGS(s->service));
	return (r);
}

/* Deregister the service's checks, except those that have changed since. */
static void
checks_remove(struct local *l, struct slice service_id, uint64_t change)
{
	struct local_check *c;

	for (size_t i = 0; (c = local_check_of(l, service_id, i)) != NULL; i++)
		if (!c->mark.is_deleted && c->mark.change <= change)
			local_deregister_check(l, c->row.id);
}

/* If two checks have the same ID, the last one counts. */
static void
checks_prepare(const struct local *l, const struct service_registration *r,
    const struct check_types *types, struct arena *arena, struct arrivals *a)
{
	const struct node_service *service = &a->service->service;
	struct table last = {};

	a->checks = xcalloc(types->count + 1, sizeof(struct local_check *));
	for (size_t i = 0; i < types->count; i++) {
		struct check_registration check = check_of_service(
		    service, &types->items[i], i, types->count, arena);

		check.token = r->token;
		check.source = r->source;
		a->checks[i] = local_check_new(l, &check, a->service);
		table_insert(&last, &a->checks[i]->row);
	}
	for (size_t i = 0; i < types->count; i++)
		if (table_find(&last, a->checks[i]->row.id) ==
		    &a->checks[i]->row)
			a->checks[a->check_count++] = a->checks[i];
		else
			local_check_free(a->checks[i]);
	table_deinit(&last);
}

static enum err
registration_validate(const struct local *l,
    const struct service_registration *r, const struct node_service *service,
    const struct check_types *types, struct buf *why)
{
	if (!definition_addresses_validate(service, why))
		return (ERR_REFUSED);
	for (size_t i = 0; i < types->count; i++) {
		enum err err =
		    local_check_allowed(l, &types->items[i], r->source, why);

		if (err != ERR_OK)
			return (err);
	}
	return (ERR_OK);
}

enum err
local_prepare_service(const struct local *l,
    const struct service_registration *r, struct arrivals *out, struct buf *why)
{
	struct arena arena;
	struct node_service service;
	struct check_types types;
	enum err err;

	*out = (struct arrivals){
		.replaces_checks = r->replaces_checks,
		.keeps_schedule = r->keeps_schedule,
	};
	arena_init(&arena);
	definition_to_service(r->definition, &arena, &service);
	types = definition_checks(r->definition, &arena);
	err = registration_validate(l, r, &service, &types, why);
	if (err == ERR_OK) {
		definition_warn_dns(&service);
		definition_warn_proxy(&service, &arena);
		out->service = service_new(&service,
		    r->token.size > 0 ? r->token : r->definition->token,
		    r->source);
		out->service->is_sidecar = r->is_sidecar;
		out->service->choice = r->choice;
		local_service_set_sender(out->service, &r->sender);
		checks_prepare(l, r, &types, &arena, out);
	}
	arena_deinit(&arena);
	return (err);
}

enum err
local_prepare_check(const struct local *l, const struct check_registration *r,
    struct arrivals *out, struct buf *why)
{
	const struct local_service *s =
	    local_service_find(l, r->check.service_id);

	*out = (struct arrivals){ .keeps_schedule = r->keeps_schedule };
	if (r->check.check_id.size == 0)
		return (FAIL(why, ERR_REFUSED, "CheckID missing"));
	if (r->type != NULL &&
	    local_check_allowed(l, r->type, r->source, why) != ERR_OK)
		return (ERR_REFUSED);
	if (r->check.service_id.size > 0 && s == NULL)
		return (
		    FAIL(why, ERR_REFUSED, "ServiceID \"%.*s\" does not exist",
			SLICE_ARGS(r->check.service_id)));
	out->checks = xcalloc(1, sizeof(struct local_check *));
	out->checks[out->check_count++] = local_check_new(l, r, s);
	return (ERR_OK);
}

void
local_prepare_copy(const struct local *l, const struct shared_instance *from,
    struct arrivals *out)
{
	*out = (struct arrivals){
		.service = service_new(from->service, SLICE(""), SOURCE_API),
		.checks = xcalloc(
		    from->checks.count + 1, sizeof(struct local_check *)),
	};
	out->service->service.indexes = (struct raft_index){};
	if (from->owner.size > 0)
		local_service_set_sender(
		    out->service, &(struct agent_sender){ .is_remote = true,
				      .address = from->owner });
	for (size_t i = 0; i < from->checks.count; i++) {
		const struct shared_check *c = &from->checks.items[i];
		struct check_registration r = { .check = c->check,
			.type = c->type,
			.source = c->type != NULL ? SOURCE_API : SOURCE_AGENT };

		r.check.service_id = out->service->row.id;
		r.check.indexes = (struct raft_index){};
		if (c->type != NULL || slice_is(c->check.type, "maintenance"))
			out->checks[out->check_count++] =
			    local_check_new(l, &r, out->service);
	}
}

void
local_arrive(struct local *l, struct arrivals *a, struct instant now)
{
	uint64_t before = l->changes;

	if (a->service != NULL)
		service_insert(l, a->service);
	for (size_t i = 0; i < a->check_count; i++) {
		struct slice service_id = a->checks[i]->check.service_id;

		assert(service_id.size == 0 ||
		       local_service_find(l, service_id) != NULL);
		local_check_inherit(l, a->checks[i]);
		local_check_insert(l, a->checks[i], a->keeps_schedule, now);
	}
	if (a->replaces_checks)
		checks_remove(l, a->service->row.id, before);
	if (a->service != NULL)
		local_checks_follow(l, a->service);
	free(a->checks); /* the rows are in the tables now */
	*a = (struct arrivals){};
}

void
arrivals_deinit(struct arrivals *a)
{
	if (a->service != NULL)
		local_service_free(a->service);
	for (size_t i = 0; i < a->check_count; i++)
		local_check_free(a->checks[i]);
	free(a->checks);
	*a = (struct arrivals){};
}

enum err
local_register_service(struct local *l, const struct service_registration *r,
    struct instant now, struct buf *why)
{
	struct arrivals arrivals;
	enum err err = local_prepare_service(l, r, &arrivals, why);

	if (err == ERR_OK)
		local_arrive(l, &arrivals, now);
	return (err);
}

enum err
local_register_check(struct local *l, const struct check_registration *r,
    struct instant now, struct buf *why)
{
	struct arrivals arrivals;
	enum err err = local_prepare_check(l, r, &arrivals, why);

	if (err == ERR_OK)
		local_arrive(l, &arrivals, now);
	return (err);
}

/* The catalog removes a service's checks with it, so they need no request of
 * their own. */
void
local_deregister_service(struct local *l, struct slice id)
{
	struct local_service *s = local_service_find(l, id), *sidecar;

	if (s == NULL) {
		log_consul_warn(LOG_NAME, "Failed to deregister service",
		    "service=%.*s error=\"Service {\"%.*s\" {}} does not "
		    "exist\"",
		    SLICE_ARGS(id), SLICE_ARGS(id));
		return;
	}
	checks_remove(l, s->row.id, l->changes);
	local_effect(l, EFFECT_DROP_SERVICE, s->row.id, 0);
	s->mark.is_deleted = true;
	local_service_changed(l, s);
	l->has_stale_aliases = true;
	log_consul_debug(
	    LOG_NAME, "removed service", "service=%.*s", SLICE_ARGS(s->row.id));
	if ((sidecar = sidecar_find(l, s->row.id)) != NULL)
		local_deregister_service(l, sidecar->row.id);
}
