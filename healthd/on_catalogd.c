/*
 * Requests from catalogd, most of them on behalf of httpd: the agent's own
 * services, checks and maintenance mode.
 *
 * Writes begin in shared_calls.c. They are answered when the catalog has them,
 * if there is a leader (waiting.c). A push that fails is only logged
 * (docs/consul/http.md 7).
 *
 * Source  docs/consul/http.md 7; Consul agent/agent_endpoint.go
 */
#include <stdio.h>
#include <stdlib.h>

#include "common/base/xmalloc.h"
#include "common/config/config_changes.h"
#include "common/config/config_proxies.h"
#include "common/log/log.h"
#include "common/model/deploy_types.h"
#include "common/model/traffic_mark_types.h"
#include "healthd.h"
#include "healthd/core/expose.h"
#include "healthd/watches/watch.h"
#include "remote_exec.h"

static struct healthd *
healthd_of(struct daemon *d)
{
	return (d->state);
}

/* --- Reading. --- */

static const struct agent_services_request everything;

/* Changes with every change of services. Never 0, and never a number that an
 * earlier healthd process gave. */
static uint64_t
services_generation(const struct healthd *h)
{
	return (h->local.service_changes + h->born);
}

/* The catalog finds IDs and names in any case, but an agent does not. */
static bool
is_asked_for(
    const struct agent_services_request *q, struct slice id, struct slice name)
{
	return ((q->id.size == 0 || slice_equal(q->id, id)) &&
		(q->name.size == 0 || slice_equal(q->name, name)));
}

/* Returns the checks of the node, and of the services that are listed. Only the
 * health of services has those of traffic marks too. */
static struct health_check *
checks_list(const struct healthd *h, const struct listing *all,
    bool has_traffic_marks, struct arena *arena, size_t *count)
{
	const struct local *l = &h->local;
	struct health_check *checks = arena_array(arena,
	    l->checks.count + h->traffic_marks.count + all->shared.checks.count,
	    sizeof(*checks));

	*count = 0;
	for (size_t i = 0; i < l->checks.count; i++) {
		const struct local_check *c =
		    (const struct local_check *)l->checks.rows[i];

		if (!c->mark.is_deleted &&
		    listing_shows_check(all, l, &c->check))
			checks[(*count)++] = c->check;
	}
	for (size_t i = 0; has_traffic_marks && i < h->traffic_marks.count;
	    i++) {
		const struct health_check *c = &h->traffic_marks.checks[i];
		const struct local_service *s =
		    local_service_find(l, c->service_id);

		if (s != NULL && listing_shows_service(all, s))
			checks[(*count)++] = *c;
	}
	for (size_t i = 0; i < all->shared.checks.count; i++) {
		struct health_check c = all->shared.checks.items[i];

		c.indexes = (struct raft_index){};
		if (is_asked_for(all->request, c.service_id, c.service_name) &&
		    (has_traffic_marks || !traffic_mark_is_check(c.check_id)))
			checks[(*count)++] = c;
	}
	return (checks);
}

static void
service_append(const struct local *l, struct node_service *n, bool is_for_proxy,
    struct arena *arena, struct agent_services *reply)
{
	struct agent_service *out =
	    &reply->services.items[reply->services.count++];

	*out = (struct agent_service){
		.kind = n->kind,
		.id = n->id,
		.service = n->service,
		.tags = n->tags,
		.meta = n->meta,
		.port = n->port,
		.newer = n->newer,
		.address = n->address,
		.weights = *n->weights,
		.enable_tag_override = n->enable_tag_override,
		.datacenter = l->config.datacenter,
	};
	out->tagged_addresses.items = n->tagged_addresses.items;
	out->tagged_addresses.count = n->tagged_addresses.count;
	if (config_kind_has_proxy(n->kind))
		out->proxy = is_for_proxy ? expose_paths(l, &n->proxy, arena)
					  : &n->proxy;
	if (n->connect.native)
		out->connect = &n->connect;
}

