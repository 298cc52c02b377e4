/* /v1/agent/: this agent's own services and checks; docs/consul/http.md 7. */
#include <stdlib.h>

#include "api.h"
#include "api_rows.h"
#include "common/match/filter.h"
#include "render.h"

static const struct view quiet = { .render = render_empty };

/* --- Lists. --- */

static struct agent_services_request
list_request_of(const struct request *r)
{
	return ((struct agent_services_request){ .token = r->token,
	    .has_shared = query_flag(&r->query, "shared") == QUERY_FLAG_ON,
	    .sender = request_sender(r) });
}

static int
service_compare(const void *a, const void *b)
{
	const struct agent_service *x = a, *y = b;

	return (slice_compare(x->id, y->id));
}

/* Render the services as a map by id, sorted as Go prints maps. */
static void
render_services(const struct view *view, const void *const *replies,
    struct arena *arena, struct response *out)
{
	const struct agent_services *reply = replies[0];
	struct agent_service *sorted = reply->services.items;
	const struct filter *filter;
	const char *separator = "";

	if (!render_filter_read(
		view, filter_read, &agent_service_type, arena, &filter, out))
		return;
	out->content = CONTENT_JSON;
	out->is_filtered = reply->is_filtered;
	qsort(sorted, reply->services.count, sizeof(*sorted), service_compare);
	buf_put_u8(&out->body, '{');
	for (size_t i = 0; i < reply->services.count; i++) {
		if (!filter_holds(filter, &sorted[i]))
			continue;
		buf_put_text(&out->body, separator);
		separator = ",";
		json_put_text(&out->body, sorted[i].id);
		buf_put_u8(&out->body, ':');
		sorted[i].content_hash = (struct slice){};
		json_from_type(&agent_service_type, &sorted[i], &out->body);
	}
	buf_put_u8(&out->body, '}');
}

void
api_agent_services(struct request *r)
{
	const struct agent_services_request q = list_request_of(r);
	struct view view = { .render = render_services,
		.note = query_get(&r->query, "filter") };

	if (request_check_namespace(r))
		ask(r, METHOD_Agent_ServicesAfter, &q, &view);
}

static int
check_compare(const void *a, const void *b)
{
	const struct health_check *x = a, *y = b;

	return (slice_compare(x->check_id, y->check_id));
}

static void
render_checks(const struct view *view, const void *const *replies,
    struct arena *arena, struct response *out)
{
	const struct agent_checks *reply = replies[0];
	struct health_check *sorted = reply->checks.items;
	const struct type *type = NULL;
	const struct filter *filter;
	const char *separator = "";

	/* Consul checks a filter's selectors against the first check, so
	 * without checks any selector is valid. */
	if (reply->checks.count > 0)
		type = &health_check_type;
	if (!render_filter_read(
		view, filter_read_late, type, arena, &filter, out))
		return;
	out->content = CONTENT_JSON;
	out->is_filtered = reply->is_filtered;
	qsort(sorted, reply->checks.count, sizeof(*sorted), check_compare);
	buf_put_u8(&out->body, '{');
	for (size_t i = 0; i < reply->checks.count; i++) {
		if (!filter_holds(filter, &sorted[i]))
			continue;
		buf_put_text(&out->body, separator);
		separator = ",";
		json_put_text(&out->body, sorted[i].check_id);
		buf_put_u8(&out->body, ':');
		json_from_type(&health_check_type, &sorted[i], &out->body);
	}
	buf_put_u8(&out->body, '}');
}

void
api_agent_checks(struct request *r)
{
	const struct agent_services_request q = list_request_of(r);
	struct view view = { .render = render_checks,
		.note = query_get(&r->query, "filter") };

	if (request_check_namespace(r))
		ask(r, METHOD_Agent_Checks, &q, &view);
}

/* --- Registering. --- */

/* Read ?shared. Returns false if it has answered 400. */
static bool
choice_take(struct request *r, struct agent_register_service *q)
{
	bool is_shared;

	if (!request_flag(r, "shared", &is_shared))
		return (false);
	if (!query_has(&r->query, "shared"))
		q->choice = SHARE_BY_CALLER;
	else
		q->choice = is_shared ? SHARE_ALWAYS : SHARE_NEVER;
	return (true);
}

