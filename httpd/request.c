/* Helpers for handlers: answering, and reading common parameters; see
 * request.h. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#include "common/base/host_port.h"
#include "common/base/ip.h"
#include "common/base/limits.h"
#include "common/config/own_host.h"
#include "common/log/log.h"
#include "httpd.h"
#include "httpd/conn/conn.h"
#include "request.h"
#include "today.h"

/* Estimates for the budget. A waiting request has structs of its own, copies of
 * its target in a key, a call and a queue, and a watch for each parameter. */
#define REQUEST_BYTES 1024
#define TARGET_COPIES 3
#define PARAM_BYTES   128
#define FLOW_BYTES    (256 * 1024) /* what is read ahead of a body in pieces */
/* Requests are decoded one at a time, so this much needs no room. */
#define DECODED_BYTES_MIN (256 * 1024)

/* Make the answer to a request that has not got `size` bytes: 413 if it never
 * will, since `most` is the limit, or else 429. */
static void
refusal_make(
    const struct request *r, size_t size, size_t most, struct response *out)
{
	if (size > most) {
		response_text(out, 413,
		    "Request too large: it needs more than %zu bytes of "
		    "memory: see " BUDGET_KEY,
		    most);
		return;
	}
	response_text_slice(out, 429, SLICE(""));
	account_put_refusal(conn_account(r->conn), &out->body);
}

void
request_answer(struct request *r, struct response *out)
{
	struct httpd *h = r->httpd;
	struct render_options options = {
		.is_pretty = h->is_pretty || query_has(&r->query, "pretty"),
		.wants_gzip = r->head->accepts_gzip,
		.gzip = h->gzip,
		.extra_headers = r->route != NULL
				     ? policy_api_headers(&h->policy)
				     : out->extra_headers,
	};
	struct blob *blob;

	if (r->arena->refused_size > 0)
		refusal_make(
		    r, r->arena->refused_size, h->budget.decoded_max, out);
	out->is_api = r->route != NULL;
	today_reword(h->daemon->config, out);
	if (out->body.size > 0 && (out->status >= 500 || out->status == 405))
		conn_log_refusal(r->conn, buf_slice(&out->body));
	out->is_bodiless |= r->head->method == HTTP_HEAD;
	blob = blob_new(out, &options);
	conn_send(r->conn, blob);
	blob_release(blob);
}

void
request_text(struct request *r, int status, const char *format, ...)
{
	struct response out = {};
	char text[1024];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	response_text_slice(&out, status, slice_of_text(text));
	request_answer(r, &out);
}

void
request_json(struct request *r, const char *json)
{
	struct response out = { .status = 200 };

	response_json_text(&out, json);
	request_answer(r, &out);
}

void
request_empty(struct request *r, int status)
{
	struct response out = { .status = status };

	request_answer(r, &out);
}

static void
refuse(struct request *r, size_t own_size)
{
	struct response out = {};

	refusal_make(r, own_size, r->httpd->budget.request_max, &out);
	request_answer(r, &out);
}

/* Hold `size` bytes, of which `own_size` count against the limit of one
 * request. */
static bool
hold(struct request *r, size_t size, size_t own_size)
{
	size_t most = r->httpd->budget.request_max;

	if (own_size > most || size > conn_room(r->conn)) {
		refuse(r, own_size);
		return (false);
	}
	conn_hold(r->conn, size);
	return (true);
}

bool
request_check_room(struct request *r)
{
	if (r->head->size <= conn_room(r->conn) &&
	    !account_is_above(conn_account(r->conn), BUDGET_OVERDRAWN_PERCENT))
		return (true);
	refuse(r, 0);
	return (false);
}

bool
request_hold_head(struct request *r)
{
	size_t room = conn_room(r->conn) + DECODED_BYTES_MIN;

	r->head_cost = REQUEST_BYTES + PARAM_BYTES * r->query.count +
		       TARGET_COPIES *
			   (r->path.size + r->head->query.size + r->token.size);
	if (r->route->body == BODY_FLOW)
		r->head_cost += FLOW_BYTES;
	r->arena->size_max = MIN(room, r->httpd->budget.decoded_max);
	return (hold(r, r->head_cost, r->head_cost));
}

/* catalogd decodes a call again. It makes no tree and copies no text, so half
 * of the arena stands for its structs. */
bool
request_hold_calls(struct request *r, size_t size)
{
	return (r->body.size == 0 ||
		hold(r, r->head_cost + size + r->arena->size / 2, size));
}

struct slice
request_agent_datacenter(const struct request *r)
{
	return (slice_of_text(r->httpd->daemon->config->datacenter));
}

struct slice
request_datacenter(const struct request *r)
{
	struct slice dc = query_get(&r->query, "dc");

	if (dc.size >
	    DATACENTER_BYTES_MAX) /* no datacenter has a longer name */
		dc.size = DATACENTER_BYTES_MAX;
	return (dc.size > 0 ? dc : request_agent_datacenter(r));
}

