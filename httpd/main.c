/* httpd: opens its ports, then serves; see httpd.h. */
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include "common/base/limits.h"
#include "common/base/memory_limit.h"
#include "common/base/xmalloc.h"
#include "common/codec/newer.h"
#include "common/config/cache_room.h"
#include "common/log/log.h"
#include "httpd.h"
#include "today.h"
#include "httpd/ask/confirm.h"
#include "httpd/api/monitor.h"
#include "httpd/ask/agent_cache.h"
#include "httpd/ask/answer.h"
#include "httpd/ask/ask.h"
#include "httpd/ask/readiness.h"
#include "httpd/changes/streams.h"
#include "httpd/conn/accept.h"
#include "httpd/conn/conn.h"
#include "httpd/connect/leaves.h"
#include "httpd/readers/readers.h"
#include "httpd/xds/capacity.h"
#include "httpd/xds/facts.h"
#include "httpd/xds/grpc.h"
#include "httpd/xds/troubles.h"
#include "request_metrics.h"
#include "route.h"
#include "serve.h"
#include "ui.h"

#define LOG_NAME "agent"

/* Raise the limit of open files, which also limits connections. */
static void
files_raise(void)
{
	struct rlimit limit;

	if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
		return;
	limit.rlim_cur = limit.rlim_max;
	if (setrlimit(RLIMIT_NOFILE, &limit) != 0)
		log_warn(LOG_NAME, "cannot raise the limit of open files", "");
}

static const struct conn_callbacks callbacks = {
	.serve = serve,
	.answered = request_metrics_answered,
	.is_watch = asking_is_watch,
	.forget = asking_forget,
	.hurry = asking_hurry,
	.visitor_answered = readers_answered,
	.visitor_free = readers_closed,
	.call_open = grpc_open,
	.call_wake = grpc_wake,
	.call_is_idle = grpc_is_idle,
	.call_hurry = grpc_hurry,
	.call_free = grpc_free,
};

static void
on_aging(struct ev_loop *loop, ev_timer *timer, int)
{
	answers_age(timer->data);
	if (!answers_have_grown(timer->data))
		ev_timer_stop(loop, timer);
}

static void
httpd_open(struct daemon *d)
{
	struct httpd *h = d->state;
	struct memory_limit memory = memory_limit();

	h->daemon = d;
	policy_init(&h->policy, d->config);
	today_show_blanks(d->config);
	if (today(d->config, TODAY_error_texts))
		newer_use_todays_words();
	h->budget.loop = d->loop;
	budget_set(&h->budget, d->config->keys.limits.http_request_memory,
	    h->policy.txn_max);
	files_raise();
	h->routes = routes_new();
	h->answers = answers_new(cache_room(d->config, memory.bytes).answers);
	ev_timer_init(&h->aging, on_aging, 0, CACHE_AGING_S);
	h->aging.data = h->answers;
	h->asking = asking_new(h);
	h->agent_cache = agent_cache_new(h);
	h->readiness = readiness_new(h);
	h->leaves = leaves_new(h);
	h->xds.capacity = capacity_new(memory);
	h->conns = conns_new(h, &callbacks);
	h->request_metrics = request_metrics_new(d->config);
	h->monitors = monitors_new(h);
	h->streams = streams_new(h);
	h->readers = readers_new(d->config);
	h->ui = d->config->has_ui || d->config->keys.ui_dir.size > 0 ? ui_new()
								     : NULL;
	h->gzip = gzip_new();
	h->is_pretty = d->config->is_dev;
	h->cpu_count = (unsigned)sysconf(_SC_NPROCESSORS_ONLN);
	h->read_buffer = xmalloc(HTTPD_READ_BYTES);
	arena_init(&h->arena);
	h->xds.domain = name_folded(slice_of_text(d->config->domain));
	h->xds.alt_domain = name_folded(slice_of_text(d->config->alt_domain));
	accept_open(h, d->config);
}

static void
httpd_start(struct daemon *)
{
}

/* Only the limits of connections and memory, the rates of the cache and the
 * defaults of ACLs and intentions can be reloaded; see
 * docs/consul/semantics.md 13. */
static void
httpd_reload(struct daemon *d, const struct config *)
{
	struct httpd *h = d->state;

	/* A cached answer includes its headers. */
	if (policy_reload(&h->policy, d->config))
		answers_clear(h->answers);
	budget_set(&h->budget, d->config->keys.limits.http_request_memory,
	    h->policy.txn_max);
	agent_cache_reload(h->agent_cache, d->config);
	facts_reload(h);
}

static void
httpd_turn(struct daemon *d)
{
	struct httpd *h = d->state;

	accept_turn(h);
	streams_turn(h->streams);
	conns_turn(h->conns);
	confirm_turn(h->asking);
	asking_turn(h->asking);
	if (!ev_is_active(&h->aging) && answers_have_grown(h->answers))
		ev_timer_again(d->loop, &h->aging);
}

static enum drain_state
httpd_drain(struct daemon *d)
{
	struct httpd *h = d->state;
	bool is_done;

	conns_end(h->conns, &h->lull);
	is_done = accept_pause_step(&h->lull, d);
	accept_pause(h, h->lull.is_paused);
	return (is_done ? DRAIN_DONE : DRAIN_SERVING);
}

/* A restarted catalogd has a new generation page, which exists before catalogd
 * connects. */
static void
httpd_on_peer(struct daemon *d, struct edge *, bool is_up)
{
	struct httpd *h = d->state;

	if (!is_up)
		return;
	genpage_close(h->page);
	h->page = genpage_open(daemon_run_path(d, GENPAGE_FILE));
	monitors_resume(h->monitors);
}

/* clang-format off */
#define HANDLERS(X) \
	X(METHOD_Edge_LogLine,  on_log_line) \
	X(METHOD_Edge_Monitor,  on_monitor) \
	X(METHOD_Agent_Proxies, on_agent_proxies) \
	X(METHOD_Agent_Readers, on_agent_readers)

HANDLERS(HANDLER_ADAPTER)
/* clang-format on */

static call_fn *const handlers[METHOD_COUNT] = { HANDLERS(HANDLER_ROW) };

int
main(int argc, char **argv)
{
	static const struct daemon_spec spec = {
		.id = DAEMON_httpd,
		.job = "httpd serves the agent's HTTP API, its gRPC API and "
		       "the web UI.",
		.state_size = sizeof(struct httpd),
		.has_workers = true,
		.has_pool = true,
		.open = httpd_open,
		.start = httpd_start,
		.turn = httpd_turn,
		.drain = httpd_drain,
		.reload = httpd_reload,
		.on_peer = httpd_on_peer,
		.handlers = handlers,
	};

	prctl(PR_SET_NAME, HTTPD_PROCESS_NAME);
	return (daemon_main(&spec, argc, argv));
}
