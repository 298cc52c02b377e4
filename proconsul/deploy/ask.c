/* Reads what a deployment needs to know; see deploy.h. */
#include "common/codec/type_load.h"
#include "common/model/api_types.h"
#include "deploy.h"
#include "proconsul/commands/maint.h"
#include "proconsul/lib/doc.h"
#include "proconsul/lib/other_agent.h"

#define OTHERS_WAIT "3s"

#define HEALTH_ROWS(F) F(LIST, check_service_node, list, "", 0, 0)

struct health_rows {
	HEALTH_ROWS(TYPE_MEMBER)
};

/* clang-format off */
TYPE_DEFINE_BARE(health_rows, HEALTH_ROWS, "[]*ServiceEntry")
/* clang-format on */

static bool
ask(struct deploy *x, struct request *request, const struct type *type,
    void *out, struct response *response)
{
	char why[JSON_WHY_MAX];
	struct json *json;

	if (lock_ask(&x->lock, request, true, response) != ERR_OK)
		return (false);
	if (response->status != 200) {
		response_why(response, &x->run->why);
		return (false);
	}
	if (type == nullptr || (json_parse(response->body, &x->arena, &json,
				    nullptr, why) == ERR_OK &&
				   json_load_type(json, JSON_API_LAX, type,
				       &x->arena, out, why) == ERR_OK))
		return (true);
	return (FAIL(&x->run->why, false, "%s", why));
}

bool
deploy_ask(struct deploy *x, struct request *request, const struct type *type,
    void *out)
{
	struct response response;

	return (ask(x, request, type, out, &response));
}

bool
deploy_is_refused(const struct deploy *x)
{
	return (x->lock.status == 400 || x->lock.status == 401 ||
		x->lock.status == 403);
}

/* Returns whether the last request has failed because the agent or the servers
 * lack what it asks for, and forgets that error. */
static bool
is_lacking(struct deploy *x)
{
	if (x->lock.status != 404 && x->lock.status != 501)
		return (false);
	buf_reset(&x->run->why);
	return (true);
}

/* --- Surveys. --- */

static void
keys_request(struct deploy *x, struct slice service, struct request *request)
{
	request_init_key(request, &x->arena, "GET",
	    deploy_key(&x->arena, service, SLICE("")));
	request_param(request, "recurse", "");
	request_param(request, "consistent", "");
}

static bool
keys_read(struct deploy *x, struct survey *s)
{
	size_t start = deploy_key(&x->arena, s->service, SLICE("")).size;
	struct api_kv_pairs keys = {};
	struct response response = {};
	struct request request;

	keys_request(x, s->service, &request);
	if (!ask(x, &request, &api_kv_pairs_type, &keys, &response) &&
	    !is_lacking(x))
		return (false);
	if (s == x->surveys)
		x->keys_index = response.index;
	s->deploying.items =
	    arena_array(&x->arena, keys.list.count + 1, sizeof(struct slice));
	for (size_t i = 0; i < keys.list.count; i++) {
		const struct api_kv_pair *one = &keys.list.items[i];
		struct slice machine;

		if (one->session.size == 0 || one->key.size <= start)
			continue;
		machine = slice_tail(one->key, start);
		if (x->lock.session != nullptr &&
		    slice_is(one->session, x->lock.session))
			x->held_count++;
		else if (!slice_is(machine, LOCK_KEY))
			s->deploying.items[s->deploying.count++] = machine;
	}
	return (true);
}

static bool
marks_read(struct deploy *x, struct traffic_mark_list *marks)
{
	struct request request;

	request_init(&request, &x->arena, "GET", "/v1/catalog/maintenance");
	request_param(&request, "consistent", "");
	if (deploy_ask(x, &request, &traffic_mark_list_type, marks)) {
		x->lacks_traffic_marks = false;
		return (true);
	}
	if (!is_lacking(x))
		return (false);
	x->lacks_traffic_marks = true;
	return (true);
}

/* Hidden rows may have the marks of other machines. */
static bool
rows_read(struct deploy *x, const char *route, struct slice service,
    struct health_rows *rows)
{
	struct response response;
	struct request request;

	request_init_name(&request, &x->arena, "GET", route, service);
	request_param(&request, "consistent", "");
	if (!ask(x, &request, &health_rows_type, rows, &response))
		return (false);
	if (!response.is_filtered)
		return (true);
	x->lock.status = 403;
	return (FAIL(&x->run->why, false,
	    "the token may not read all instances of %.*s, their sidecars and "
	    "their nodes",
	    SLICE_ARGS(service)));
}

static bool
instances_read(
    struct deploy *x, struct survey *s, const struct traffic_mark_list *marks)
{
	struct health_rows instances = {}, sidecars = {};