void
request_near(const struct request *r, struct query_source *source)
{
	struct slice near = query_get(&r->query, "near");

	if (near.size == 0)
		return;
	source->datacenter = request_datacenter(r);
	source->node = near;
	if (slice_is(near, "_agent"))
		source->node =
		    slice_of_text(r->httpd->daemon->config->node_name);
}

/* Returns the client's address as the first proxy saw it (X-Forwarded-For);
 * empty if that is no address. */
static struct slice
forwarded_address(const struct request *r)
{
	struct slice all = r->head->forwarded_for;
	struct slice first = slice_trim(slice_take_field(&all, ','), " ");

	return (ip_text(ip_unmap(ip_parse(first)), r->arena));
}

static struct slice
caller_address(const struct request *r)
{
	struct slice forwarded = forwarded_address(r);
	struct slice peer = conn_address(r->conn);

	if (forwarded.size > 0 || peer.size == 0)
		return (forwarded);
	return (ip_text(ip_unmap(ip_of_bytes(peer)), r->arena));
}

void
request_source(const struct request *r, struct query_source *source)
{
	request_near(r, source);
	source->datacenter = request_datacenter(r);
	source->ip = caller_address(r);
}

/* Some load balancers append the client's port. */
static struct slice
forwarded_host(const struct request *r)
{
	struct slice first = conn_claim(r->conn);
	struct host_and_port parts;

	if (!ip_is_valid(first) && host_port_split(first, &parts))
		first = parts.host;
	return (ip_text(ip_unmap(ip_parse(first)), r->arena));
}

/* A forwarded request is remote even if it names this machine, since the load
 * balancer sends the next one to another server. */
struct agent_sender
request_sender(const struct request *r)
{
	const struct config *config = r->httpd->daemon->config;
	struct agent_sender sender = {};

	if (!config->is_server)
		return (sender);
	sender.node = r->if_node;
	if (r->head->forwarded_for.size > 0) {
		sender.is_remote = sender.is_forwarded = true;
		sender.address = forwarded_host(r);
	} else if (own_host_is(config, caller_address(r)) ||
		   conn_is_from_own_address(r->conn)) {
		sender.is_local = true;
	} else {
		sender.is_remote = true;
		sender.address = caller_address(r);
	}
	return (sender);
}

/* Unlike request_sender(), this does not count the advertised addresses, since
 * other machines behind the same NAT can call from these. */
static bool
is_from_this_machine(const struct request *r)
{
	if (r->head->forwarded_for.size > 0 || r->head->proxy_trace.size > 0)
		return (false);
	return (conn_address(r->conn).size == 0 ||
		ip_is_loopback_host(caller_address(r)) ||
		conn_is_from_own_address(r->conn));
}

bool
request_is_at_server(const struct request *r)
{
	const struct config *config = r->httpd->daemon->config;

	if (!config->is_server ||
	    !slice_equal(request_datacenter(r), request_agent_datacenter(r)))
		return (false);
	return (config->is_dev || is_from_this_machine(r));
}

/* Refuse a namespace in the query or the header, unless it is `accepted`. */
static bool
namespace_check(struct request *r, struct slice accepted)
{
	static const char tail[] = "Namespaces are a Consul Enterprise feature";
	struct slice param = query_get(&r->query, "ns");
	struct slice header = r->head->consul_namespace;

	if (param.size > 0 && !slice_equal_fold(param, accepted)) {
		request_text(r, 400,
		    "Bad request: Invalid query parameter: \"ns\" - %s", tail);
		return (false);
	}
	if (header.size > 0 && !slice_equal_fold(header, accepted)) {
		request_text(r, 400,
		    "Bad request: Invalid header: \"X-Consul-Namespace\" - %s",
		    tail);
		return (false);
	}
	return (true);
}

bool
request_check_namespace(struct request *r)
{
	return ((r->route->flags & ROUTE_TAKES_NS) != 0 ||
		namespace_check(r, SLICE("")));
}

bool
request_check_default_namespace(struct request *r)
{
	return (namespace_check(r, SLICE("default")));
}

/* Allow reads of catalog and health that do not choose a consistency to be as
 * stale as discovery_max_stale. */
static void
discovery_default(const struct request *r, struct query_options *options)
{
	struct duration most = r->httpd->policy.discovery_max_stale;

	if (most.ns <= 0 || options->allow_stale ||
	    options->require_consistent || options->use_cache ||
	    query_has(&r->query, "leader"))
		return;
	if (!slice_starts_with(r->path, SLICE("/v1/catalog")) &&
	    !slice_starts_with(r->path, SLICE("/v1/health")))
		return;
	options->allow_stale = true;
	options->max_stale_duration = most;
}

