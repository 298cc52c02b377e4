/*
 * The pieces of the bootstrap in each version of Envoy's API. struct formats in
 * envoy.h says what $1, $2 and so on stand for.
 */
#include "envoy.h"

/* clang-format off */
const struct formats formats_v2 = {
	.admin = JSON({"access_log_path": "$1", "address": $2}),
	.agent = JSON({
		"name": "$1", "connect_timeout": "1s", "type": "STATIC" $3,
		"http2_protocol_options": {}, "hosts": [$2]
	}),
	.dynamic = JSON({
		"lds_config": {"ads": {}}, "cds_config": {"ads": {}},
		"ads_config": {"api_type": "GRPC", "grpc_services": {
			"initial_metadata": [{"key": "x-consul-token", "value": "$2"}],
			"envoy_grpc": {"cluster_name": "$1"}
		}}
	}),
	.overload = "",
	/* Allows the fields that Envoy 1.13 and later call deprecated. */
	.runtime = JSON({"layers": [{"name": "static_layer", "static_layer": {
		"envoy.deprecated_features:envoy.api.v2.Cluster.tls_context": true,
		"envoy.deprecated_features:envoy.config.trace.v2.ZipkinConfig.HTTP_JSON_V1": true,
		"envoy.deprecated_features:envoy.config.filter.network.http_connection_manager.v2.HttpConnectionManager.Tracing.operation_name": true
	}}]}),
	.cluster = JSON({
		"name": "$1", "connect_timeout": "5s", "type": "STATIC",
		"http_protocol_options": {}, "hosts": [$2]
	}),
	.listener = JSON({
		"name": "$1_listener", "address": $2,
		"filter_chains": [{"filters": [{
			"name": "envoy.http_connection_manager",
			"config": {
				"stat_prefix": "$1", "codec_type": "HTTP1",
				"route_config": $3,
				"http_filters": [{"name": "envoy.router"}]
			}
		}]}]
	}),
	.statsd = JSON({"name": "envoy.statsd", "config": {"address": $1}}),
	.dogstatsd = JSON({"name": "envoy.dog_statsd", "config": {"address": $1}}),
};

const struct formats formats_v3 = {
	.admin = JSON({"address": $2, "access_log": [{
		"name": "envoy.access_loggers.file",
		"typed_config": {
			"@type": "type.googleapis.com/envoy.extensions.access_loggers.file.v3.FileAccessLog",
			"path": "$1"
		}
	}]}),
	.agent = JSON({
		"name": "$1", "connect_timeout": "1s", "type": "STATIC" $3,
		"typed_extension_protocol_options": {
			"envoy.extensions.upstreams.http.v3.HttpProtocolOptions": {
				"@type": "type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions",
				"explicit_http_config": {"http2_protocol_options": {}}
			}
		},
		"load_assignment": {"cluster_name": "$1", "endpoints": [
			{"lb_endpoints": [{"endpoint": {"address": $2}}]}
		]}
	}),
	/* By default Envoy would call itself ready after 15 seconds without a
	 * configuration, and pause for up to 30 seconds between attempts. */
	.dynamic = JSON({
		"lds_config": {"ads": {}, "resource_api_version": "V3", "initial_fetch_timeout": "0s"},
		"cds_config": {"ads": {}, "resource_api_version": "V3", "initial_fetch_timeout": "0s"},
		"ads_config": {
			"api_type": "DELTA_GRPC", "transport_api_version": "V3",
			"set_node_on_first_message_only": true,
			"grpc_services": [{
				"initial_metadata": [{"key": "x-consul-token", "value": "$2"}],
				"envoy_grpc": {"cluster_name": "$1", "retry_policy": {
					"retry_back_off": {"base_interval": "0.1s", "max_interval": "2s"}
				}}
			}]
		}
	}),
	/* By default, Envoy rejects all rules for one pattern of 100 steps. */
	.runtime = JSON({"layers": [
		{"name": "static_layer", "static_layer": {"re2.max_program_size.error_level": 1048576}},
		{"name": "admin_layer", "admin_layer": {}}
	]}),
	/* Envoy warns if connections have no limit. This one is out of reach. */
	.overload = JSON({"resource_monitors": [{
		"name": "envoy.resource_monitors.global_downstream_max_connections",
		"typed_config": {
			"@type": "type.googleapis.com/envoy.extensions.resource_monitors.downstream_connections.v3.DownstreamConnectionsConfig",
			"max_active_downstream_connections": 2147483647
		}
	}]}),
	.cluster = JSON({
		"name": "$1", "connect_timeout": "5s", "type": "STATIC",
		"load_assignment": {"cluster_name": "$1", "endpoints": [
			{"lb_endpoints": [{"endpoint": {"address": $2}}]}
		]}
	}),
	.listener = JSON({
		"name": "$1_listener", "address": $2,
		"filter_chains": [{"filters": [{
			"name": "envoy.filters.network.http_connection_manager",
			"typed_config": {
				"@type": "type.googleapis.com/envoy.extensions.filters.network.http_connection_manager.v3.HttpConnectionManager",
				"stat_prefix": "$1", "codec_type": "HTTP1",
				"route_config": $3,
				"http_filters": [{
					"name": "envoy.filters.http.router",
					"typed_config": {"@type": "type.googleapis.com/envoy.extensions.filters.http.router.v3.Router"}
				}]
			}
		}] $4}]
	}),
	.statsd = JSON({"name": "envoy.stat_sinks.statsd", "typed_config": {
		"@type": "type.googleapis.com/envoy.config.metrics.v3.StatsdSink",
		"address": $1
	}}),
	.dogstatsd = JSON({"name": "envoy.stat_sinks.dog_statsd", "typed_config": {
		"@type": "type.googleapis.com/envoy.config.metrics.v3.DogStatsdSink",
		"address": $1
	}}),
};
/* clang-format on */
