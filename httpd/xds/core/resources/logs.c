/*
 * Access logs. The default format has the keys that Consul's manual lists.
 *
 * Tests  tests/envoy/limits_test.py
 */
#include "common/model/mesh/access_logs.h"
#include "parts.h"

static const struct {
	const char *key, *value;
} defaults[] = {
	{ "authority", "%REQ(:AUTHORITY)%" },
	{ "bytes_received", "%BYTES_RECEIVED%" },
	{ "bytes_sent", "%BYTES_SENT%" },
	{ "connection_termination_details",
	    "%CONNECTION_TERMINATION_DETAILS%" },
	{ "downstream_local_address", "%DOWNSTREAM_LOCAL_ADDRESS%" },
	{ "downstream_remote_address", "%DOWNSTREAM_REMOTE_ADDRESS%" },
	{ "duration", "%DURATION%" },
	{ "method", "%REQ(:METHOD)%" },
	{ "path", "%REQ(X-ENVOY-ORIGINAL-PATH?:PATH)%" },
	{ "protocol", "%PROTOCOL%" },
	{ "request_id", "%REQ(X-REQUEST-ID)%" },
	{ "requested_server_name", "%REQUESTED_SERVER_NAME%" },
	{ "response_code", "%RESPONSE_CODE%" },
	{ "response_code_details", "%RESPONSE_CODE_DETAILS%" },
	{ "response_flags", "%RESPONSE_FLAGS%" },
	{ "route_name", "%ROUTE_NAME%" },
	{ "start_time", "%START_TIME%" },
	{ "upstream_cluster", "%UPSTREAM_CLUSTER%" },
	{ "upstream_host", "%UPSTREAM_HOST%" },
	{ "upstream_local_address", "%UPSTREAM_LOCAL_ADDRESS%" },
	{ "upstream_service_time", "%RESP(X-ENVOY-UPSTREAM-SERVICE-TIME)%" },
	{ "upstream_transport_failure_reason",
	    "%UPSTREAM_TRANSPORT_FAILURE_REASON%" },
	{ "user_agent", "%REQ(USER-AGENT)%" },
	{ "x_forwarded_for", "%REQ(X-FORWARDED-FOR)%" },
};

static void
format_put(struct build *b, struct tree *t, const struct access_logs *l)
{
	bool has_end = slice_ends_with(l->text_format, SLICE("\n"));
	const char *mistake = access_logs_flaw(l, &b->trees);
	char why[JSON_WHY_MAX];
	struct json *json;

	if (mistake != NULL)
		build_warn(b,
		    FORMAT(b, "an access log format is ignored: %s", mistake));
	else if (l->text_format.size > 0) {
		tree_text(t, "text_format_source.inline_string",
		    FORMAT(b, "%.*s%s", SLICE_ARGS(l->text_format),
			has_end ? "" : "\n"));
		return;
	}
	t = tree_at(t, "json_format");
	if (mistake == NULL &&
	    json_parse_all(l->json_format, &b->trees, &json, why) == ERR_OK) {
		const struct tree *own = tree_of_json(&b->trees, json);

		t->first = own->first;
		t->last = own->last;
		return;
	}
	for (size_t i = 0; i < COUNT_OF(defaults); i++)
		tree_word(t, defaults[i].key, defaults[i].value);
}

/* Returns NULL if logs are off. */
static const struct access_logs *
logs_of(const struct build *b)
{
	const struct access_logs *l = b->service->proxy->access_logs;

	return (is_v3(b) && l != NULL && l->is_enabled ? l : NULL);
}

static struct tree *
log_add(struct build *b, struct tree *owner, const struct access_logs *l)
{
	struct tree *log = tree_at(owner, "access_log[]"), *config;

	if (slice_is(l->type, "file")) {
		config = extension_begin(b, log, EXTENSION_FILE_LOG);
		tree_text(config, "path", l->path);
	} else if (slice_is(l->type, "stderr"))
		config = extension_begin(b, log, EXTENSION_STDERR_LOG);
	else
		config = extension_begin(b, log, EXTENSION_STDOUT_LOG);
	format_put(b, tree_at(config, "log_format"), l);
	return (log);
}

void
logs_put(struct build *b, struct tree *config)
{
	const struct access_logs *l = logs_of(b);

	if (l != NULL)
		log_add(b, config, l);
}

/* NR is Envoy's flag for "no route". */
void
logs_put_unmatched(struct build *b, struct tree *listener)
{
	const struct access_logs *l = logs_of(b);

	if (l != NULL && !l->skips_listeners)
		tree_word(log_add(b, listener, l),
		    "filter.response_flag_filter.flags[]", "NR");
}

bool
logs_strip(const struct build *b, struct tree *t)
{
	bool had_logs = slice_is(t->key, "access_log");

	if (had_logs)
		t->first = t->last = NULL;
	for (t = t->first; t != NULL && logs_of(b) != NULL; t = t->next)
		had_logs |= logs_strip(b, t);
	return (had_logs);
}
