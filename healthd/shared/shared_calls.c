/*
 * Takes the API's changes of services and checks at a server, and passes those
 * that have only an ID on to the leader if they may mean a shared instance.
 */
#include "healthd/core/definition.h"
#include "healthd/core/shareable.h"
#include "healthd/registration.h"
#include "shared_change.h"

static void
check_apply(
    struct change *c, const char *op, const struct check_registration *r)
{
	struct shared_entry entry = { .op = slice_of_text(op),
		.id = r->check.service_id };
	struct local blank = { .config = c->healthd->local.config };
	struct local_check *check = local_check_new(&blank, r, NULL);

	shareable_of_arrivals(
	    &(struct arrivals){ .checks = &check, .check_count = 1 },
	    &c->call->arena, &entry);
	/* The leader refuses it, if the service turns out to be shared. */
	if (r->type != NULL && !shareable_check(r->type))
		entry.checks.items[0].type = NULL;
	change_apply(c, entry);
	local_check_free(check);
}

static void
check_send(struct change *c)
{
	const struct agent_register_check *q = c->request;
	struct check_type type;
	struct check_registration r = registration_of_check(q, &type);
	struct buf why = {};

	if (definition_check_validate(&q->check, &why))
		check_apply(c, "add-check", &r);
	else
		change_keep(c);
	buf_deinit(&why);
}

static void
removal_send(struct change *c)
{
	struct slice id = c->subject.id;

	if (c->replaces_own)
		id = copy_name_of(&c->call->arena, id,
		    local_service_find(&c->healthd->local, id)
			->service.address);
	change_apply(c, (struct shared_entry){ .id = id,
			    .op = c->subject.is_check ? SLICE("remove-check")
						      : SLICE("deregister") });
}

static void
maintenance_send(struct change *c)
{
	const struct agent_maintenance *q = c->request;
	const struct check_registration r =
	    local_maintenance_check(q->service_id, q->reason, &c->call->arena);
	const struct shared_entry end = { .op = SLICE("resume"),
		.id = q->service_id };

	if (q->is_enabled)
		check_apply(c, "maintain", &r);
	else
		change_apply(c, end);
}

static void
heartbeat_send(struct change *c)
{
	const struct agent_check_update *q = c->request;
	const struct shared_update update = { .check_id = q->check_id,
		.status = q->status,
		.output = q->output,
		.caller = c->caller,
		.write.token = q->token };

	change_send(c, METHOD_Shared_Update, &update);
}

static void (*const senders[METHOD_COUNT])(struct change *) = {
	[METHOD_Agent_DeregisterService] = removal_send,
	[METHOD_Agent_ServiceMaintenance] = maintenance_send,
	[METHOD_Agent_RegisterCheck] = check_send,
	[METHOD_Agent_DeregisterCheck] = removal_send,
	[METHOD_Agent_UpdateCheck] = heartbeat_send,
};

/* A service that is deregistered takes its shared copy along. */
static void
change_route(struct change *c)
{
	if (!change_claim(c))
		return;
	c->caller.is_own_only = c->owner == ID_OWNER_UNCLEAR;
	c->replaces_own = c->owner == ID_OWNER_CALLER &&
			  c->call->method == METHOD_Agent_DeregisterService &&
			  local_service_find(&c->healthd->local, c->subject.id)
			      ->has_shared_copy;
	if (c->owner == ID_OWNER_CALLER && !c->replaces_own &&
	    !shared_move_diverts(c->healthd, c->call, c->request))
		change_keep(c);
	else
		senders[c->call->method](c);
}

void
on_change(struct daemon *d, struct call *call, const void *request)
{
	struct healthd *h = d->state;
	bool is_of_node = call->method == METHOD_Agent_NodeMaintenance;
	struct change *c;

	if (!is_of_node && shared_move_parks(h, call, request, on_change))
		return;
	c = arena_alloc(&call->arena, sizeof(*c));
	*c = (struct change){ h, call, request, on_change };
	if (!is_of_node)
		c->subject = subject_of(h, call, request);
	c->may_be_shared =
	    h->shared.mode != SHARING_OFF && c->subject.id.size > 0;
	if (!c->may_be_shared) {
		change_keep(c);
		return;
	}
	c->caller = caller_of(h, c->subject.sender, &call->arena);
	if (call->method == METHOD_Agent_RegisterService)
		change_register(c);
	else
		change_route(c);
}
