/*
 * /v1/health/metrics: the number of instances of each service in each state,
 * for Prometheus.
 *
 * Tests  tests/system/status/happened_test.py
 */
#include "api.h"
#include "common/base/utf8.h"
#include "common/model/instance_health.h"
#include "httpd/ask/ask_read.h"
#include "metrics_prometheus.h"
#include "render.h"

#define GAUGE "consul_proconsul_service_instances"
#define HEAD                                                               \
	"# HELP " GAUGE " The instances of a service that are in a state." \
	"\n# TYPE " GAUGE " gauge\n"

/* Prometheus refuses the whole answer if one label is not UTF-8, or has a line
 * break. Replacing such bytes could give two services one label, so the service
 * is left out. */
static void
service_put(struct buf *out, struct instance_counts *counts)
{
	if (utf8_find_unsafe(counts->service, 0) != SIZE_MAX)
		return;
	for (enum instance_health h = 0; h < INSTANCE_HEALTH_COUNT; h++) {
		uint64_t count = *instance_counts_at(counts, h);

		/* Most services then have one series, and not four. */
		if (count == 0 && h != INSTANCE_PASSING)
			continue;
		buf_put_text(out, GAUGE "{service=\"");
		prometheus_put_value(out, counts->service);
		buf_put_text(out, "\",state=\"");
		buf_put_text(out, instance_health_names[h]);
		buf_put_text(out, "\"} ");
		buf_put_decimal(out, count);
		buf_put_u8(out, '\n');
	}
}

static void
render_counts(const struct view *view, const void *const *replies,
    struct arena *, struct response *out)
{
	const struct indexed_instance_counts *reply = replies[0];

	render_meta_consistency(view, &reply->meta, out);
	out->content = CONTENT_PLAIN;
	out->content_type = SLICE(PROMETHEUS_CONTENT_TYPE);
	buf_put_text(&out->body, HEAD);
	for (size_t i = 0; i < reply->services.count; i++)
		service_put(&out->body, &reply->services.items[i]);
}

void
api_health_metrics(struct request *r)
{
	struct dc_specific_request q = { .datacenter = request_datacenter(r) };
	struct view view = { .render = render_counts };

	if (request_options(r, &q.options))
		ask_read(r, METHOD_Health_Counts, &q, &q.options, &view);
}
