/* Joins the bootstrap, in the usual form or by a template; see envoy.h. */
#include "common/config/config_template.h"
#include "common/config/config_template_functions.h"
#include "envoy.h"

#define AGENT_CLUSTER "local_agent"

/* --- The usual form. --- */

/* clang-format off */
static const char head_format[] = JSON(
	"admin": {%s, "address": %s},
	"node": {"cluster": "%s", "id": "%s",
		 "metadata": {"namespace": "%s", "envoy_version": "%s"}}
);

static const char log_format[] = JSON("access_log_path": "%s");

static const char log_v3_format[] = JSON("access_log": [{
	"name": "envoy.access_loggers.file",
	"typed_config": {
		"@type": "type.googleapis.com/envoy.extensions.access_loggers.file.v3.FileAccessLog",
		"path": "%s"
	}
}]);

static const char agent_format[] = JSON({
	"name": "%s", "connect_timeout": "1s", "type": "STATIC" %s,
	"http2_protocol_options": {}, "hosts": [%s]
});

static const char tls_format[] = JSON({"common_tls_context": {
	"validation_context": {"trusted_ca": {"inline_string": "%s"}}
}});

static const char dynamic_format[] = JSON({
	"lds_config": {"ads": {}}, "cds_config": {"ads": {}},
	"ads_config": {"api_type": "GRPC", "grpc_services": {
		"initial_metadata": [{"key": "x-consul-token", "value": "%s"}],
		"envoy_grpc": {"cluster_name": "%s"}
	}}
});

static const char agent_v3_format[] = JSON({
	"name": "%s", "connect_timeout": "1s", "type": "STATIC" %s,
	"typed_extension_protocol_options": {
		"envoy.extensions.upstreams.http.v3.HttpProtocolOptions": {
			"@type": "type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions",
			"explicit_http_config": {"http2_protocol_options": {}}
		}
	},
	"load_assignment": {"cluster_name": "local_agent", "endpoints": [
		{"lb_endpoints": [{"endpoint": {"address": %s}}]}
	]}
});

static const char tls_v3_format[] = JSON({"name": "tls", "typed_config": {
	"@type": "type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.UpstreamTlsContext",
	"common_tls_context": {
		"validation_context": {"trusted_ca": {"inline_string": "%s"}}
	}
}});

static const char dynamic_v3_format[] = JSON({
	"lds_config": {"ads": {}, "resource_api_version": "V3"},
	"cds_config": {"ads": {}, "resource_api_version": "V3"},
	"ads_config": {
		"api_type": "DELTA_GRPC", "transport_api_version": "V3",
		"grpc_services": {
			"initial_metadata": [{"key": "x-consul-token", "value": "%s"}],
			"envoy_grpc": {"cluster_name": "%s"}
		}
	}
});

static const char runtime_format[] = JSON({"layers": [{
	"name": "static_layer",
	"static_layer": {
		"envoy.deprecated_features:envoy.%s": true,
		"envoy.deprecated_features:envoy.%s": true,
		"envoy.deprecated_features:envoy.%s": true
	}
}]});
/* clang-format on */

/* Returns a further member of an object, or "" if the value is empty. */
static const char *
member(struct run *run, const char *key, const char *value)
{
	return (
	    *value == '\0' ? "" : run_printf(run, ",\"%s\":%s", key, value));
}

/* Returns the text between two marks, such as "[]", or "" if it is empty. */
static const char *
enclose(struct run *run, const char *marks, const char *text)
{
	return (*text == '\0'
		    ? ""
		    : run_printf(run, "%c%s%c", marks[0], text, marks[1]));
}

static const char *
static_resources(struct run *run, const struct bootstrap *b)
{
	const char *address = text_of_socket(run, b->agent), *tls = "", *agent;

	if (*b->agent_socket != '\0')
		address = text_of_pipe(run, b->agent_socket);
	if (b->uses_tls)
		tls = run_printf(run, b->is_v3 ? tls_v3_format : tls_format,
		    text_escape(run, b->authorities));
	agent = run_printf(run, b->is_v3 ? agent_v3_format : agent_format,
	    AGENT_CLUSTER,
	    member(run, b->is_v3 ? "transport_socket" : "tls_context", tls),
	    address);
	return (run_printf(run, "{\"clusters\":[%s]%s}",
	    text_join(run, agent, b->clusters),
	    member(run, "listeners", enclose(run, "[]", b->listeners))));
}

/* Allows the fields that newer Envoys call deprecated. 1.10.0 has no layers. */
static const char *
layered_runtime(struct run *run, const struct bootstrap *b)
{
	if (b->is_v3 || strcmp(b->envoy_version, "1.10.0") == 0)
		return ("");
	return (run_printf(run, runtime_format, "api.v2.Cluster.tls_context",
	    "config.trace.v2.ZipkinConfig.HTTP_JSON_V1",
	    "config.filter.network.http_connection_manager.v2."
	    "HttpConnectionManager.Tracing.operation_name"));
}

