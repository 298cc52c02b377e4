/* The API's changes in the agent's own table; see own_change.h. */
#include <assert.h>

#include "common/config/today.h"
#include "common/ipc/status.h"
#include "common/log/log.h"
#include "healthd/core/definition.h"
#include "healthd/core/sidecar.h"
#include "own_change.h"
#include "registration.h"
#include "removals.h"

#define STATUS_BAD_REQUEST 400
#define STATUS_NOT_FOUND   404

#define SERVICES_MAX 2 /* a service and its sidecar */

/* Returns the grant of a change whose ID may be unknown. */
static struct grant
grant_of(const struct change *c, const struct local *seen)
{
	struct grant grant = c->subject.grant;

	grant.local = seen;
	grant.hint = c->hint;
	return (grant);
}

/* --- The end of a change. --- */

/* Answer a change that has succeeded, once the catalog has it. */
static void
change_wait(struct change *c)
{
	struct slice note = c->has_removed ? SLICE("") : c->hint;

	if (note.size > 0)
		log_info("agent",
		    "Nothing was deregistered, because the ID was registered "
		    "on another machine",
		    "id=%.*s caller=%.*s", SLICE_ARGS(c->subject.id),
		    SLICE_ARGS(c->caller.address));
	call_wait_with(c->healthd, c->call, slice_trim(note, ". "));
}

static void
on_files_followed(void *arg, enum persist_end, struct slice)
{
	change_wait(arg);
}

/* If the answer came before the files of removed checks are gone, a crash could
 * bring them back. */
void
own_change_answer(struct change *c)
{
	struct healthd *h = c->healthd;

	effects_do(h);
	persist_drop_again(&h->persist, &h->local);
	persist_ttls(&h->persist, &h->local, instant_now());
	c->wait = (struct persist_wait){ on_files_followed, c };
	persist_await_all(&h->persist, &c->wait);
}

bool
own_change_is_saved(struct change *c, enum persist_end end, struct slice why)
{
	if (end == PERSIST_FAILED)
		call_fail_text(c->call, why);
	else if (end == PERSIST_OUTDATED)
		change_queue_repeat(c->healthd, &c->queued);
	return (end == PERSIST_DONE);
}

/* --- Registrations. --- */

/* A registration that is being saved. It is in the arena of its call. */
struct pending {
	struct change *change;
	struct arrivals parts[SERVICES_MAX];
	size_t count;
};

static struct pending *
pending_new(struct change *c)
{
	struct pending *p = arena_alloc(&c->call->arena, sizeof(*p));

	*p = (struct pending){ .change = c };
	return (p);
}

static void
pending_deinit(struct pending *p)
{
	for (size_t i = 0; i < p->count; i++)
		arrivals_deinit(&p->parts[i]);
}

/* As in any repeated registration, the checks keep their statuses and
 * maintenance mode goes on. */
static void
check_inherit(
    struct healthd *h, struct local_service *s, const struct health_check *old)
{
	struct local *l = &h->local;
	struct local_check *c = local_check_find(l, old->check_id);
	struct arena arena = {};
	enum check_status status;

	if (slice_equal(old->check_id, local_maintenance_id(s, &arena))) {
		local_maintenance(
		    l, s, true, old->notes, s->token, instant_now());
		persist_check_again(
		    &h->persist, local_check_find(l, old->check_id));
	} else if (c != NULL && slice_equal(c->check.service_id, s->row.id) &&
		   check_status_parse(old->status, &status)) {
		local_restore_status(l, c, status, old->output, instant_now());
	}
	arena_deinit(&arena);
}

/* Like local_arrive(), for a service that replaces a shared copy. shared_move.c
 * removes the copy once the catalog has the agent's service, so that no answer
 * lacks the instance. */
static void
copy_replace(struct change *c, struct arrivals *arrivals)
{
	struct healthd *h = c->healthd;
	struct local_service *s = arrivals->service;
	const struct local_service *old =
	    local_service_find(&h->local, s->row.id);
	bool is_new = old == NULL || !old->has_shared_copy;

	local_arrive(&h->local, arrivals, instant_now());
	s->has_shared_copy = true;
	for (size_t i = 0; is_new && i < c->copy->checks.count; i++)
		check_inherit(h, s, &c->copy->checks.items[i]);
}

