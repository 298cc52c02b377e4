/*
 * Passes the API's calls about shared instances on to the leader, with the
 * caller's token. This agent's own services and checks come first: an ID goes
 * to the leader only if it is unknown here. If the leader does not know it
 * either, the call is handled as without sharing, so the errors stay the same.
 */
#include "common/config/own_host.h"
#include "common/ipc/mark.h"
#include "common/model/errors.h"
#include "grant.h"
#include "healthd.h"
#include "healthd/core/definition.h"
#include "healthd/core/shareable.h"
#include "registration.h"

/* catalogd holds a request for 7 s while there is no leader. */
#define CHANGE_DEADLINE SECONDS(10)
#define CHANGE_TRIES	3
#define READ_DEADLINE	SECONDS(1) /* then this server's own copy is read */
#define READ_WAIT	SECONDS(60)
#define GENERATION_BIT	(UINT64_C(1) << 62)

static struct edge *
edge_of(const struct healthd *h)
{
	return (h->daemon->edges[DAEMON_catalogd]);
}

/* Returns whether an error says that the servers cannot share services. */
static bool
is_unsupported(struct slice error)
{
	return (error_kind(error) == ERROR_NO_METHOD ||
		error_kind(error) == ERROR_OTHER_BUILD);
}

/* --- Changes. --- */

/* A change that the leader is asked for; in the arena of its call. */
struct change {
	struct healthd *healthd; /* lent */
	struct call *call;
	const void *request;
	call_fn *own;
	enum method method;
	struct slice body;
	struct slice replaced; /* the ID of an own service, or empty */
	bool is_removal;
	unsigned tries;
};

static void
request_set(struct change *c, enum method method, const void *request)
{
	struct buf plain = { 0 }, marked = { 0 };

	type_encode(method_rows[method].request, request, &plain);
	mark_append(&marked, buf_slice(&plain), MARK_WHY, SLICE("yes"));
	buf_deinit(&plain);
	c->method = method;
	c->body = arena_take(&c->call->arena, &marked);
}

static void
apply_set(struct change *c, struct shared_entry entry, struct slice token)
{
	entry.server = c->healthd->local.config.node;
	request_set(c, METHOD_Shared_Apply,
	    &(struct shared_request){ .entry = entry, .write.token = token });
}

/* The same for an entry with one check. */
static void
apply_set_check(struct change *c, const char *op,
    const struct check_registration *r, struct slice token)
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
	apply_set(c, entry, token);
	local_check_free(check);
}

/* Each of these sets the request if a call may concern the cluster. */
typedef void prepare_fn(struct change *, const struct local *);

/* An application on this machine that calls through a load balancer reaches the
 * other servers too, so its instance is shared here as well. */
static void
prepare_service(struct change *c, const struct local *l)
{
	const struct agent_register_service *q = c->request;
	const struct service_definition *d = &q->service;
	const struct local_service *old =
	    local_service_find(l, slice_or(d->id, d->name));
	const struct service_registration r = { .definition = d,
		.source = SOURCE_API,
		.replaces_checks = q->replace_existing_checks };
	struct shared_entry entry = { .op = SLICE("register") };
	const struct local blank = { .config = l->config };
	struct arrivals arrivals;
	struct buf why = { 0 };

	if ((q->sender.is_remote ||
		!own_host_is(c->healthd->daemon->config, d->address)) &&
	    (old == NULL || shareable_service(l, old)) &&
	    shareable_definition(d, &c->call->arena) &&
	    registration_service_is_valid(d, &why) &&
	    local_prepare_service(&blank, &r, &arrivals, &why) == ERR_OK) {
		shareable_of_arrivals(&arrivals, &c->call->arena, &entry);
		apply_set(c, entry, q->token);
		arrivals_deinit(&arrivals);
		if (old != NULL)
			c->replaced = arena_copy(&c->call->arena, old->row.id);
	}
	buf_deinit(&why);
}

