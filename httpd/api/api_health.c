/* /v1/health/: docs/consul/http.md 6. */
#include "api.h"
#include "common/model/deploy_types.h"
#include "common/model/floor.h"
#include "common/model/passing.h"
#include "httpd/ask/ask_read.h"
#include "httpd/readers/readers.h"
#include "render.h"

static void
render_checks(const struct view *view, const void *const *replies,
    struct arena *, struct response *out)
{
	const struct indexed_health_checks *reply = replies[0];

	render_meta_consistency(view, &reply->meta, out);
	render_list(&health_check_type, reply->health_checks.items,
	    reply->health_checks.count, &out->body);
}

void
api_health_node(struct request *r)
{
	struct node_specific_request q = { .datacenter = request_datacenter(r),
		.node = r->argument };
	struct view view = { .render = render_checks, .flags = VIEW_LIST };

	if (!request_options(r, &q.options))
		return;
	if (r->argument.size == 0)
		request_text(r, 400, "Missing node name");
	else
		ask_read(r, METHOD_Health_NodeChecks, &q, &q.options, &view);
}

void
api_health_checks(struct request *r)
{
	struct service_specific_request q = { .service_name = r->argument,
		.datacenter = request_datacenter(r) };
	struct view view = { .render = render_checks, .flags = VIEW_LIST };
	struct reading reading;

	request_near(r, &q.source);
	query_node_meta(&r->query, r->arena, &q.node_meta_filters);
	if (!request_options(r, &q.options))
		return;
	if (r->argument.size == 0) {
		request_text(r, 400, "Missing service name");
		return;
	}
	reading = reading_of_service(&q, false);
	ask_read(r, METHOD_Health_ServiceChecks, &q, &q.options, &view);
	readers_note(r, &reading);
}

void
api_health_state(struct request *r)
{
	struct checks_in_state_request q = { .state = r->argument,
		.datacenter = request_datacenter(r) };
	struct view view = { .render = render_checks, .flags = VIEW_LIST };

	request_near(r, &q.source);
	query_node_meta(&r->query, r->arena, &q.node_meta_filters);
	if (!request_options(r, &q.options))
		return;
	if (r->argument.size == 0)
		request_text(r, 400, "Missing check state");
	else
		ask_read(r, METHOD_Health_ChecksInState, &q, &q.options, &view);
}

static void
render_instances(const struct view *view, const void *const *replies,
    struct arena *, struct response *out)
{
	const struct indexed_check_service_nodes *reply = replies[0];
	struct check_service_node *rows = reply->nodes.items;
	size_t count = reply->nodes.count;

	render_meta_consistency(view, &reply->meta, out);
	if ((view->flags & VIEW_PASSING) != 0) {
		struct floor floor = { .is_only_passing = true };

		floor_judge(&floor, rows, count);
		out->floor = floor.percent;
		count = passing_keep(rows, count);
	}
	render_list(&check_service_node_type, rows, count, &out->body);
}

/* ?passing without a value means true. */
static bool
passing_take(struct request *r, struct view *view)
{
	struct slice value = query_get(&r->query, "passing");
	bool is_wanted = true;

	if (value.size > 0 && !query_bool(value, &is_wanted)) {
		request_text(r, 400, "Invalid value for ?passing");
		return (false);
	}
	if (is_wanted && query_has(&r->query, "passing"))
		view->flags |= VIEW_PASSING;
	return (true);
}

static void
instances_ask(struct request *r, struct service_specific_request *q)
{
	struct view view = { .render = render_instances, .flags = VIEW_LIST };
	struct reading reading;

	if (!request_service(r, q))
		return;
	if (r->argument.size == 0) {
		request_text(r, 400, "Missing service name");
		return;
	}
	if (!passing_take(r, &view))
		return;
	reading = reading_of_service(q, true);
	ask_cached(r, METHOD_Health_ServiceNodes, q, &q->options, &view);
	readers_note(r, &reading);
}

void
api_health_service(struct request *r)
{
	struct service_specific_request q = {};

	instances_ask(r, &q);
}

void
api_health_connect(struct request *r)
{
	struct service_specific_request q = { .connect = true };

	instances_ask(r, &q);
}

void
api_health_ingress(struct request *r)
{
	struct service_specific_request q = { .ingress = true };

	instances_ask(r, &q);
}

static void
render_check_results(const struct view *, const void *const *replies,
    struct arena *, struct response *out)
{
	out->content = CONTENT_JSON;
	json_from_type(&check_results_type, replies[0], &out->body);
}

void
api_check_results(struct request *r)
{
	const struct view view = { .render = render_check_results };
	const struct check_results_request q = {
		.service = query_get(&r->query, "service"),
		.options.token = r->token,
	};

	if (q.service.size == 0 || q.service.size > NAME_BYTES_MAX)
		request_text(r, 400, "The service name is missing or too long");
	else if (query_has(&r->query, "shared"))
		ask(r, METHOD_Health_SharedResults, &q, &view);
	else
		ask(r, METHOD_Agent_CheckResults, &q, &view);
}
