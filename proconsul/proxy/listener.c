/*
 * The proxy's ports, and the answers to the relay: may this client come in, and
 * which instance of an upstream gets that one? See proxy.h.
 *
 * A listener makes one request to the agent at a time, for all equal asks that
 * came before it. So a burst of connections costs few requests, and yet no
 * answer is older than its connection.
 */
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/called.h"
#include "common/base/entropy.h"
#include "common/base/xmalloc.h"
#include "common/log/log.h"
#include "common/model/mesh/spiffe.h"
#include "proconsul/lib/doc.h"
#include "proxy.h"

#define ASKS_MAX 16384 /* for each listener */
/* Consul's words come first. They alone would suggest a failing check. */
#define NO_INSTANCE                                                      \
	ADVICE("no healthy instances found: the catalog has no passing " \
	       "instance that is visible to this token; see `proconsul why`")

struct ask {
	STAILQ_ENTRY(ask) entry;
	uint64_t tunnel;
	struct buf uri;
};

STAILQ_HEAD(asks, ask);

struct listener {
	LIST_ENTRY(listener) entry;
	uint64_t id;
	int fd;
	const struct route *route; /* lent by the plan */
	struct call *call;	   /* owned; for `asked` */
	struct asks asked, waiting;
	size_t ask_count;
};

/* --- Answers. --- */

/* Answer the first of `asked`. Takes the socket; -1 refuses. */
static void
answer(const struct proxy *p, struct listener *l, int fd, struct slice uri)
{
	struct ask *ask = STAILQ_FIRST(&l->asked);
	struct message message = { .kind = MESSAGE_ANSWER,
		.tunnel = ask->tunnel,
		.timeout_ms = (uint64_t)l->route->local_timeout_ms };

	proxy_tell(p, message, uri, fd);
	if (fd >= 0)
		close(fd);
	STAILQ_REMOVE_HEAD(&l->asked, entry);
	l->ask_count--;
	buf_deinit(&ask->uri);
	free(ask);
}

static void
refuse_asked(const struct proxy *p, struct listener *l)
{
	while (!STAILQ_EMPTY(&l->asked))
		answer(p, l, -1, SLICE(""));
}

static void
answer_public(
    const struct proxy *p, struct listener *l, const struct json *verdict)
{
	if (!doc_is(verdict, "Authorized", "true")) {
		log_consul_error("proxy.connect", "authz call denied",
		    "service=%s reason=%s client=%s", p->plan.service,
		    doc_text(p->run, verdict, "Reason"),
		    buf_text(&STAILQ_FIRST(&l->asked)->uri));
		answer(p, l, -1, SLICE(""));
		return;
	}
	answer(p, l, endpoint_dial(p->run, l->route->local), SLICE(""));
}

static const struct json *
pick(const struct json *list)
{
	const struct json *one = doc_first(list);

	if (one == NULL)
		return (NULL);
	for (uint32_t i = entropy_below((uint32_t)list->count); i > 0; i--)
		one = one->next;
	return (one);
}

static void
answer_upstream(
    const struct proxy *p, struct listener *l, const struct json *instance)
{
	struct run *run = p->run;
	const struct json *node = json_get(instance, "Node");
	const struct json *service = json_get(instance, "Service");
	const char *name =
	    doc_text(run, json_get(service, "Proxy"), "DestinationServiceName");
	struct spiffe_id id = { .kind = SPIFFE_SERVICE, .host = SLICE("") };
	struct endpoint to = { doc_text(run, service, "Address"),
		plan_number(service, "Port", 0) };

	if (doc_is(json_get(service, "Connect"), "Native", "true"))
		name = doc_text(run, service, "Service");
	if (*name == '\0') {
		buf_put_text(&run->why, instance == NULL
					    ? NO_INSTANCE
					    : "not a valid connect service");
		answer(p, l, -1, SLICE(""));
		return;
	}
	if (*to.host == '\0')
		to.host = doc_text(run, node, "Address");
	log_consul_debug("proxy.connect", "resolved service instance",
	    "service=%s address=%s", name, endpoint_text(run, to));
	id.datacenter = slice_of_text(doc_text(run, node, "Datacenter"));
	id.name = slice_of_text(name);
	answer(p, l, endpoint_dial(run, to), spiffe_uri(&id, &run->arena));
}

