/* Metrics as JSON and for Prometheus, as go-metrics and client_golang show
 * them. */
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/metrics/metrics.h"
#include "httpd/api/metrics_json.h"
#include "httpd/api/metrics_prometheus.h"
#include "tests/lib/tap.h"

#define NOW	 1000000003.0
#define INTERVAL 100000000U

static char path[64];

static void
gather(struct metrics_set *set)
{
	static const struct metrics_naming naming = {
		.prefix = { (const uint8_t *)"consul", 6 },
		.lets_by_default = true,
	};

	*set = (struct metrics_set){};
	metrics_gather_page(set, metrics_own_page(), &naming);
	metrics_set_finish(set);
}

static void
check_text(struct buf *got, const char *expected)
{
	if (strcmp(buf_text(got), expected) != 0) {
		printf("# %s\n# is not\n# %s\n", buf_text(got), expected);
		tap_is_ok = false;
	}
	buf_deinit(got);
}

static void
begin(void)
{
	metrics_open(path, getgid());
	metrics_turn(NOW);
	metrics_end(METRIC_runtime_alloc);
	metrics_end(METRIC_runtime_sys);
	metrics_end(METRIC_runtime_threads);
}

static void
test_json(void)
{
	struct metrics_set set;
	struct buf text = {};

	begin();
	metrics_add(METRIC_raft_commit_logs, 2.5);
	metrics_add(METRIC_autopilot_healthy, 1);
	metrics_add_for(METRIC_health_query, SLICE("we\"b"));
	metrics_add(METRIC_kvs_apply, 0.25);
	metrics_add(METRIC_kvs_apply, 0.75);
	gather(&set);
	metrics_json(&set, INTERVAL + 1, &text);
	check_text(&text,
	    "{\"Timestamp\":\"2001-09-09 01:46:40 +0000 UTC\",\"Gauges\":["
	    "{\"Name\":\"consul.autopilot.healthy\",\"Value\":1,\"Labels\":{}},"
	    "{\"Name\":\"consul.raft.commitNumLogs\",\"Value\":2.5,"
	    "\"Labels\":{}}],\"Points\":[],\"Counters\":["
	    "{\"Name\":\"consul.health.service.query\",\"Count\":1,"
	    "\"Rate\":0.1,\"Sum\":1,\"Min\":1,\"Max\":1,\"Mean\":1,"
	    "\"Stddev\":0,\"Labels\":{\"service\":\"we\\\"b\"}}],\"Samples\":["
	    "{\"Name\":\"consul.kvs.apply\",\"Count\":2,\"Rate\":0.1,\"Sum\":1,"
	    "\"Min\":0.25,\"Max\":0.75,\"Mean\":0.5,"
	    "\"Stddev\":0.3535533905932738,\"Labels\":{}}]}");
	/* The first interval is shown before it is over, and a gauge always. */
	metrics_json(&set, INTERVAL, &text);
	CHECK(strstr(buf_text(&text), "kvs.apply") != NULL);
	buf_reset(&text);
	metrics_json(&set, INTERVAL + 2, &text);
	check_text(&text,
	    "{\"Timestamp\":\"2001-09-09 01:46:50 +0000 UTC\",\"Gauges\":["
	    "{\"Name\":\"consul.autopilot.healthy\",\"Value\":1,"
	    "\"Labels\":{}}],\"Points\":[],\"Counters\":[],\"Samples\":[]}");
	metrics_set_deinit(&set);
}

