/*
 * The texts of the manual for the keys of services and checks. man/pages.c
 * fails if such a key has none. The texts of the agent's keys are in
 * config_rows.h.
 *
 * Source  docs/consul/config.md 3
 */
#ifndef COMMON_CONFIG_DOCS_H
#define COMMON_CONFIG_DOCS_H

/* clang-format off */

/* Keys of services and of checks: path, text. */
#define CONFIG_SERVICE_DOCS(X) \
	X("address", "Address of the service; that of the node by default.") \
	X("check", "One check; see CHECKS.") \
	X("checks", "Several checks; see CHECKS.") \
	X("connect.native", "The service speaks the mesh's protocol itself.") \
	X("connect.sidecar_service", "A proxy beside the service, described as a service.") \
	X("enable_tag_override", "Others may change the tags in the catalog.") \
	X("id", "Unique on this agent; the name by default.") \
	X("kind", "Empty, or connect-proxy and the like.") \
	X("locality.region", "Where the service runs; only stored and shown.") \
	X("locality.zone", "Where the service runs; only stored and shown.") \
	X("meta", "Up to 64 keys and values.") \
	X("name", "Name of the service. Needed.") \
	X("port", "Port of the service.") \
	X("ports", "Ports by name: name, port and default. Exactly one is the default, which becomes the port of the service.") \
	X("proxy.access_logs.disable_listener_logs", "Do not log connections that a listener of Envoy has no use for.") \
	X("proxy.access_logs.enabled", "Let Envoy log each request or connection.") \
	X("proxy.access_logs.json_format", "A JSON object with Envoy's command operators, for each line.") \
	X("proxy.access_logs.path", "The file on Envoy's host, for the type file.") \
	X("proxy.access_logs.text_format", "A text with Envoy's command operators, instead of JSON.") \
	X("proxy.access_logs.type", "stdout, which is the default, stderr or file.") \
	X("proxy.config", "Settings for the proxy itself, of any form.") \
	X("proxy.destination_service_id", "ID of the service instance that the proxy is for.") \
	X("proxy.destination_service_name", "Name of the service that the proxy is for.") \
	X("proxy.expose.checks", "Serve HTTP and gRPC checks through the proxy.") \
	X("proxy.expose.paths", "Paths to serve: listener_port, local_path_port, path, protocol.") \
	X("proxy.local_service_address", "Where the proxy reaches the service.") \
	X("proxy.local_service_port", "Where the proxy reaches the service.") \
	X("proxy.mesh_gateway.mode", "Which gateways the proxy uses.") \
	X("proxy.mode", "direct, or transparent if the service's connections are redirected to the proxy.") \
	X("proxy.transparent_proxy.dialed_directly", "Let transparent proxies call this instance at its own address.") \
	X("proxy.transparent_proxy.outbound_listener_port", "The port to which outgoing connections are redirected; 15001 by default.") \
	X("proxy.upstreams", "Services that the proxy reaches: config, datacenter, destination_name, destination_namespace, destination_type, local_bind_address, local_bind_port, mesh_gateway.") \
	X("socket_path", "Unix socket of the service; only stored and shown.") \
	X("tagged_addresses", "More addresses by name: address and port.") \
	X("tags", "Tags of the service.") \
	X("token", "Token to register the service with.") \
	X("weights.passing", "Weight in SRV records while passing; 1 by default.") \
	X("weights.warning", "Weight in SRV records while warning; 1 by default.")

/* The other keys of a check have their texts in common/model/check_fields.h. */
#define CONFIG_CHECK_DOCS(X) \
	X("id", "Unique on this agent; the name by default.") \
	X("service_id", "Service that a check on its own belongs to.") \
	X("token", "Token to register the check with.")
/* clang-format on */

#endif