/* --- Requests to the agent. --- */

static void
failure_log(struct run *run, const struct route *r)
{
	if (run->why.size == 0)
		return;
	if (r->kind == ROUTE_PUBLIC)
		log_consul_error("proxy.inbound", "connection failed",
		    "error=%s", buf_text(&run->why));
	else
		log_consul_error("proxy.upstream", "failed to dial",
		    "upstream=%s error=%s", r->name, buf_text(&run->why));
	buf_reset(&run->why);
}

static void
request_finish(struct proxy *p, struct listener *l)
{
	const struct json *reply;
	struct response response;

	if (!proxy_finish(p->run, &l->call, &response) ||
	    (reply = run_parse(p->run, response.body)) == NULL) {
		failure_log(p->run, l->route);
		refuse_asked(p, l);
		return;
	}
	if (l->route->kind == ROUTE_QUERY)
		reply = json_get(reply, "Nodes");
	while (!STAILQ_EMPTY(&l->asked)) {
		if (l->route->kind == ROUTE_PUBLIC)
			answer_public(p, l, reply);
		else
			answer_upstream(p, l, pick(reply));
		failure_log(p->run, l->route);
	}
}

static void
request_instances(
    struct arena *arena, const struct route *r, struct request *out)
{
	struct slice name = slice_of_text(r->name);

	if (r->kind == ROUTE_QUERY) {
		request_init_name(out, arena, "GET", "/v1/query/", name);
		out->path =
		    arena_printf(arena, "%.*s/execute", SLICE_ARGS(out->path));
		request_param(out, "connect", "true");
	} else {
		request_init_name(
		    out, arena, "GET", "/v1/health/connect/", name);
		request_param(out, "passing", "1");
	}
	request_param(out, "stale", "");
	request_param_unless_empty(out, "dc", r->datacenter);
}

static void
request_start(const struct proxy *p, struct listener *l)
{
	struct slice uri = buf_slice(&STAILQ_FIRST(&l->waiting)->uri);
	struct asks others = STAILQ_HEAD_INITIALIZER(others);
	struct request request;
	struct ask *ask;

	while ((ask = STAILQ_FIRST(&l->waiting)) != NULL) {
		struct asks *to = slice_equal(buf_slice(&ask->uri), uri)
				      ? &l->asked
				      : &others;

		STAILQ_REMOVE_HEAD(&l->waiting, entry);
		STAILQ_INSERT_TAIL(to, ask, entry);
	}
	STAILQ_CONCAT(&l->waiting, &others);
	if (l->route->kind == ROUTE_PUBLIC)
		authorize_request(
		    p->run, slice_of_text(p->plan.service), uri, &request);
	else
		request_instances(&p->run->arena, l->route, &request);
	request.may_repeat = true;
	client_set_timeout(p->run->client, MILLISECONDS(l->route->timeout_ms));
	l->call = client_start(p->run->client, &request, NULL, NULL);
}

void
listeners_ask(struct proxy *p, struct message message, struct slice uri)
{
	struct listener *l;
	struct ask *ask;

	LIST_FOREACH(l, &p->listeners, entry)
		if (l->id == message.listener)
			break;
	if (l == NULL || l->ask_count == ASKS_MAX || uri.size > URI_BYTES_MAX) {
		message.kind = MESSAGE_ANSWER;
		proxy_tell(p, message, SLICE(""), -1);
		return;
	}
	ask = xcalloc(1, sizeof(*ask));
	ask->tunnel = message.tunnel;
	buf_put_slice(&ask->uri, uri);
	STAILQ_INSERT_TAIL(&l->waiting, ask, entry);
	l->ask_count++;
}