static void
on_registration_saved(void *arg, enum persist_end end, struct slice why)
{
	struct pending *p = arg;
	struct change *c = p->change;

	if (end != PERSIST_DONE)
		pending_deinit(p);
	if (!own_change_is_saved(c, end, why))
		return;
	for (size_t i = 0; i < p->count; i++)
		if (i == 0 && c->copy != NULL)
			copy_replace(c, &p->parts[i]);
		else
			local_arrive(
			    &c->healthd->local, &p->parts[i], instant_now());
	removals_follow(c->healthd, c->call->begun);
	own_change_answer(c);
}

static void
pending_save(struct pending *p)
{
	struct healthd *h = p->change->healthd;

	persist_arrivals(&h->persist, &h->local, p->parts, p->count,
	    on_registration_saved, p);
}

/* Registers a service and its sidecar, or neither. */
static void
services_take(struct change *c, const struct definitions *all)
{
	const struct agent_register_service *q = c->request;
	const struct local *l = &c->healthd->local;
	struct grant grant = GRANT(c->call, l, q);
	struct pending *p = pending_new(c);
	struct buf why = {};
	enum err err = ERR_OK;

	assert(all->service_count <= SERVICES_MAX);
	for (; err == ERR_OK && p->count < all->service_count; p->count++) {
		struct service_registration r = {
			.definition = &all->services[p->count],
			.token = all->services[p->count].token,
			.source = SOURCE_API,
			.is_sidecar = all->is_sidecar[p->count],
			.replaces_checks = q->replace_existing_checks,
			.sender = q->sender,
			.choice = q->choice <= SHARE_NEVER
				      ? (enum share_choice)q->choice
				      : SHARE_BY_CALLER,
		};

		grant_need_service(&grant, r.definition);
		err = local_prepare_service(l, &r, &p->parts[p->count], &why);
		if (err == ERR_OK)
			grant_need_checks(&grant, &p->parts[p->count]);
	}
	/* grant_suffices() may free the call, and `p` with it. */
	if (err != ERR_OK || !grant_is_complete(&grant)) {
		pending_deinit(p);
		if (grant_suffices(&grant))
			call_fail_text(c->call, buf_slice(&why));
	} else {
		pending_save(p);
	}
	buf_deinit(&why);
}

/*
 * Asks for the rights of a repeated registration before it is queued, and
 * returns false if that has answered the call. A call that asks in its turn
 * comes back at the end of the queue, where it would undo a later
 * deregistration, which has got its rights at once.
 */
static bool
service_rights_ask(struct change *c, struct local *seen)
{
	const struct agent_register_service *q = c->request;
	struct grant grant = GRANT(c->call, seen, q);
	struct service_definition service = q->service;
	struct definitions one = { .services = &service, .service_count = 1 };
	struct definitions all;
	struct buf fault = {};
	enum err err;

	if (!grant.is_judged || local_service_find(seen,
				    slice_or(service.id, service.name)) == NULL)
		return (true);
	err = sidecars_expand(seen, &one, &c->call->arena, &all, &fault);
	buf_deinit(&fault);
	for (size_t i = 0; err == ERR_OK && i < all.service_count; i++)
		grant_need_service(&grant, &all.services[i]);
	return (grant_suffices(&grant));
}

static bool
service_validate(struct change *c, struct local *seen)
{
	const struct agent_register_service *q = c->request;
	struct buf why = {};
	bool is_valid = registration_service_is_valid(&q->service, &why);

	if (!is_valid)
		call_fail_status(c->call, STATUS_BAD_REQUEST, buf_slice(&why));
	buf_deinit(&why);
	return (is_valid && service_rights_ask(c, seen));
}

static void
service_register(struct change *c, struct local *seen)
{
	const struct agent_register_service *q = c->request;
	struct service_definition service = q->service;
	struct definitions one = { .services = &service, .service_count = 1 };
	struct definitions all;
	struct buf why = {}, fault = {};

	service.token = q->token; /* that of the body is ignored */
	if (sidecars_expand(seen, &one, &c->call->arena, &all, &fault) !=
	    ERR_OK) {
		buf_printf(&why, "Bad request: %s", buf_text(&fault));
		call_fail_text(c->call, buf_slice(&why));
	} else {
		services_take(c, &all);
	}
	buf_deinit(&why);
	buf_deinit(&fault);
}

