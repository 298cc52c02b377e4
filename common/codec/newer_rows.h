/*
 * Everything that Consul has added since 1.8.7, a row each; newer.h explains
 * the columns. Within a part, rows are sorted by owner and name.
 */
/* clang-format off */

/* --- Keys of the agent. --- */
ROW(KEY, "", "peering", "1.13", INERT, "making a peering is refused")

/* --- Keys of TLS and gRPC. --- */

/* --- Services, checks and the catalog. --- */
ROW(KEY, "check", "disable_redirects", "1.11", BUILT, "")
ROW(KEY, "check", "failures_before_warning", "1.11", BUILT, "")
ROW(KEY, "check", "h2ping", "1.10", BUILT, "")
ROW(KEY, "check", "h2ping_use_tls", "1.11", BUILT, "")
ROW_BUT(KEY, "check", "namespace", "1.7", REFUSED, "namespaces, an Enterprise feature", "default")
ROW(KEY, "check", "os_service", "1.14", REFUSED, "the service manager of Windows")
ROW_BUT(KEY, "check", "partition", "1.11", REFUSED, "admin partitions, an Enterprise feature", "default")
ROW(KEY, "check", "tcp_use_tls", "1.16", BUILT, "")
ROW(KEY, "check", "tls_server_name", "1.10", BUILT, "")
ROW(KEY, "check", "udp", "1.13", BUILT, "")
ROW(KEY, "service", "ai", "2.0", REFUSED, "the AI gateway")
ROW(KEY, "service", "locality", "1.16", BUILT, "stored and shown")
ROW_BUT(KEY, "service", "namespace", "1.7", REFUSED, "namespaces, an Enterprise feature", "default")
ROW_BUT(KEY, "service", "partition", "1.11", REFUSED, "admin partitions, an Enterprise feature", "default")
ROW(KEY, "service", "ports", "1.22", REFUSED, "a service with several ports")
ROW(KEY, "service", "socket_path", "1.10", BUILT, "stored and shown")
ROW(KEY, "service.proxy", "access_logs", "1.15", REFUSED, "access logs of Envoy")
ROW(KEY, "service.proxy", "envoy_extensions", "1.15", REFUSED, "extensions of Envoy")
ROW(KEY, "service.proxy", "local_service_ports", "2.0", REFUSED, "a service with several ports")
ROW(KEY, "service.proxy", "local_service_socket_path", "1.10", REFUSED, "a proxy on a Unix socket")
ROW_BUT(KEY, "service.proxy", "mode", "1.10", REFUSED, "a transparent proxy", "direct")
ROW(KEY, "service.proxy", "transparent_proxy", "1.10", REFUSED, "a transparent proxy")
ROW_BUT(KEY, "service.proxy.upstreams", "destination_partition", "1.11", REFUSED, "admin partitions, an Enterprise feature", "default")
ROW(KEY, "service.proxy.upstreams", "destination_peer", "1.13", REFUSED, "cluster peering")
ROW(KEY, "service.proxy.upstreams", "destination_port", "2.0", REFUSED, "a service with several ports")
ROW(KEY, "service.proxy.upstreams", "local_bind_socket_mode", "1.10", REFUSED, "a proxy on a Unix socket")
ROW(KEY, "service.proxy.upstreams", "local_bind_socket_path", "1.10", REFUSED, "a proxy on a Unix socket")
ROW(FIELD, "CheckDefinition", "DisableRedirects", "1.11", BUILT, "")
ROW(FIELD, "CheckDefinition", "FailuresBeforeWarning", "1.11", BUILT, "")
ROW(FIELD, "CheckDefinition", "H2PING", "1.10", BUILT, "")
ROW(FIELD, "CheckDefinition", "H2PingUseTLS", "1.11", BUILT, "")
ROW_BUT(FIELD, "CheckDefinition", "Namespace", "1.7", REFUSED, "namespaces, an Enterprise feature", "default")
ROW(FIELD, "CheckDefinition", "OSService", "1.14", REFUSED, "the service manager of Windows")
ROW_BUT(FIELD, "CheckDefinition", "Partition", "1.11", REFUSED, "admin partitions, an Enterprise feature", "default")
ROW(FIELD, "CheckDefinition", "TCPUseTLS", "1.16", BUILT, "")
ROW(FIELD, "CheckDefinition", "TLSServerName", "1.10", BUILT, "")
ROW(FIELD, "CheckDefinition", "UDP", "1.13", BUILT, "")
ROW(FIELD, "CheckType", "DisableRedirects", "1.11", BUILT, "")
ROW(FIELD, "CheckType", "FailuresBeforeWarning", "1.11", BUILT, "")
ROW(FIELD, "CheckType", "H2PING", "1.10", BUILT, "")
ROW(FIELD, "CheckType", "H2PingUseTLS", "1.11", BUILT, "")
ROW(FIELD, "CheckType", "OSService", "1.14", REFUSED, "the service manager of Windows")
ROW(FIELD, "CheckType", "TCPUseTLS", "1.16", BUILT, "")
ROW(FIELD, "CheckType", "TLSServerName", "1.10", BUILT, "")
ROW(FIELD, "CheckType", "UDP", "1.13", BUILT, "")
ROW(FIELD, "ConnectProxyConfig", "AccessLogs", "1.15", REFUSED, "access logs of Envoy")
ROW(FIELD, "ConnectProxyConfig", "EnvoyExtensions", "1.15", REFUSED, "extensions of Envoy")
ROW(FIELD, "ConnectProxyConfig", "LocalServicePorts", "2.0", REFUSED, "a service with several ports")
ROW(FIELD, "ConnectProxyConfig", "LocalServiceSocketPath", "1.10", REFUSED, "a proxy on a Unix socket")
ROW_BUT(FIELD, "ConnectProxyConfig", "Mode", "1.10", REFUSED, "a transparent proxy", "direct")
ROW(FIELD, "ConnectProxyConfig", "TransparentProxy", "1.10", REFUSED, "a transparent proxy")
ROW_BUT(FIELD, "DeregisterRequest", "Namespace", "1.7", REFUSED, "namespaces, an Enterprise feature", "default")
ROW_BUT(FIELD, "DeregisterRequest", "Partition", "1.11", REFUSED, "admin partitions, an Enterprise feature", "default")
ROW(FIELD, "DeregisterRequest", "PeerName", "1.13", REFUSED, "cluster peering")
ROW(FIELD, "HealthCheck", "ExposedPort", "1.10", BUILT, "")
ROW(FIELD, "HealthCheck", "Interval", "1.10", BUILT, "")
ROW_BUT(FIELD, "HealthCheck", "Namespace", "1.7", REFUSED, "namespaces, an Enterprise feature", "default")
ROW_BUT(FIELD, "HealthCheck", "Partition", "1.11", REFUSED, "admin partitions, an Enterprise feature", "default")
ROW(FIELD, "HealthCheck", "PeerName", "1.13", REFUSED, "cluster peering")
ROW(FIELD, "HealthCheck", "Timeout", "1.10", BUILT, "")
ROW(FIELD, "HealthCheckDefinition", "H2PING", "1.10", BUILT, "stored and shown")
ROW(FIELD, "HealthCheckDefinition", "H2PingUseTLS", "1.11", BUILT, "stored and shown")
ROW(FIELD, "HealthCheckDefinition", "OSService", "1.14", BUILT, "stored and shown")
ROW(FIELD, "HealthCheckDefinition", "SessionName", "1.21", REFUSED, "a check whose status follows sessions")
ROW(FIELD, "HealthCheckDefinition", "TCPUseTLS", "1.16", BUILT, "stored and shown")
ROW(FIELD, "HealthCheckDefinition", "TLSServerName", "1.10", BUILT, "stored and shown")
ROW(FIELD, "HealthCheckDefinition", "UDP", "1.13", BUILT, "stored and shown")
ROW(FIELD, "Node", "Locality", "1.16", INERT, "only Enterprise routes by the locality of a node")
ROW_BUT(FIELD, "Node", "Partition", "1.11", REFUSED, "admin partitions, an Enterprise feature", "default")
ROW(FIELD, "Node", "PeerName", "1.13", REFUSED, "cluster peering")
ROW(FIELD, "NodeService", "AI", "2.0", REFUSED, "the AI gateway")
ROW(FIELD, "NodeService", "ContentHash", "1.3", INERT, "the agent computes it")
ROW(FIELD, "NodeService", "Datacenter", "1.9", INERT, "the request names the datacenter")
ROW(FIELD, "NodeService", "Locality", "1.16", BUILT, "stored and shown")
ROW_BUT(FIELD, "NodeService", "Namespace", "1.7", REFUSED, "namespaces, an Enterprise feature", "default")
ROW_BUT(FIELD, "NodeService", "Partition", "1.11", REFUSED, "admin partitions, an Enterprise feature", "default")
ROW(FIELD, "NodeService", "PeerName", "1.13", REFUSED, "cluster peering")
ROW(FIELD, "NodeService", "Ports", "1.22", REFUSED, "a service with several ports")
ROW(FIELD, "NodeService", "SocketPath", "1.10", BUILT, "stored and shown")
ROW(FIELD, "RegisterRequest", "Locality", "1.16", INERT, "only Enterprise routes by the locality of a node")
ROW_BUT(FIELD, "RegisterRequest", "Partition", "1.11", REFUSED, "admin partitions, an Enterprise feature", "default")
ROW(FIELD, "RegisterRequest", "PeerName", "1.13", REFUSED, "cluster peering")
ROW(FIELD, "ServiceDefinition", "AI", "2.0", REFUSED, "the AI gateway")
ROW(FIELD, "ServiceDefinition", "Locality", "1.16", BUILT, "stored and shown")
ROW_BUT(FIELD, "ServiceDefinition", "Namespace", "1.7", REFUSED, "namespaces, an Enterprise feature", "default")
ROW_BUT(FIELD, "ServiceDefinition", "Partition", "1.11", REFUSED, "admin partitions, an Enterprise feature", "default")
ROW(FIELD, "ServiceDefinition", "Ports", "1.22", REFUSED, "a service with several ports")
ROW(FIELD, "ServiceDefinition", "SocketPath", "1.10", BUILT, "stored and shown")
ROW(FIELD, "Upstream", "CentrallyConfigured", "1.10", REFUSED, "upstreams from service-defaults")
ROW_BUT(FIELD, "Upstream", "DestinationPartition", "1.11", REFUSED, "admin partitions, an Enterprise feature", "default")
ROW(FIELD, "Upstream", "DestinationPeer", "1.13", REFUSED, "cluster peering")
ROW(FIELD, "Upstream", "DestinationPort", "2.0", REFUSED, "a service with several ports")
ROW(FIELD, "Upstream", "LocalBindSocketMode", "1.10", REFUSED, "a proxy on a Unix socket")
ROW(FIELD, "Upstream", "LocalBindSocketPath", "1.10", REFUSED, "a proxy on a Unix socket")
ROW_BUT(FIELD, "api.KVTxnOp", "Partition", "1.11", REFUSED, "admin partitions, an Enterprise feature", "default")

/* --- Parameters, routes and headers; queries, transactions and the operator. --- */

/* --- ACLs. --- */
ROW(KEY, "acl.tokens", "agent_recovery", "1.11", BUILT, "")
ROW(KEY, "acl.tokens", "config_file_service_registration", "1.15", BUILT, "")
ROW(KEY, "acl.tokens", "dns", "1.17", BUILT, "")
ROW(KEY, "acl.tokens", "initial_management", "1.11", BUILT, "")

/* --- Intentions and configuration entries. --- */

/* --- DNS. --- */

/* --- Snapshots. --- */

/* --- Other commands. --- */

/* clang-format on */
