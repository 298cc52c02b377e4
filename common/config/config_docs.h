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
	X("proxy.upstreams", "Services that the proxy reaches: config, datacenter, destination_name, destination_namespace, destination_type, local_bind_address, local_bind_port, mesh_gateway.") \
	X("socket_path", "Unix socket of the service; only stored and shown.") \
	X("tagged_addresses", "More addresses by name: address and port.") \
	X("tags", "Tags of the service.") \
	X("token", "Token to register the service with.") \
	X("weights.passing", "Weight in SRV records while passing; 1 by default.") \
	X("weights.warning", "Weight in SRV records while warning; 1 by default.")

#define CONFIG_CHECK_DOCS(X) \
	X("alias_node", "Node whose health this check follows.") \
	X("alias_service", "Service whose checks this one follows.") \
	X("args", "Command and arguments to run. Exit status 0 is passing, 1 warning, others critical. Needs enable_local_script_checks or enable_script_checks.") \
	X("body", "Body of the HTTP request.") \
	X("deregister_critical_service_after", "Remove the service when the check was critical for so long, at least 1m.") \
	X("disable_redirects", "Do not follow redirects: they are critical. Consul has it since 1.9.17.") \
	X("docker_container_id", "Container in which args is run.") \
	X("failures_before_critical", "Failures in a row that make the check critical.") \
	X("failures_before_warning", "Failures in a row that make the check warning; by default, and at most, failures_before_critical.") \
	X("grpc", "Address, and /service, of a gRPC health service.") \
	X("grpc_use_tls", "Use TLS for the gRPC check.") \
	X("h2ping", "Host and port to send an HTTP/2 ping to.") \
	X("h2ping_use_tls", "Use TLS for the HTTP/2 ping; true by default.") \
	X("header", "Headers of the HTTP request: lists of texts.") \
	X("http", "URL to ask: 2xx is passing, 429 warning, others critical.") \
	X("id", "Unique on this agent; the name by default.") \
	X("interval", "Time between runs, at least 1s.") \
	X("method", "Method of the HTTP request; GET by default.") \
	X("name", "Name of the check.") \
	X("notes", "For people.") \
	X("output_max_size", "Bytes of output that are kept.") \
	X("service_id", "Service that a check on its own belongs to.") \
	X("shell", "Shell in the container.") \
	X("status", "Status to begin with: passing, warning, or critical, which is the default.") \
	X("success_before_passing", "Successes in a row that make the check passing.") \
	X("tcp", "Host and port to connect to.") \
	X("tcp_use_tls", "The connection must complete a TLS handshake.") \
	X("timeout", "How long a run may take; 10s by default, and 30s for a command.") \
	X("tls_server_name", "Name to send in TLS, which the certificate must have; the host by default.") \
	X("tls_skip_verify", "Do not verify the server's certificate.") \
	X("token", "Token to register the check with.") \
	X("ttl", "The check becomes critical if its status is not updated through the API within this time.") \
	X("udp", "Host and port to send a datagram to.")
/* clang-format on */

#endif