void
api_agent_service_register(struct request *r)
{
	struct agent_register_service q = { .token = r->token,
		.sender = request_sender(r) };

	if (!request_check_namespace(r) || !choice_take(r, &q) ||
	    !request_flag(
		r, "replace-existing-checks", &q.replace_existing_checks) ||
	    !request_decode(r, JSON_API, &service_definition_type, &q.service,
		"Request decode failed: "))
		return;
	ask(r, METHOD_Agent_RegisterService, &q, &quiet);
}

void
api_agent_check_register(struct request *r)
{
	struct agent_register_check q = { .token = r->token,
		.sender = request_sender(r) };

	if (request_check_namespace(r) &&
	    request_decode(r, JSON_API, &check_definition_type, &q.check,
		"Request decode failed: "))
		ask(r, METHOD_Agent_RegisterCheck, &q, &quiet);
}

/* The body is empty, unless the ID is that of another machine's instance. */
static void
render_note(const struct view *, const void *const *replies, struct arena *,
    struct response *out)
{
	const struct agent_needs *reply = replies[0];

	if (reply->note.size > 0)
		response_text(out, 200, "%.*s", SLICE_ARGS(reply->note));
}

static const struct view noted = { .render = render_note };

void
api_agent_service_deregister(struct request *r)
{
	struct agent_id q = { .id = r->argument,
		.token = r->token,
		.sender = request_sender(r) };

	if (request_check_namespace(r))
		ask(r, METHOD_Agent_DeregisterService, &q, &noted);
}

void
api_agent_check_deregister(struct request *r)
{
	struct agent_id q = { .id = r->argument,
		.token = r->token,
		.sender = request_sender(r) };

	if (request_check_namespace(r))
		ask(r, METHOD_Agent_DeregisterCheck, &q, &noted);
}

/* --- TTL checks. --- */

static void
check_ask(struct request *r, struct slice status)
{
	struct agent_check_update q = { .check_id = r->argument,
		.status = status,
		.output = query_get(&r->query, "note"),
		.token = r->token,
		.sender = request_sender(r) };

	if (request_check_namespace(r))
		ask(r, METHOD_Agent_UpdateCheck, &q, &quiet);
}

void
api_agent_check_pass(struct request *r)
{
	check_ask(r, SLICE("passing"));
}

void
api_agent_check_warn(struct request *r)
{
	check_ask(r, SLICE("warning"));
}

void
api_agent_check_fail(struct request *r)
{
	check_ask(r, SLICE("critical"));
}

struct check_body {
	CHECK_BODY(TYPE_MEMBER)
};

/* clang-format off */
TYPE_DEFINE(check_body, CHECK_BODY, "agent.checkUpdate")
/* clang-format on */

void
api_agent_check_update(struct request *r)
{
	struct agent_check_update q = { .check_id = r->argument,
		.token = r->token,
		.sender = request_sender(r) };
	struct check_body body = {};

	if (!request_decode(r, JSON_API, &check_body_type, &body,
		"Request decode failed: "))
		return;
	if (!slice_is(body.status, "passing") &&
	    !slice_is(body.status, "warning") &&
	    !slice_is(body.status, "critical")) {
		request_text(r, 400, "Invalid check status: '%.*s'",
		    SLICE_ARGS(body.status));
		return;
	}
	if (!request_check_namespace(r))
		return;
	q.status = body.status;
	q.output = body.output;
	ask(r, METHOD_Agent_UpdateCheck, &q, &quiet);
}

/* --- Maintenance. --- */

/* Read ?enable and ?reason. Returns false if it has answered 400. */
static bool
maintenance_take(struct request *r, struct agent_maintenance *q)
{
	q->token = r->token;
	q->sender = request_sender(r);
	q->reason = query_get(&r->query, "reason");
	return (request_enable(r, &q->is_enabled));
}

void
api_agent_service_maintenance(struct request *r)
{
	struct agent_maintenance q = { .service_id = r->argument };

	if (r->argument.size == 0)
		request_text(r, 400, "Missing service ID");
	else if (maintenance_take(r, &q))
		ask(r, METHOD_Agent_ServiceMaintenance, &q, &quiet);
}

void
api_agent_maintenance(struct request *r)
{
	struct agent_maintenance q = {};

	if (maintenance_take(r, &q))
		ask(r, METHOD_Agent_NodeMaintenance, &q, &quiet);
}