	if (!rows_read(x, "/v1/health/service/", s->service, &instances) ||
	    !rows_read(x, "/v1/health/connect/", s->service, &sidecars))
		return (false);
	survey_fill(s,
	    &(struct survey_rows){ instances.list.items, sidecars.list.items,
		instances.list.count, sidecars.list.count, marks->list.items,
		marks->list.count },
	    &x->arena);
	return (true);
}

static bool
results_read(struct deploy *x, struct survey *s, bool is_shared)
{
	struct request request;
	bool is_needed = false;

	for (size_t i = 0; i < s->count; i++)
		is_needed |= s->instances[i].is_shared == is_shared &&
			     deployment_owns(&x->core, &s->instances[i]);
	if (!is_needed)
		return (true);
	request_init(&request, &x->arena, "GET", "/v1/internal/check-results");
	request_param(&request, "service", arena_text(&x->arena, s->service));
	if (is_shared)
		request_param(&request, "shared", "");
	if (deploy_ask(
		x, &request, &check_results_type, &s->results[is_shared]))
		return (true);
	s->has_results = false;
	return (is_lacking(x));
}

/* A run sets its marks after its keys, and removes them before. So the order of
 * the reads never hides a run that is under way. */
static bool
surveys_read(struct deploy *x)
{
	struct traffic_mark_list marks = {};

	for (size_t i = 0; i < x->services.count; i++) {
		x->surveys[i].service = x->services.items[i];
		if (!keys_read(x, &x->surveys[i]))
			return (false);
	}
	if (!marks_read(x, &marks))
		return (false);
	for (size_t i = 0; i < x->services.count; i++) {
		struct survey *s = &x->surveys[i];

		if (!instances_read(x, s, &marks))
			return (false);
		s->has_results = true;
		s->asked = instant_now();
		if (!results_read(x, s, false) || !results_read(x, s, true))
			return (false);
	}
	return (true);
}

bool
deploy_survey(struct deploy *x)
{
	arena_reset(&x->arena);
	x->held_count = 0;
	x->surveys =
	    arena_array(&x->arena, x->services.count, sizeof(*x->surveys));
	if (!surveys_read(x))
		x->surveys = nullptr;
	return (x->surveys != nullptr);
}

void
deploy_await_others(struct deploy *x)
{
	struct response response;
	struct request request;

	if (!lock_sleep(&x->lock, DEPLOY_PAUSE) || x->surveys == nullptr ||
	    x->surveys[0].deploying.count == 0)
		return;
	keys_request(x, x->surveys[0].service, &request);
	lock_block(&request, x->keys_index);
	request_param(&request, "wait", OTHERS_WAIT);
	if (lock_ask(&x->lock, &request, false, &response) != ERR_OK)
		buf_reset(&x->run->why);
}

/* --- The agent's settings. --- */

/* A server on another machine may be any of those behind a load balancer, so its
 * own instances are not meant. */
struct slice_list
deploy_find_here(struct deploy *x)
{
	const struct json *config = json_get(x->self, "Config");
	struct slice_list here = {};
	size_t most = 1;

	for (size_t n = 0; n < x->services.count; n++)
		most += x->surveys[n].count;
	here.items = arena_array(&x->arena, most, sizeof(*here.items));
	if (strcmp(doc_text(x->run, config, "Server"), "true") != 0 ||
	    !other_agent_is_elsewhere(x->run))
		here.items[here.count++] =
		    slice_of_text(doc_text(x->run, config, "NodeName"));
	for (size_t n = 0; n < x->services.count; n++)
		for (size_t i = 0; i < x->surveys[n].count; i++) {
			const struct instance *one =
			    &x->surveys[n].instances[i];

			if (one->is_shared &&
			    other_agent_is_own_host(
				arena_text(&x->arena, one->machine)))
				here.items[here.count++] = one->machine;
		}
	return (here);
}

/* A name of dns_config.service_ttl that ends in a star is a prefix. */
static bool
ttl_applies(const struct deploy *x, struct slice name)
{
	bool is_prefix = slice_ends_with(name, SLICE("*"));

	name.size -= is_prefix;
	for (size_t i = 0; i < x->services.count; i++) {
		struct slice service = x->services.items[i];

		if (slice_equal_fold(
			name, is_prefix ? slice_at_most(service, name.size)
					: service))
			return (true);
	}
	return (false);
}

struct duration
deploy_dns_ttl(const struct deploy *x)
{
	const struct json *ttls =
	    json_get(json_get(x->self, "DebugConfig"), "DNSServiceTTL");
	struct duration longest = {}, ttl;
	char why[128];

	DOC_FOREACH(one, ttls)
		if (one->kind == JSON_STRING && ttl_applies(x, one->key) &&
		    duration_parse(one->text, &ttl, why, sizeof(why)) ==
			ERR_OK &&
		    ttl.ns > longest.ns)
			longest = ttl;
	return (longest);
}