static void
prepare_check(struct change *c, const struct local *l)
{
	const struct agent_register_check *q = c->request;
	struct check_type type;
	struct check_registration r = registration_of_check(q, &type);
	struct buf why = { 0 };

	if (q->check.service_id.size > 0 &&
	    local_service_find(l, q->check.service_id) == NULL &&
	    definition_check_validate(&q->check, &why))
		apply_set_check(c, "add-check", &r, q->token);
	buf_deinit(&why);
}

static void
prepare_removal(struct change *c, const struct local *l)
{
	const struct agent_id *q = c->request;
	bool is_service = c->call->method == METHOD_Agent_DeregisterService;
	const struct mark *mark = local_mark_find(l, is_service, q->id);
	const struct shared_entry entry = { .id = q->id,
		.op =
		    is_service ? SLICE("deregister") : SLICE("remove-check") };

	c->is_removal = true;
	if (q->id.size > 0 && (mark == NULL || mark->is_deleted))
		apply_set(c, entry, q->token);
}

static void
prepare_maintenance(struct change *c, const struct local *l)
{
	const struct agent_maintenance *q = c->request;
	const struct check_registration r =
	    local_maintenance_check(q->service_id, q->reason, &c->call->arena);
	const struct shared_entry end = { .op = SLICE("resume"),
		.id = q->service_id };

	if (q->service_id.size == 0 ||
	    local_service_find(l, q->service_id) != NULL)
		return;
	if (q->is_enabled)
		apply_set_check(c, "maintain", &r, q->token);
	else
		apply_set(c, end, q->token);
}

static void
prepare_heartbeat(struct change *c, const struct local *l)
{
	const struct agent_check_update *q = c->request;
	const struct shared_update update = { .check_id = q->check_id,
		.status = q->status,
		.output = q->output,
		.write.token = q->token };

	if (local_check_find(l, q->check_id) == NULL)
		request_set(c, METHOD_Shared_Update, &update);
}

static prepare_fn *const preparers[METHOD_COUNT] = {
	[METHOD_Agent_RegisterService] = prepare_service,
	[METHOD_Agent_DeregisterService] = prepare_removal,
	[METHOD_Agent_ServiceMaintenance] = prepare_maintenance,
	[METHOD_Agent_RegisterCheck] = prepare_check,
	[METHOD_Agent_DeregisterCheck] = prepare_removal,
	[METHOD_Agent_UpdateCheck] = prepare_heartbeat,
};

static answer_fn on_changed;

static void
change_ask(struct change *c)
{
	c->tries++;
	edge_ask_bytes(edge_of(c->healthd), c->method, c->body, CHANGE_DEADLINE,
	    on_changed, c);
}

/* Returns whether the leader may have failed during a call. All these changes
 * can be repeated without harm, so its successor is asked. */
static bool
is_interrupted(const struct answer *answer)
{
	return (answer->err == ERR_TIMEOUT || answer->err == ERR_PEER_GONE ||
		error_kind(answer->text) == ERROR_BROKEN ||
		error_kind(answer->text) == ERROR_SILENT ||
		slice_starts_with(
		    error_cause(answer->text), SLICE("leadership lost")));
}

/* As without sharing, a registration replaces the service with its ID. */
static void
change_finish(struct change *c)
{
	struct healthd *h = c->healthd;
	struct buf why = { 0 };

	if (local_service_find(&h->local, c->replaced) == NULL) {
		call_answer(c->call, &empty_type, &(struct empty){});
	} else if (persist_drop_service(&h->persist, c->replaced, &why) !=
		   ERR_OK) {
		call_fail_text(c->call, buf_slice(&why));
	} else {
		local_deregister_service(&h->local, c->replaced);
		call_wait(h, c->call);
	}
	buf_deinit(&why);
}

