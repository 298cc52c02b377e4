/*
 * /v1/agent/metrics: metrics of all daemons, as JSON or for Prometheus.
 *
 * Source  docs/consul/http.md 7; go-metrics, inmem_endpoint.go and
 *         prometheus.go
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "api.h"
#include "common/config/today.h"
#include "common/metrics/daemon_facts.h"
#include "common/metrics/metrics_read.h"
#include "httpd/ask/ask.h"
#include "httpd/httpd.h"
#include "httpd/request.h"
#include "metrics_json.h"
#include "metrics_prometheus.h"

/* Returns whether Prometheus asks for this media type. */
static bool
is_for_prometheus(struct slice type)
{
	struct slice name = slice_trim(slice_take_field(&type, ';'), " ");
	struct slice option = slice_trim(slice_take_field(&type, ';'), " ");

	return (slice_equal_fold(name, SLICE("application/openmetrics-text")) ||
		(slice_equal_fold(name, SLICE("text/plain")) &&
		    slice_is(option, "version=0.0.4")));
}

static bool
wants_prometheus(const struct request *r)
{
	struct slice rest = r->head->accept;

	if (slice_is(query_get(&r->query, "format"), "prometheus"))
		return (true);
	while (rest.size > 0) {
		size_t end = slice_find(rest, ',', 0);

		end = end < rest.size ? end : rest.size;
		if (is_for_prometheus(slice_head(rest, end)))
			return (true);
		rest = slice_tail(rest, end < rest.size ? end + 1 : end);
	}
	return (false);
}

/* The view's note holds a pointer to struct daemon. */
static void
render_metrics(const struct view *view, const void *const *, struct arena *,
    struct response *out)
{
	const struct daemon *d;
	struct duration retention;
	bool is_prometheus = (view->flags & VIEW_TEXT) != 0;
	struct metrics_naming naming;
	struct metrics_set set = {};

	memcpy(&d, view->note.data, sizeof(d));
	retention = d->config->keys.telemetry.prometheus_retention_time;
	if (is_prometheus && retention.ns <= 0) {
		struct slice why = SLICE("Prometheus is not enabled since its "
					 "retention time is not positive");

		if (today(d->config, TODAY_no_prometheus))
			out->reason = why;
		else
			response_text_slice(out, 415, why);
		return;
	}
	out->content = CONTENT_JSON;
	metrics_naming_init(&naming, d->config);
	naming.has_processes = is_prometheus;
	metrics_gather(&set, d->run_dir, &naming);
	if (is_prometheus) {
		out->content_type = SLICE(PROMETHEUS_CONTENT_TYPE);
		out->content = CONTENT_PLAIN;
		metrics_prometheus(&set, ev_now(d->loop),
		    duration_seconds(retention), &out->body);
	} else
		metrics_json(&set,
		    (uint32_t)(ev_now(d->loop) / METRICS_INTERVAL_S),
		    &out->body);
	metrics_set_deinit(&set);
}

void
api_agent_metrics(struct request *r)
{
	const struct daemon *d = r->httpd->daemon;
	const struct agent_caller caller = { r->token };
	const struct view view = {
		.render = render_metrics,
		.flags = wants_prometheus(r) ? VIEW_TEXT : 0,
		.note = slice(&r->httpd->daemon, sizeof(r->httpd->daemon)),
	};

	/* A client's catalogd measures has_leader only when it is asked. */
	if (!d->config->is_server &&
	    daemon_facts_read(d->run_dir, DAEMON_catalogd).state ==
		DAEMON_IS_RUNNING)
		ask(r, METHOD_Agent_Metrics, &caller, &view);
	else
		ask_permission(r, METHOD_Agent_Metrics, &view);
}