/* Returns false if it has answered the request. */
static bool
options_take(struct request *r, const char *why, struct query_options *options)
{
	struct cache_control control;

	if (why == NULL &&
	    !query_cache_control_parse(r->head->cache_control, &control))
		why = "Invalid Cache-Control header.";
	if (why != NULL) {
		request_text(r, 400, "%s", why);
		return (false);
	}
	options->token = r->token;
	return (true);
}

bool
request_options(struct request *r, struct query_options *options)
{
	const char *why = query_options_parse(&r->query, r->arena, options);

	if (!options_take(r, why, options))
		return (false);
	options->filter = query_get(&r->query, "filter");
	discovery_default(r, options);
	return (request_check_namespace(r));
}

bool
request_consistency(struct request *r, struct query_options *options)
{
	return (options_take(
	    r, query_consistency_parse(&r->query, r->arena, options), options));
}

bool
request_wait(struct request *r, struct query_options *options)
{
	const char *why = query_wait_parse(&r->query, options);

	if (why == NULL)
		return (request_check_namespace(r));
	request_text(r, 400, "%s", why);
	return (false);
}

bool
request_service(struct request *r, struct service_specific_request *q)
{
	q->datacenter = request_datacenter(r);
	q->service_name = r->argument;
	q->service_tags = query_all(&r->query, "tag", r->arena);
	q->tag_filter = q->service_tags.count > 0;
	q->merges_defaults = query_has(&r->query, "merge-central-config");
	request_near(r, &q->source);
	query_node_meta(&r->query, r->arena, &q->node_meta_filters);
	return (request_options(r, &q->options));
}

bool
request_enable(struct request *r, bool *is_enabled)
{
	struct slice enable = query_get(&r->query, "enable");

	if (!query_has(&r->query, "enable"))
		request_text(r, 400, "Missing value for enable");
	else if (!query_bool(enable, is_enabled))
		request_text(r, 400, "Invalid value for enable: \"%.*s\"",
		    SLICE_ARGS(enable));
	else
		return (request_check_namespace(r));
	return (false);
}

bool
request_flag(struct request *r, const char *name, bool *is_on)
{
	enum query_flag flag = query_flag(&r->query, name);

	if (flag == QUERY_FLAG_UNCLEAR) {
		request_text(r, 400,
		    "Invalid value for %s: \"%.*s\"; write %s=true or %s=false",
		    name, SLICE_ARGS(query_get(&r->query, name)), name, name);
		return (false);
	}
	*is_on = flag == QUERY_FLAG_ON;
	return (true);
}

bool
request_number(struct request *r, const char *name, uint64_t *out)
{
	struct slice value = query_get(&r->query, name);
	const char *why;

	if (query_u64(value, out, &why))
		return (true);
	request_text(r, 500, "strconv.ParseUint: parsing \"%.*s\": %s",
	    SLICE_ARGS(value), why);
	return (false);
}

bool
request_has_body(const struct request *r)
{
	return (r->body.size > 0 || r->body_error != NULL);
}

/* Returns whether a text begins with an object or a list that has contents. */
static bool
begins_document(struct slice text)
{
	struct slice inside;

	text = slice_trim_space(text);
	if (text.size == 0 || (text.data[0] != '{' && text.data[0] != '['))
		return (false);
	inside = slice_trim_space(slice_tail(text, 1));
	return (
	    inside.size > 0 && inside.data[0] != '}' && inside.data[0] != ']');
}

struct json *
request_tree(struct request *r, char why[JSON_WHY_MAX])
{
	struct slice rest;
	struct json *tree;

	if (r->body_error != NULL) {
		snprintf(why, JSON_WHY_MAX, "%s", r->body_error);
		return (NULL);
	}
	if (json_parse_bounded(r->body, JSON_VALUES_MAX, r->arena, &tree, &rest,
		why) != ERR_OK)
		return (NULL);
	if (!begins_document(rest))
		return (tree);
	snprintf(why, JSON_WHY_MAX,
	    "a second JSON value follows the first, which ends at byte %zu; "
	    "send each in a request of its own",
	    r->body.size - rest.size);
	return (NULL);
}

const struct json *
request_parse(struct request *r, const char *prefix)
{
	char why[JSON_WHY_MAX] = "";
	const struct json *tree = request_tree(r, why);

	if (tree == NULL)
		request_text(r, 400, "%s%s", prefix, why);
	return (tree);
}

bool
request_decode_any(struct request *r, enum json_dialect dialect,
    const struct type *type, void *object, const char *prefix)
{
	const struct json *tree = request_parse(r, prefix);
	char why[JSON_WHY_MAX] = "";

	if (tree == NULL)
		return (false);
	if (json_to_type_any(tree, dialect, type, r->arena, object, why) ==
	    ERR_OK)
		return (true);
	request_text(r, 400, "%s%s", prefix, why);
	return (false);
}
