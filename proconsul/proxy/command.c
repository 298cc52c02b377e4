/* The flags and the banner of `connect proxy`; see proxy.h. */
#include "common/log/log.h"
#include "common/log/log_output.h"
#include "proconsul/commands/mesh.h"
#include "proxy.h"

/* clang-format off */
#define PROXY_OPTIONS(F)                                                       \
	F(TEXT, sidecar_for, "sidecar-for", "string",                          \
	    getenv("CONNECT_SIDECAR_FOR"),                                     \
	    "Run as the sidecar proxy of the service with this ID. Exactly "   \
	    "one proxy must be registered for it on the agent. Environment: "  \
	    "CONNECT_SIDECAR_FOR.")                                            \
	F(TEXT, proxy_id, "proxy-id", "string", getenv("CONNECT_PROXY_ID"),    \
	    "Service ID under which the proxy is registered on the agent. "    \
	    "Environment: CONNECT_PROXY_ID.")                                  \
	F(TEXT, service, "service", "string", NULL,                            \
	    "Name of the service that the proxy represents. The proxy then "   \
	    "needs no registration.")                                          \
	F(LIST, upstreams, "upstream", "value", {},                         \
	    "With -service, expose an upstream service on a local port, "      \
	    "given as NAME:[HOST:]PORT. Write NAME.query for a prepared "      \
	    "query. May be repeated.")                                         \
	F(TEXT, listen, "listen", "string", NULL,                              \
	    "With -service: accept mutual TLS at this [HOST]:PORT.")           \
	F(TEXT, service_addr, "service-addr", "string", NULL,                  \
	    "HOST:PORT of the local service, to which connections from "       \
	    "-listen are forwarded.")                                          \
	F(BOOL, registers, "register", "", false,                              \
	    "With -listen: register as SERVICE-proxy while running.")          \
	F(TEXT, register_id, "register-id", "string", NULL,                    \
	    "Suffix for the service ID that -register uses, to tell several "  \
	    "proxies apart.")                                                  \
	F(TEXT, log_level, "log-level", "string", "INFO",                      \
	    "TRACE, DEBUG, INFO, WARN or ERR.", .initial = "\"INFO\"")         \
	F(BOOL, logs_json, "log-json", "", false,                              \
	    "Log in JSON.")                                                    \
	F(TEXT, pprof_addr, "pprof-addr", "string", NULL,                      \
	    "This flag is not supported, because the proxy has no Go runtime " \
	    "to profile.")
OPTIONS(proxy_options, PROXY_OPTIONS, CLIENT_FLAGS, SERVER_FLAGS)
/* clang-format on */

static bool
is_given(const char *text)
{
	return (text != NULL && *text != '\0');
}

static void
banner(const char *label, const char *text)
{
	printf("%22s: %s\n", label, text);
}

static bool
configure_by_agent(struct proxy *p, const struct proxy_options *o)
{
	const char *id = is_given(o->proxy_id)
			     ? o->proxy_id
			     : sidecar_find(p->run, o->sidecar_for);

	if (id == NULL)
		return (false);
	buf_put_text(&p->id, id);
	banner("Configuration mode", "Agent API");
	if (!is_given(o->proxy_id))
		banner("Sidecar for ID", o->sidecar_for);
	banner("Proxy ID", buf_text(&p->id));
	return (true);
}

static bool
configure_public(struct proxy *p, const struct proxy_options *o)
{
	struct route r = { .kind = ROUTE_PUBLIC,
		.timeout_ms = PROXY_TIMEOUT_MS,
		.local_timeout_ms = LOCAL_TIMEOUT_MS };
	struct buf *why = &p->run->why;

	if (!endpoint_parse(&p->plan.arena, o->listen, &r.bind, why))
		return (false);
	if (!is_given(o->service_addr))
		return (FAIL(why, false,
		    "-service-addr must be specified with -listen so the "
		    "proxy knows the backend service address."));
	if (!endpoint_parse(&p->plan.arena, o->service_addr, &r.local, why))
		return (false);
	p->plan.routes[p->plan.count++] = r;
	banner("Public listener",
	    run_printf(p->run, "%s => %s", o->listen, o->service_addr));
	return (true);
}