static void
test_prometheus(void)
{
	struct metrics_set set;
	struct buf text = {};

	begin();
	metrics_add(METRIC_autopilot_healthy, 1);
	metrics_add_for(METRIC_health_query, SLICE("a\"\\\nb"));
	metrics_add_for(METRIC_health_query, SLICE("a"));
	metrics_add_for(METRIC_fsm_kvs, SLICE("set"));
	gather(&set);
	metrics_prometheus(&set, NOW + 1, 60, &text);
	check_text(&text,
	    "# HELP consul_autopilot_healthy 1 if all servers are healthy, "
	    "otherwise 0. Only the leader reports this metric.\n"
	    "# TYPE consul_autopilot_healthy gauge\n"
	    "consul_autopilot_healthy 1\n"
	    "# HELP consul_fsm_kvs Time taken to apply a change of keys to the "
	    "state store, in milliseconds.\n"
	    "# TYPE consul_fsm_kvs summary\n"
	    "consul_fsm_kvs{op=\"set\",quantile=\"0.5\"} 1\n"
	    "consul_fsm_kvs{op=\"set\",quantile=\"0.9\"} 1\n"
	    "consul_fsm_kvs{op=\"set\",quantile=\"0.99\"} 1\n"
	    "consul_fsm_kvs_sum{op=\"set\"} 1\n"
	    "consul_fsm_kvs_count{op=\"set\"} 1\n"
	    "# HELP consul_health_service_query Number of health queries for a "
	    "service's instances.\n"
	    "# TYPE consul_health_service_query counter\n"
	    "consul_health_service_query{service=\"a\"} 1\n"
	    "consul_health_service_query{service=\"a\\\"\\\\_b\"} 1\n");
	/* Later there are no quantiles, and in the end nothing but gauges. */
	metrics_prometheus(&set, NOW + 20, 60, &text);
	CHECK(strstr(buf_text(&text), "quantile=\"0.99\"} NaN\n") != NULL);
	buf_reset(&text);
	metrics_prometheus(&set, NOW + 61, 60, &text);
	check_text(&text,
	    "# HELP consul_autopilot_healthy 1 if all servers "
	    "are healthy, otherwise 0. Only the leader reports this metric.\n"
	    "# TYPE consul_autopilot_healthy gauge\n"
	    "consul_autopilot_healthy 1\n");
	metrics_set_deinit(&set);
}

/* A request with an unknown method must not make an invalid name. */
static void
test_names(void)
{
	struct metrics_set set;
	struct buf text = {};

	begin();
	metric_add(
	    metrics_passing(METRIC_COUNTER, SLICE("http.B{R} W\".v1-a/b")), 1);
	gather(&set);
	metrics_prometheus(&set, NOW, 60, &text);
	CHECK(strstr(buf_text(&text), "\nconsul_http_B_R__W__v1_a_b 1\n") !=
	      NULL);
	buf_deinit(&text);
	metrics_set_deinit(&set);
}

static void
test_a_series_comes_once(void)
{
	struct metrics_set set;
	struct buf text = {};

	begin();
	metric_add(metrics_passing(METRIC_COUNTER, SLICE("e.a-b")), 1);
	metric_add(metrics_passing(METRIC_COUNTER, SLICE("e.a.b")), 2);
	metrics_add_for(METRIC_health_query, SLICE("caf\xe9"));
	metrics_add_for(METRIC_health_query, SLICE("caf\xff"));
	gather(&set);
	metrics_prometheus(&set, NOW, 60, &text);
	CHECK(strstr(buf_text(&text), "counter\nconsul_e_a_b 3\n#") != NULL);
	CHECK(strstr(buf_text(&text), "{service=\"caf_\"} 2\n") != NULL);
	buf_deinit(&text);
	metrics_set_deinit(&set);
}

static void
test_help_of_names_made_at_run_time(void)
{
	struct metrics_set set;
	struct buf text = {};

	begin();
	metric_add(
	    metrics_named(METRIC_COUNTER, SLICE("client.api.success.x")), 1);
	metric_add(metrics_named(METRIC_COUNTER, SLICE("of.tomorrow")), 1);
	gather(&set);
	metrics_prometheus(&set, NOW, 60, &text);
	CHECK(strstr(buf_text(&text),
		  "successful requests to a catalog endpoint.\n") != NULL);
	CHECK(strstr(buf_text(&text), "it has no description.\n") != NULL);
	buf_deinit(&text);
	metrics_set_deinit(&set);
}

int
main(void)
{
	char folder[] = "/tmp/metrics-test-XXXXXX";

	if (mkdtemp(folder) == NULL)
		return (1);
	snprintf(path, sizeof(path), "%s/page", folder);
	RUN(test_json);
	RUN(test_prometheus);
	RUN(test_names);
	RUN(test_a_series_comes_once);
	RUN(test_help_of_names_made_at_run_time);
	unlink(path);
	rmdir(folder);
	return (tap_done());
}
