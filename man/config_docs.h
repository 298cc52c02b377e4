/*
 * The texts of the manual for the keys of services and checks. man/pages.c
 * fails if such a key has none. The texts of the agent's keys are in
 * config_rows.h.
 *
 * Source  docs/consul/config.md 3
 */
#ifndef MAN_CONFIG_DOCS_H
#define MAN_CONFIG_DOCS_H

/* clang-format off */

/* Keys of services and of checks: path, text. */
#define CONFIG_SERVICE_DOCS(X) \
	X("address", "Address of the service. The default is the node's address.") \
	X("check", "A single health check for the service; see CHECKS.") \
	X("checks", "List of health checks for the service; see CHECKS.") \
	X("connect.native", "The service supports Connect natively and needs no sidecar proxy.") \
	X("connect.sidecar_service", "Service definition of a sidecar proxy to register with this service.") \
	X("enable_tag_override", "Allow the service's tags to be changed in the catalog without the agent reverting them.") \
	X("id", "ID, which must be unique on this agent. The default is the name.") \
	X("kind", "Kind of the service, such as connect-proxy. It is empty for an ordinary service.") \
	X("locality.region", "Location where the service runs. It is stored and returned by the API, but has no other effect.") \
	X("locality.zone", "Location where the service runs. It is stored and returned by the API, but has no other effect.") \
	X("meta", "Up to 64 key/value pairs of metadata for the service.") \
	X("name", "Name of the service. Required.") \
	X("port", "Port of the service.") \
	X("ports", "List of named ports, each with the keys name, port and default. Exactly one must be the default, and it becomes the port of the service.") \
	X("proxy.access_logs.disable_listener_logs", "Do not log connections that Envoy rejects because they match no filter chain of a listener.") \
	X("proxy.access_logs.enabled", "Let Envoy log each request or connection.") \
	X("proxy.access_logs.json_format", "Format of each access log line, as a JSON object with Envoy's command operators.") \
	X("proxy.access_logs.path", "Path of the access log on Envoy's host, used if type is file.") \
	X("proxy.access_logs.text_format", "Format of each access log line, as a string with Envoy's command operators. Use it instead of json_format.") \
	X("proxy.access_logs.type", "Where Envoy writes the access log: stdout (the default), stderr or file.") \
	X("proxy.config", "Free-form settings that are passed to the proxy.") \
	X("proxy.destination_service_id", "ID of the service instance that the proxy is for.") \
	X("proxy.destination_service_name", "Name of the service that the proxy is for.") \
	X("proxy.expose.checks", "Serve HTTP and gRPC checks through the proxy.") \
	X("proxy.expose.paths", "HTTP paths to expose through the proxy. Each has the keys listener_port, local_path_port, path and protocol.") \
	X("proxy.local_service_address", "Address at which the proxy connects to its local service.") \
	X("proxy.local_service_port", "Port at which the proxy connects to its local service.") \
	X("proxy.mesh_gateway.mode", "Which mesh gateways the proxy uses to reach other datacenters.") \
	X("proxy.mode", "Proxy mode: direct or transparent. Use transparent if the service's connections are redirected to the proxy.") \
	X("proxy.transparent_proxy.dialed_directly", "Allow transparent proxies to connect directly to this instance's IP address.") \
	X("proxy.transparent_proxy.outbound_listener_port", "The port to which outgoing connections are redirected; 15001 by default.") \
	X("proxy.upstreams", "Upstream services that the proxy connects to. Each may have the keys config, datacenter, destination_name, destination_namespace, destination_type, local_bind_address, local_bind_port and mesh_gateway.") \
	X("socket_path", "Path of the service's Unix socket. It is stored and returned by the API, but has no other effect.") \
	X("tagged_addresses", "Additional addresses of the service, by name. Each has the keys address and port.") \
	X("tags", "Tags of the service.") \
	X("token", "Token to register the service with.") \
	X("weights.passing", "Weight of the instance in DNS SRV records while its health status is passing. The default is 1.") \
	X("weights.warning", "Weight of the instance in DNS SRV records while its health status is warning. The default is 1.")

/* The other keys of a check have their texts in common/model/check_fields.h. */
#define CONFIG_CHECK_DOCS(X) \
	X("id", "ID, which must be unique on this agent. The default is the name.") \
	X("service_id", "ID of the service that the check belongs to, if the check is defined outside a service block.") \
	X("token", "Token to register the check with.")
/* clang-format on */

#endif