static void
services_answer(struct healthd *h, struct call *call, const struct listing *all)
{
	const struct agent_services_request *q = all->request;
	const struct shared_list *shared = &all->shared;
	struct agent_services reply = { .generation = services_generation(h),
		.is_filtered = shared->meta.is_filtered };
	const struct local *l = &h->local;

	reply.services.items = arena_array(&call->arena,
	    l->services.count + shared->services.count,
	    sizeof(*reply.services.items));
	for (size_t i = 0; i < l->services.count; i++) {
		struct local_service *s = (void *)l->services.rows[i];

		if (listing_shows_service(all, s))
			service_append(l, &s->service, q->is_for_proxy,
			    &call->arena, &reply);
	}
	for (size_t i = 0; i < shared->services.count; i++) {
		struct node_service *n = &shared->services.items[i];

		if (n->weights == NULL || !is_asked_for(q, n->id, n->service))
			continue;
		service_append(l, n, false, &call->arena, &reply);
		reply.shared_count++;
	}
	if (q->id.size > 0 && reply.shared_count > 0)
		reply.generation = all->generation;
	if (q->has_checks)
		reply.checks.items = checks_list(
		    h, all, true, &call->arena, &reply.checks.count);
	call_answer(call, &agent_services_type, &reply);
}

/* gossipd matches user events against these, so only the agent's own count. */
static void
on_services(struct daemon *d, struct call *call, const struct empty *)
{
	services_answer(
	    healthd_of(d), call, &(struct listing){ .request = &everything });
}

static void
service_waiter_free(struct service_waiter *p)
{
	struct service_waiter **at = &p->owner->service_waiters;

	while (*at != p)
		at = &(*at)->next;
	*at = p->next;
	free(p);
}

static void
on_wait_cancelled(struct call *call)
{
	service_waiter_free(call->user_data);
}

static bool
must_wait(const struct healthd *h, const struct agent_services_request *q)
{
	return (q->generation == services_generation(h) ||
		(q->has_checks && h->traffic_marks.is_awaited));
}

static void
on_services_after(
    struct daemon *d, struct call *call, const struct agent_services_request *q)
{
	struct healthd *h = healthd_of(d);
	struct service_waiter *p;

	if (q->has_checks)
		traffic_marks_use(h);
	if (!must_wait(h, q)) {
		shared_read(h, call, q, services_answer);
		return;
	}
	p = xcalloc(1, sizeof(*p));
	*p = (struct service_waiter){ h->service_waiters, call, q, h };
	h->service_waiters = p;
	call->on_cancel = on_wait_cancelled;
	call->user_data = p;
}

void
service_waiters_answer(struct healthd *h)
{
	struct service_waiter *p, *next;

	for (p = h->service_waiters; p != NULL; p = next) {
		const struct agent_services_request *q = p->request;
		struct call *call = p->call;

		next = p->next;
		if (must_wait(h, q))
			continue;
		call->on_cancel = NULL;
		service_waiter_free(p);
		shared_read(h, call, q, services_answer);
	}
}

static void
checks_answer(struct healthd *h, struct call *call, const struct listing *all)
{
	struct agent_checks reply = {
		.is_filtered = all->shared.meta.is_filtered,
	};

	reply.checks.items =
	    checks_list(h, all, false, &call->arena, &reply.checks.count);
	call_answer(call, &agent_checks_type, &reply);
}

static void
on_checks(struct daemon *d, struct call *call,
    const struct agent_services_request *sent)
{
	struct agent_services_request *q =
	    arena_alloc(&call->arena, sizeof(*q));

	q->token = sent->token;
	q->sender = sent->sender;
	q->has_shared = sent->has_shared;
	q->has_checks = true;
	shared_read(healthd_of(d), call, q, checks_answer);
}

/* --- The agent as a whole. --- */

static struct slice
number(struct arena *arena, size_t value)
{
	return (arena_printf(arena, "%zu", value));
}