/* Like service_rights_ask(). A missing service may still be in the queue. */
static bool
check_rights_ask(struct change *c, struct local *seen)
{
	const struct agent_register_check *q = c->request;
	struct check_type type;
	const struct check_registration r = registration_of_check(q, &type);

	if (local_check_find(seen, r.check.check_id) == NULL ||
	    (r.check.service_id.size > 0 &&
		local_service_find(seen, r.check.service_id) == NULL))
		return (true);
	return (grant_has_new_check(GRANT(c->call, seen, q), &r.check));
}

static bool
check_validate_request(struct change *c, struct local *seen)
{
	const struct agent_register_check *q = c->request;
	struct buf why = {};
	bool is_valid = definition_check_validate(&q->check, &why);

	if (!is_valid)
		call_fail_status(c->call, STATUS_BAD_REQUEST, buf_slice(&why));
	buf_deinit(&why);
	return (is_valid && check_rights_ask(c, seen));
}

static void
check_register(struct change *c, struct local *seen)
{
	const struct agent_register_check *q = c->request;
	const struct slice service_id = q->check.service_id;
	struct call *call = c->call;
	struct check_type type;
	struct check_registration r = registration_of_check(q, &type);
	struct pending *p = pending_new(c);
	struct buf why = {};

	if (!grant_has_new_check(GRANT(call, seen, q), &r.check))
		return;
	p->count = 1;
	if (today(c->healthd->daemon->config, TODAY_unknown_service) &&
	    service_id.size > 0 && local_service_find(seen, service_id) == NULL)
		call_fail_status(call, STATUS_NOT_FOUND,
		    arena_printf(&call->arena,
			"ServiceID \"%.*s\" does not exist%.*s",
			SLICE_ARGS(service_id), SLICE_ARGS(c->hint)));
	else if (local_prepare_check(seen, &r, &p->parts[0], &why) != ERR_OK)
		call_fail(call, "%s%.*s", buf_text(&why), SLICE_ARGS(c->hint));
	else
		pending_save(p);
	buf_deinit(&why);
}

/* --- Deregistrations. --- */

/* `what` is "check" or "service". */
static void
unknown_refuse(const struct change *c, const char *what, struct slice id)
{
	struct buf why = {};

	buf_printf(&why, "Unknown %s ID ", what);
	buf_put_quoted(&why, id);
	buf_printf(&why,
	    ". Ensure that the %s ID is passed, not the %s name%.*s.", what,
	    what, SLICE_ARGS(c->hint));
	call_fail_status(c->call, STATUS_NOT_FOUND, buf_slice(&why));
	buf_deinit(&why);
}

static bool
is_of_check(const struct change *c)
{
	return (c->call->method == METHOD_Agent_DeregisterCheck);
}

static bool
has_entry(const struct change *c, const struct local *seen)
{
	const struct agent_id *q = c->request;

	return (is_of_check(c) ? local_check_find(seen, q->id) != NULL
			       : local_service_find(seen, q->id) != NULL);
}

/* Returns false, and answers the call, if it is refused. */
static bool
removal_is_allowed(struct change *c, struct local *seen)
{
	const struct agent_id *q = c->request;
	const struct grant grant = grant_of(c, seen);

	if (today(c->healthd->daemon->config, TODAY_unknown_removal) &&
	    !has_entry(c, seen)) {
		unknown_refuse(c, is_of_check(c) ? "check" : "service", q->id);
		return (false);
	}
	return (is_of_check(c) ? grant_has_check(grant, q->id)
			       : grant_has_service(grant, q->id));
}

/* The entry leaves even if that can't be saved, so that a machine with a broken
 * disk can be drained. The caller then gets an error or waits, because a restart
 * would bring the entry back. */
static bool
removal_anticipate(struct change *c, struct local *seen)
{
	const struct agent_id *q = c->request;

	if (!has_entry(c, seen))
		return (true);
	if (!removal_is_allowed(c, seen))
		return (false);
	removals_add(c->healthd, is_of_check(c), q->id, c->call->begun);
	c->has_taken_effect = c->has_removed = true;
	return (true);
}

