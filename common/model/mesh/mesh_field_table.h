/*
 * The keys of the free-form Config of proxies and upstreams, and the fields of
 * the service mesh that can be without effect; see mesh_fields.h. Fields that
 * are refused are in newer_rows.h.
 */
#ifndef COMMON_MESH_FIELD_TABLE_H
#define COMMON_MESH_FIELD_TABLE_H

/* clang-format off */

/* A row has a key, and the places in which it has an effect. */
#define MESH_KEYS(X) \
	X("balance_inbound_connections",                 IN_SIDECAR) \
	X("balance_outbound_connections",                IN_UPSTREAM) \
	X("base_ejection_time",                          IN_PASSIVE_CHECK) \
	X("bind_address",                                IN_SIDECAR) \
	X("bind_port",                                   IN_SIDECAR) \
	X("connect_timeout_ms",                          IN_EXIT | IN_UPSTREAM) \
	X("consecutive_5xx",                             IN_PASSIVE_CHECK) \
	X("consecutive_gateway_failure",                 IN_PASSIVE_CHECK) \
	X("enforcing_consecutive_5xx",                   IN_PASSIVE_CHECK) \
	X("enforcing_consecutive_gateway_failure",       IN_PASSIVE_CHECK) \
	X("envoy_bootstrap_json_tpl",                    IN_PROXY) \
	X("envoy_cluster_json",                          IN_UPSTREAM) \
	X("envoy_dns_discovery_type",                    IN_EXIT) \
	X("envoy_dogstatsd_url",                         IN_PROXY) \
	X("envoy_extra_static_clusters_json",            IN_PROXY) \
	X("envoy_extra_static_listeners_json",           IN_PROXY) \
	X("envoy_extra_stats_sinks_json",                IN_PROXY) \
	X("envoy_gateway_bind_addresses",                IN_GATEWAY) \
	X("envoy_gateway_bind_tagged_addresses",         IN_GATEWAY) \
	X("envoy_gateway_no_default_bind",               IN_GATEWAY) \
	X("envoy_gateway_remote_tcp_enable_keepalive",   IN_EXIT) \
	X("envoy_gateway_remote_tcp_keepalive_interval", IN_EXIT) \
	X("envoy_gateway_remote_tcp_keepalive_probes",   IN_EXIT) \
	X("envoy_gateway_remote_tcp_keepalive_time",     IN_EXIT) \
	X("envoy_listener_json",                         IN_UPSTREAM) \
	X("envoy_listener_tracing_json",                 IN_PROXY & ~IN_MESH_GATEWAY) \
	X("envoy_local_cluster_json",                    IN_SIDECAR) \
	X("envoy_mesh_gateway_bind_addresses",           IN_GATEWAY) \
	X("envoy_mesh_gateway_bind_tagged_addresses",    IN_GATEWAY) \
	X("envoy_mesh_gateway_no_default_bind",          IN_GATEWAY) \
	X("envoy_prometheus_bind_addr",                  IN_PROXY) \
	X("envoy_public_listener_json",                  IN_SIDECAR) \
	X("envoy_stats_bind_addr",                       IN_PROXY) \
	X("envoy_stats_config_json",                     IN_PROXY) \
	X("envoy_stats_flush_interval",                  IN_PROXY) \
	X("envoy_stats_grpc_by_method",                  IN_PROXY & ~IN_MESH_GATEWAY) \
	X("envoy_stats_names",                           IN_PROXY) \
	X("envoy_stats_tags",                            IN_PROXY) \
	X("envoy_statsd_url",                            IN_PROXY) \
	X("envoy_tracing_json",                          IN_PROXY) \
	X("handshake_timeout_ms",                        IN_SIDECAR) \
	X("interval",                                    IN_PASSIVE_CHECK) \
	X("limits",                                      IN_UPSTREAM) \
	X("local_connect_timeout_ms",                    IN_SIDECAR) \
	X("local_idle_timeout_ms",                       IN_SIDECAR) \
	X("local_request_timeout_ms",                    IN_SIDECAR) \
	X("max_concurrent_requests",                     IN_LIMITS) \
	X("max_connections",                             IN_LIMITS) \
	X("max_ejection_percent",                        IN_PASSIVE_CHECK) \
	X("max_failures",                                IN_PASSIVE_CHECK) \
	X("max_inbound_connections",                     IN_SIDECAR) \
	X("max_pending_requests",                        IN_LIMITS) \
	X("max_request_headers_kb",                      IN_PROXY & ~IN_MESH_GATEWAY) \
	X("passive_health_check",                        IN_UPSTREAM) \
	X("protocol",                                    IN_SIDECAR | IN_UPSTREAM) \
	X("xds_fetch_timeout_ms",                        IN_PROXY)

/* A row has a key of Consul that has no effect in any place, and the reason. */
#define MESH_IGNORED_KEYS(X) \
	X("disable_tcp_check",                         "to replace a sidecar's default health checks, define checks in its registration") \
	X("envoy_hcp_metrics_bind_socket_dir",         "proconsul does not add an upstream for a telemetry collector") \
	X("envoy_telemetry_collector_bind_socket_dir", "proconsul does not add an upstream for a telemetry collector") \
	X("local_service_address",                     "set Proxy.LocalServiceAddress instead, outside the Config map") \
	X("mesh_gateway",                              "set the MeshGateway field instead, outside the Config map") \
	X("tcp_check_address",                         "to replace a sidecar's default health checks, define checks in its registration") \
	X("telemetry",                                 "the built-in proxy sends no metrics") \
	X("upstreams",                                 "set Proxy.Upstreams instead, outside the Config map")

/* A row has a constant, the place in which the fields are ignored, their names,
 * and the reason. */
#define MESH_IGNORED_FIELDS(X) \
	X(PLAIN_LISTENER,    "`ingress-gateway`", "TLSMinVersion, TLSMaxVersion, CipherSuites", \
	    "TLS is not enabled for the listeners that these settings apply to") \
	X(PLAIN_LINK,        "`terminating-gateway`", "SNI", \
	    "the gateway connects to this service without TLS, because the service has no CAFile") \
	X(EXIT_UPSTREAMS,    "the `service-defaults` of a mesh or terminating gateway", "UpstreamConfig", \
	    "mesh and terminating gateways use only UpstreamConfig.Defaults.Limits") \
	X(INGRESS_UPSTREAMS, "the `service-defaults` of an ingress or API gateway", "UpstreamConfig", \
	    "this kind of gateway takes its limits from its own configuration entries") \
	X(GATEWAY_INBOUND,   "the `service-defaults` of a gateway", "MaxInboundConnections, BalanceInboundConnections, LocalConnectTimeoutMs, LocalRequestTimeoutMs", \
	    "a gateway has no local service") \
	X(GATEWAY_SIDECAR,   "the registration of a gateway", "Mode, TransparentProxy, MeshGateway, Expose", \
	    "this setting applies only to sidecars") \
	X(NO_PROXY,          "the registration of a service", "Proxy", \
	    "the service's Kind is not a proxy or a gateway") \
	X(QUERY,             "an upstream", "MeshGateway, DestinationNamespace", \
	    "this setting does not apply to a prepared query") \
	X(UNGUARDED,         "a registration in the catalog", "envoy_*_json, envoy_bootstrap_json_tpl, AccessLogs.Path", \
	    "for a proxy that runs without a local agent, this setting is accepted only in proxy-defaults") \
	X(NO_CHECKS,         "a registration in the catalog", "Expose.Checks", \
	    "the proxy runs without a local agent, so there are no agent health checks to expose")

/* clang-format on */

#endif