static void
on_stats(struct daemon *d, struct call *call, const struct agent_caller *)
{
	const struct local *l = &healthd_of(d)->local;
	size_t monitors = 0, ttls = 0;
	struct pair pairs[4];
	struct stats_section section = { .name = SLICE("agent") };
	struct stats reply = {};

	for (size_t i = 0; i < l->checks.count; i++) {
		const struct local_check *c =
		    (const struct local_check *)l->checks.rows[i];

		monitors += !c->mark.is_deleted && c->kind == CHECK_SCRIPT;
		ttls += !c->mark.is_deleted && c->kind == CHECK_TTL;
	}
	pairs[0] = (struct pair){ SLICE("check_monitors"),
		number(&call->arena, monitors) };
	pairs[1] =
	    (struct pair){ SLICE("check_ttls"), number(&call->arena, ttls) };
	pairs[2] = (struct pair){ SLICE("checks"),
		number(&call->arena, l->checks.count) };
	pairs[3] = (struct pair){ SLICE("services"),
		number(&call->arena, l->services.count) };
	section.values = (struct pair_list){ pairs, 4 };
	reply.sections.items = &section;
	reply.sections.count = 1;
	call_answer(call, &stats_type, &reply);
}

/* Compare our services with the catalog after 0 to 3 s, as Consul does, so that
 * not all agents ask the new server at once. The first comparison comes within
 * 1 s, as API calls may wait for it. */
static void
on_server_joined(struct daemon *d, struct call *, const struct empty *)
{
	struct healthd *h = healthd_of(d);
	struct duration stagger = SECONDS(h->sync.has_compared ? 3 : 1);

	sync_resume(&h->sync);
	sync_hasten(&h->sync, &h->local,
	    instant_add(
		instant_now(), sync_stagger(&h->sync, &h->local, stagger)));
}

static void
on_tokens_changed(struct daemon *d, struct call *, const struct empty *)
{
	healthd_of(d)->has_new_tokens = true;
}

static void
on_resume(struct daemon *d, struct call *, const struct empty *)
{
	resume_take(healthd_of(d));
}

/* clang-format off */
#define HANDLERS(X) \
	X(METHOD_Agent_HealthStats,        on_stats) \
	X(METHOD_Agent_Services,           on_services) \
	X(METHOD_Agent_ServicesAfter,      on_services_after) \
	X(METHOD_Agent_Checks,             on_checks) \
	X(METHOD_Agent_OwnHealth,          on_own_health) \
	X(METHOD_Agent_CheckResults,       on_check_results) \
	X(METHOD_Agent_RegisterService,    on_change) \
	X(METHOD_Agent_DeregisterService,  on_change) \
	X(METHOD_Agent_ServiceMaintenance, on_change) \
	X(METHOD_Agent_NodeMaintenance,    on_change) \
	X(METHOD_Agent_RegisterCheck,      on_change) \
	X(METHOD_Agent_DeregisterCheck,    on_change) \
	X(METHOD_Agent_UpdateCheck,        on_change) \
	X(METHOD_Agent_SharedRun,          on_shared_run) \
	X(METHOD_Agent_SharedUpdate,       on_shared_update) \
	X(METHOD_Agent_SharedProbe,        on_shared_probe) \
	X(METHOD_Agent_WhySync,            on_why_sync) \
	X(METHOD_Agent_Unshared,           on_unshared) \
	X(METHOD_Agent_Reload,             on_reload) \
	X(METHOD_Agent_RemoteExec,         on_remote_exec) \
	X(METHOD_Agent_EventHeard,         on_event_heard) \
	X(METHOD_Edge_ServerJoined,        on_server_joined) \
	X(METHOD_Edge_Sharing,             on_sharing) \
	X(METHOD_Edge_TokensChanged,       on_tokens_changed) \
	X(METHOD_Edge_Resume,              on_resume)

HANDLERS(HANDLER_ADAPTER)
/* clang-format on */

call_fn *const healthd_handlers[METHOD_COUNT] = { HANDLERS(HANDLER_ROW) };