/* A removal that finds nothing at its second try has worked at its first. */
static void
on_changed(void *arg, const struct answer *answer)
{
	struct change *c = arg;
	struct boolean is_done = { false };

	if (answer->err != ERR_OK && is_interrupted(answer) &&
	    c->tries < CHANGE_TRIES && !call_is_orphan(c->call))
		change_ask(c);
	else if (answer->err != ERR_OK && !is_unsupported(answer->text))
		call_fail_text(c->call, error_cause(answer->text));
	else if (answer->err == ERR_OK &&
		 type_decode_all(&boolean_type, answer->body, &c->call->arena,
		     &is_done) != ERR_OK)
		call_fail(c->call, "the leader's answer is malformed");
	else if (is_done.value || (c->is_removal && c->tries > 1))
		change_finish(c);
	else
		c->own(c->healthd->daemon, c->call, c->request);
}

void
shared_change(
    struct healthd *h, struct call *call, const void *request, call_fn *own)
{
	const struct agent_register_service *registration = request;
	struct change *c = arena_alloc(&call->arena, sizeof(*c));

	*c = (struct change){ h, call, request, own };
	if (h->shared.mode != SHARING_OFF)
		preparers[call->method](c, &h->local);
	if (c->body.size == 0)
		own(h->daemon, call, request);
	else if (c->replaced.size == 0 ||
		 grant_has_service(
		     GRANT(call, &h->local, registration), c->replaced))
		change_ask(c);
}

/* --- Reads. --- */

/* A read of the shared instances; in the arena of its call. */
struct reading {
	struct healthd *healthd; /* lent */
	struct call *call;
	const struct agent_services_request *request;
	shared_list_fn *done;
	struct shared_query query;
	uint64_t ask;
};

static const struct shared_list no_instances;
static answer_fn on_listed;

uint64_t
shared_generation(const struct shared_list *list)
{
	return (list->meta.index | GENERATION_BIT);
}

static void
on_read_cancel(struct call *call)
{
	const struct reading *r = call->user_data;

	edge_cancel(edge_of(r->healthd), r->ask);
}

/* Only the leader can leave a read that does not block unanswered for long. */
static void
read_ask(struct reading *r)
{
	const struct query_options *o = &r->query.options;
	struct duration deadline =
	    instant_since(r->call->deadline, instant_now());

	if (o->min_query_index == 0 && !o->allow_stale)
		deadline = READ_DEADLINE;
	r->ask = edge_ask(edge_of(r->healthd), METHOD_Shared_List,
	    &shared_query_type, &r->query, deadline, on_listed, r);
	r->call->user_data = r;
	r->call->on_cancel = on_read_cancel;
}

/* The agent's recovery token is unknown to the leader. It may read no service,
 * but must not fail for that. */
static void
on_listed(void *arg, const struct answer *answer)
{
	struct reading *r = arg;
	struct call *call = r->call;
	struct shared_list list;

	call->on_cancel = NULL;
	if (answer->err == ERR_OK) {
		if (type_decode_all(&shared_list_type, answer->body,
			&call->arena, &list) == ERR_OK)
			r->done(r->healthd, call, r->request, &list);
		else
			call_fail(call, "the leader's answer is malformed");
	} else if (is_unsupported(answer->text) ||
		   error_kind(answer->text) == ERROR_NO_TOKEN) {
		r->done(r->healthd, call, r->request, &no_instances);
	} else if (error_is_denial(answer->text) ||
		   r->query.options.allow_stale) {
		call_fail_text(call, error_cause(answer->text));
	} else {
		r->query.options.allow_stale = true;
		read_ask(r);
	}
}

void
shared_read(struct healthd *h, struct call *call,
    const struct agent_services_request *q, shared_list_fn *done)
{
	struct reading *r;

	if (h->shared.mode == SHARING_OFF || q->is_for_proxy ||
	    local_service_find(&h->local, q->id) != NULL) {
		done(h, call, q, &no_instances);
		return;
	}
	r = arena_alloc(&call->arena, sizeof(*r));
	*r = (struct reading){ h, call, q, done,
		.query = { .id = q->id,
		    .name = q->name,
		    .has_checks = q->has_checks,
		    .options.token = q->token } };
	if ((q->generation & GENERATION_BIT) != 0) {
		r->query.options.min_query_index =
		    q->generation & ~GENERATION_BIT;
		r->query.options.max_query_time = READ_WAIT;
	}
	read_ask(r);
}