void
listeners_step(struct proxy *p)
{
	struct listener *l;

	LIST_FOREACH(l, &p->listeners, entry) {
		if (l->call != NULL && call_is_done(l->call))
			request_finish(p, l);
		if (l->call == NULL && !STAILQ_EMPTY(&l->waiting))
			request_start(p, l);
	}
}

/* --- Ports. --- */

static const char *
route_name(struct run *run, const struct route *r)
{
	if (r->kind == ROUTE_PUBLIC)
		return ("public listener");
	return (run_printf(run, "%s->%s:default/%s",
	    endpoint_text(run, r->bind),
	    r->kind == ROUTE_QUERY ? "prepared_query" : "service", r->name));
}

static bool
listener_open(struct proxy *p, const struct route *r)
{
	struct run *run = p->run;
	struct message message = { .kind = MESSAGE_UPSTREAM,
		.timeout_ms = (uint64_t)r->timeout_ms };
	struct listener *l;
	int fd;

	LIST_FOREACH(l, &p->listeners, entry)
		if (l->route == r)
			return (true);
	if ((fd = endpoint_listen(run, r->bind)) < 0) {
		log_error("proxy", "failed to start listener",
		    "listener=%s error=%s", route_name(run, r),
		    run_keep(run, &run->why));
		return (false);
	}
	log_consul_info("proxy", "Starting listener",
	    "listener=%s bind_addr=%s", route_name(run, r),
	    endpoint_text(run, r->bind));
	l = xcalloc(1, sizeof(*l));
	l->id = message.listener = ++p->last_listener;
	l->fd = fd;
	l->route = r;
	STAILQ_INIT(&l->asked);
	STAILQ_INIT(&l->waiting);
	LIST_INSERT_HEAD(&p->listeners, l, entry);
	if (r->kind == ROUTE_PUBLIC)
		message.kind = MESSAGE_PUBLIC;
	proxy_tell(p, message, slice_of_text(p->plan.service), fd);
	return (true);
}

bool
listeners_open(struct proxy *p)
{
	bool are_open = true;

	for (size_t i = 0; i < p->plan.count; i++)
		are_open &= listener_open(p, &p->plan.routes[i]);
	return (are_open);
}

static void
listener_close(const struct proxy *p, struct listener *l)
{
	struct message message = { .kind = MESSAGE_CLOSE, .listener = l->id };

	call_cancel(l->call);
	STAILQ_CONCAT(&l->asked, &l->waiting);
	refuse_asked(p, l);
	proxy_tell(p, message, SLICE(""), -1);
	/* This frees the port even before the relay has closed its copy. */
	shutdown(l->fd, SHUT_RDWR);
	close(l->fd);
	log_consul_info("proxy", "listener stopped", "listener=%s",
	    route_name(p->run, l->route));
	LIST_REMOVE(l, entry);
	free(l);
}

/* Find a route that the same socket can serve, unknown to the relay. */
static const struct route *
route_like(const struct plan *plan, const struct route *old)
{
	for (size_t i = 0; i < plan->count; i++) {
		const struct route *r = &plan->routes[i];

		if (r->kind == old->kind && r->timeout_ms == old->timeout_ms &&
		    r->bind.port == old->bind.port &&
		    strcmp(r->bind.host, old->bind.host) == 0)
			return (r);
	}
	return (NULL);
}

void
listeners_keep(struct proxy *p, const struct plan *plan)
{
	struct listener *l, *next;

	for (l = LIST_FIRST(&p->listeners); l != NULL; l = next) {
		const struct route *r = route_like(plan, l->route);

		next = LIST_NEXT(l, entry);
		if (r != NULL)
			l->route = r;
		else
			listener_close(p, l);
	}
}