static void
on_removal_saved(void *arg, enum persist_end end, struct slice why)
{
	struct change *c = arg;
	const struct agent_id *q = c->request;

	if (!own_change_is_saved(c, end, why))
		return;
	removals_end(c->healthd, is_of_check(c), q->id, c->call->begun);
	own_change_answer(c);
}

/* Returns whether the call may delete the file of an ID that the table lacks.
 * If not, the call is answered. */
static bool
file_is_removable(struct change *c, struct local *seen)
{
	const struct agent_id *q = c->request;
	struct healthd *h = c->healthd;
	const struct removal *unsaved = removals_find(h, is_of_check(c), q->id);

	if (unsaved != NULL && seen == &h->local)
		return (grant_has_name(GRANT(c->call, seen, q), unsaved->name));
	if (!removal_is_allowed(c, seen))
		return (false);
	if (q->id.size == 0)
		call_fail(c->call, "%s missing",
		    is_of_check(c) ? "CheckID" : "ServiceID");
	else if (seen != &h->local) /* the file is not the caller's either */
		change_wait(c);
	else
		return (true);
	return (false);
}

/* The entry is removed again, because an earlier change may have added it. */
static void
removal_save(struct change *c, struct local *seen)
{
	const struct agent_id *q = c->request;

	if (!removal_anticipate(c, seen) ||
	    (!c->has_removed && !file_is_removable(c, seen)))
		return;
	persist_remove(&c->healthd->persist,
	    is_of_check(c) ? SAVED_KIND_CHECK : SAVED_KIND_SERVICE, q->id,
	    on_removal_saved, c);
}

/* --- Heartbeats. --- */

static bool
check_update(struct change *c, struct local *seen)
{
	const struct agent_check_update *q = c->request;
	struct healthd *h = c->healthd;
	struct call *call = c->call;
	struct buf why = {};
	enum check_status status;

	if (today(h->daemon->config, TODAY_unknown_ttl) &&
	    local_check_find(seen, q->check_id) == NULL) {
		unknown_refuse(c, "check", q->check_id);
		return (false);
	}
	if (!grant_has_check(grant_of(c, seen), q->check_id))
		return (false);
	if (!check_status_parse(q->status, &status)) {
		buf_printf(&why, "Invalid check status: '%.*s'",
		    SLICE_ARGS(q->status));
		call_fail_status(call, STATUS_BAD_REQUEST, buf_slice(&why));
	} else if (local_update_ttl(seen, q->check_id, status, q->output,
		       instant_now(), &why) != ERR_OK)
		call_fail(call, "%s%.*s", buf_text(&why), SLICE_ARGS(c->hint));
	else
		heartbeat_save(
		    h, call, local_check_find(seen, q->check_id), status);
	buf_deinit(&why);
	return (false);
}

/* --- Maintenance mode. --- */

/* Returns the service that a call is about. It is NULL for the node, and if the
 * table lacks it. */
static const struct local_service *
maintained_service(const struct change *c, const struct local *l)
{
	const struct agent_maintenance *q = c->request;

	if (c->call->method == METHOD_Agent_NodeMaintenance)
		return (NULL);
	return (local_service_find(l, q->service_id));
}

/* Returns the check that shows the maintenance mode, or NULL. */
static struct local_check *
maintenance_find(const struct change *c, const struct local_service *s)
{
	return (local_check_find(
	    &c->healthd->local, local_maintenance_id(s, &c->call->arena)));
}

/* Returns false, and answers the call, if it is refused. */
static bool
maintenance_is_allowed(struct change *c, struct local *seen)
{
	const struct agent_maintenance *q = c->request;
	const struct local_service *s = maintained_service(c, seen);
	struct call *call = c->call;

	if (call->method == METHOD_Agent_NodeMaintenance)
		return (true);
	if (s == NULL &&
	    today(c->healthd->daemon->config, TODAY_unknown_removal)) {
		unknown_refuse(c, "service", q->service_id);
		return (false);
	}
	if (!grant_has_service(grant_of(c, seen), q->service_id))
		return (false);
	if (s == NULL)
		call_fail_status(call, STATUS_NOT_FOUND,
		    arena_printf(&call->arena,
			"No service registered with ID \"%.*s\"%.*s",
			SLICE_ARGS(q->service_id), SLICE_ARGS(c->hint)));
	return (s != NULL);
}