static bool
configure_by_flags(struct proxy *p, const struct proxy_options *o)
{
	struct plan *plan = &p->plan;
	struct run *run = p->run;

	if (!is_given(o->service))
		return (FAIL(&run->why, false,
		    "-service or -proxy-id must be specified so "
		    "that proxy can configure itself."));
	banner("Configuration mode", "Flags");
	banner("Service", o->service);
	plan->service = o->service;
	plan->routes = arena_array(
	    &plan->arena, o->upstreams.count + 1, sizeof(*plan->routes));
	for (size_t i = 0; i < o->upstreams.count; i++) {
		struct route *r = &plan->routes[plan->count++];

		if (!route_parse(
			&plan->arena, o->upstreams.items[i], r, &run->why))
			return (false);
		banner("Upstream", run_printf(run, "%s => %s", r->name,
				       endpoint_text(run, r->bind)));
	}
	if (is_given(o->listen))
		return (configure_public(p, o));
	banner("Public listener", "Disabled");
	return (true);
}

static int
configure_and_serve(struct proxy *p, const struct proxy_options *o)
{
	bool by_agent = is_given(o->proxy_id) || is_given(o->sidecar_for);

	puts("==> Consul Connect proxy starting...");
	if (!(by_agent ? configure_by_agent(p, o) : configure_by_flags(p, o)))
		return (run_fail(p->run, "==> Error preparing configuration"));
	if (o->registers) {
		if (by_agent || !is_given(o->listen))
			return (say_error(
			    "==> Failed initializing registration: -register "
			    "may only be specified with -service and -listen"));
		buf_printf(&p->own_id, "%s-proxy", o->service);
		if (is_given(o->register_id))
			buf_printf(&p->own_id, "-%s", o->register_id);
	}
	puts("\n==> Log data will now stream in as it occurs:\n");
	log_output_start();
	if (!proxy_serve(p, o->log_level, o->logs_json))
		return (run_fail(p->run, "==> Failed running proxy"));
	log_output_put(SLICE("==> Consul Connect proxy shutdown\n"));
	return (0);
}

static int
proxy_work(struct run *run, const void *options)
{
	const struct proxy_options *o = options;
	struct proxy p = { .run = run };
	enum log_level level;
	int status;

	if (run->argc > 0)
		return (say_error("==> Should have no non-flag arguments."));
	if (!log_level_parse(slice_of_text(o->log_level), &level))
		return (say_error("==> Invalid log level: %s. Valid log levels "
				  "are: [TRACE DEBUG INFO WARN ERR ERROR]",
		    o->log_level));
	if (is_given(o->pprof_addr))
		return (say_error("==> -pprof-addr is not available in "
				  "proconsul; use perf(1)"));
	if (!run_connect(run, &o->client))
		return (1);
	client_count_as_reader(run->client);
	setvbuf(stdout, NULL, _IOLBF, 0);
	log_set_level(level);
	log_set_json(o->logs_json);
	status = configure_and_serve(&p, o);
	arena_deinit(&p.plan.arena);
	buf_deinit(&p.id);
	buf_deinit(&p.own_id);
	return (status);
}

const struct command_spec connect_proxy_spec = {
	.usage = "connect proxy [options]",
	.about = "Runs the built-in Connect proxy, which lets a plain TCP "
		 "service use the service mesh. It accepts mutual TLS "
		 "connections for the service, and exposes the service's "
		 "upstreams on local ports. It runs until it is interrupted. "
		 "The token needs service:write for the service.",
	.options = proxy_options,
	.work = proxy_work,
	.connect_error = "==> Error connecting to Consul agent",
};