static const char *
usual_form(struct run *run, const struct bootstrap *b)
{
	const char *interval = text_escape(run, b->settings.flush_interval);
	const char *token = text_escape(run, b->token);
	const char *const members[][2] = {
		{ "static_resources", static_resources(run, b) },
		{ "stats_sinks", enclose(run, "[]", b->sinks) },
		{ "stats_config", b->stats_config },
		{ "stats_flush_interval", enclose(run, "\"\"", interval) },
		{ "tracing", b->settings.tracing },
		{ "dynamic_resources",
		    run_printf(run,
			b->is_v3 ? dynamic_v3_format : dynamic_format, token,
			AGENT_CLUSTER) },
		{ "layered_runtime", layered_runtime(run, b) },
	};
	struct buf out = { 0 };

	buf_put_u8(&out, '{');
	buf_printf(&out, head_format,
	    run_printf(run, b->is_v3 ? log_v3_format : log_format,
		text_escape(run, b->access_log)),
	    text_of_socket(run, b->admin), text_escape(run, b->cluster),
	    text_escape(run, b->proxy_id),
	    *b->name_space != '\0' ? text_escape(run, b->name_space)
				   : "default",
	    text_escape(run, b->envoy_version));
	for (size_t i = 0; i < sizeof(members) / sizeof(members[0]); i++)
		buf_put_text(&out, member(run, members[i][0], members[i][1]));
	buf_put_text(&out, "}\n");
	return (run_keep(run, &out));
}

/* --- envoy_bootstrap_json_tpl. --- */

static struct value
raw(const char *text)
{
	return (
	    (struct value){ .kind = VALUE_TEXT, .text = slice_of_text(text) });
}

static struct value
escaped(struct run *run, const char *text)
{
	return (raw(text_escape(run, text)));
}

static struct value
record(const char *type, const struct value_field *fields)
{
	return ((struct value){ .kind = VALUE_RECORD,
	    .text = slice_of_text(type),
	    .fields = fields });
}

static const char *
template_form(struct run *run, const struct bootstrap *b)
{
	const struct settings *s = &b->settings;
	const char *port = *b->agent_socket != '\0'
			       ? ""
			       : run_printf(run, "%d", b->agent.port);
	const struct value_field grpc[] = {
		{ "AgentAddress", escaped(run, b->agent.host) },
		{ "AgentPort", raw(port) },
		{ "AgentSocket", escaped(run, b->agent_socket) },
		{ "AgentTLS", { .kind = VALUE_BOOL, .number = b->uses_tls } },
		{ 0 },
	};
	const struct value_field fields[] = {
		grpc[0],
		grpc[1],
		grpc[2],
		grpc[3],
		{ "GRPC", record("envoy.GRPC", grpc) },
		{ "AdminAccessLogPath", escaped(run, b->access_log) },
		{ "AdminBindAddress", escaped(run, b->admin.host) },
		{ "AdminBindPort", raw(run_printf(run, "%d", b->admin.port)) },
		{ "AgentCAPEM", escaped(run, b->authorities) },
		{ "EnvoyVersion", escaped(run, b->envoy_version) },
		{ "LocalAgentClusterName", raw(AGENT_CLUSTER) },
		{ "Namespace", escaped(run, b->name_space) },
		{ "ProxyCluster", escaped(run, b->cluster) },
		{ "ProxyID", escaped(run, b->proxy_id) },
		{ "StaticClustersJSON", raw(b->clusters) },
		{ "StaticListenersJSON", raw(b->listeners) },
		{ "StatsConfigJSON", raw(b->stats_config) },
		{ "StatsFlushInterval", escaped(run, s->flush_interval) },
		{ "StatsSinksJSON", raw(enclose(run, "[]", b->sinks)) },
		{ "Token", escaped(run, b->token) },
		{ "TracingConfigJSON", raw(s->tracing) },
		{ 0 },
	};
	struct value dot = record("*envoy.BootstrapTplArgs", fields);
	struct buf out = { 0 };
	enum err err = config_template_fill(
	    "bootstrap", s->template_text, &dot, &out, &run->why);
	const char *text = run_keep(run, &out);

	return (err == ERR_OK ? text : NULL);
}

const char *
bootstrap_render(struct run *run, struct bootstrap *b)
{
	const char *text;

	if (!stats_make(run, b) || !listeners_make(run, b))
		return (NULL);
	text = *b->settings.template_text != '\0' ? template_form(run, b)
						  : usual_form(run, b);
	if (text == NULL)
		return (NULL);
	text = text_indent(run, text);
	if (text == NULL)
		settings_blame(run, &b->settings);
	return (text);
}