static struct local_check *
maintenance_enter(struct change *c)
{
	const struct agent_maintenance *q = c->request;
	struct local *l = &c->healthd->local;
	const struct local_service *s = maintained_service(c, l);
	struct local_check *check;

	local_maintenance(l, s, true, q->reason, q->token, instant_now());
	check = maintenance_find(c, s);
	if (instant_before(check->last_asked, c->call->begun))
		check->last_asked = c->call->begun;
	return (check);
}

/* Maintenance mode is entered even if it can't be saved, as a machine with a
 * full or hanging disk needs it most. The caller then gets an error or waits,
 * because a restart would end the mode. */
static bool
maintenance_anticipate(struct change *c, struct local *seen)
{
	const struct agent_maintenance *q = c->request;

	if (!q->is_enabled)
		return (true);
	if (!maintenance_is_allowed(c, seen))
		return (false);
	maintenance_enter(c);
	c->has_taken_effect = true;
	return (true);
}

static void
on_maintenance_saved(void *arg, enum persist_end end, struct slice why)
{
	if (own_change_is_saved(arg, end, why))
		own_change_answer(arg);
}

/* Returns whether a later call has entered the mode that this one ends. */
static bool
is_overtaken(const struct change *c, const struct local_service *s)
{
	const struct local_check *check = maintenance_find(c, s);

	return (
	    check != NULL && instant_before(c->call->begun, check->last_asked));
}

static void
on_maintenance_removed(void *arg, enum persist_end end, struct slice why)
{
	struct change *c = arg;
	const struct agent_maintenance *q = c->request;
	struct local *l = &c->healthd->local;
	const struct local_service *s = maintained_service(c, l);
	bool is_gone =
	    s == NULL && c->call->method != METHOD_Agent_NodeMaintenance;

	if (!own_change_is_saved(c, end, why))
		return;
	if (!is_gone && !is_overtaken(c, s))
		local_maintenance(
		    l, s, false, q->reason, q->token, instant_now());
	own_change_answer(c);
}

/* Returns whether a later call has removed the service, and the mode with it. */
static bool
is_deregistered(const struct change *c)
{
	const struct agent_maintenance *q = c->request;
	const struct removal *r =
	    removals_find(c->healthd, false, q->service_id);

	return (c->call->method == METHOD_Agent_ServiceMaintenance &&
		r != NULL && instant_before(c->call->begun, r->asked) &&
		maintained_service(c, &c->healthd->local) == NULL);
}

/* The mode is entered again, because an earlier change may have ended it. */
static void
maintenance_set(struct change *c, struct local *seen)
{
	const struct agent_maintenance *q = c->request;
	const struct local_service *s = maintained_service(c, seen);
	struct healthd *h = c->healthd;

	if (c->has_taken_effect && is_deregistered(c)) {
		call_wait(h, c->call);
		return;
	}
	if (!maintenance_is_allowed(c, seen))
		return;
	if (q->is_enabled)
		persist_check(
		    &h->persist, maintenance_enter(c), on_maintenance_saved, c);
	else if (is_overtaken(c, s))
		call_wait(h, c->call);
	else
		persist_remove(&h->persist, SAVED_KIND_CHECK,
		    local_maintenance_id(s, &c->call->arena),
		    on_maintenance_removed, c);
}

/* clang-format off */
const struct own_steps own_steps[METHOD_COUNT] = {
	[METHOD_Agent_RegisterService]    = { service_validate,       service_register },
	[METHOD_Agent_DeregisterService]  = { removal_anticipate,     removal_save },
	[METHOD_Agent_RegisterCheck]      = { check_validate_request, check_register },
	[METHOD_Agent_DeregisterCheck]    = { removal_anticipate,     removal_save },
	[METHOD_Agent_UpdateCheck]        = { check_update,           NULL },
	[METHOD_Agent_ServiceMaintenance] = { maintenance_anticipate, maintenance_set },
	[METHOD_Agent_NodeMaintenance]    = { maintenance_anticipate, maintenance_set },
};
/* clang-format on */
