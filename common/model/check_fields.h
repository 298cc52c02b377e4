/*
 * The fields that define an agent's check, one row each. From this list come
 * the check of a service (CHECK_TYPE), the body of check/register
 * (CHECK_DEFINITION), the keys of both in files, and the copy between them.
 *
 * Row    F, kind, member, name in the API, key in files, limit, flags (type.h)
 * Order  that of the JSON in stored files; new rows go to the end
 * Tests  tests/proconsul/check_fields_test.c
 */
#ifndef COMMON_CHECK_FIELDS_H
#define COMMON_CHECK_FIELDS_H

#include "common/codec/type.h"

/* clang-format off */
/* X makes a row for F. Further arguments are the caller's own rows, which Consul
 * has at that place. H2PingUseTLS is a boolean that is true unless given. */
#define CHECK_FIELDS(X, F, ...) \
	X(F, STR, name, "Name", "name", NAME_BYTES_MAX, 0) \
	X(F, STR, status, "Status", "status", NAME_BYTES_MAX, 0) \
	X(F, STR, notes, "Notes", "notes", 0, 0) \
	X(F, STRS, script_args, "ScriptArgs", "args", 0, 0) \
	X(F, STR, http, "HTTP", "http", 0, 0) \
	X(F, MAP_STRS, header, "Header", "header", 0, 0) \
	X(F, STR, method, "Method", "method", NAME_BYTES_MAX, 0) \
	X(F, STR, body, "Body", "body", 0, 0) \
	X(F, BOOL, disable_redirects, "DisableRedirects", "disable_redirects", 0, JSON_OMITEMPTY) \
	X(F, STR, tcp, "TCP", "tcp", 0, 0) \
	X(F, DURATION, interval, "Interval", "interval", 0, 0) \
	X(F, STR, alias_node, "AliasNode", "alias_node", NAME_BYTES_MAX, 0) \
	X(F, STR, alias_service, "AliasService", "alias_service", NAME_BYTES_MAX, 0) \
	X(F, STR, docker_container_id, "DockerContainerID", "docker_container_id", NAME_BYTES_MAX, 0) \
	X(F, STR, shell, "Shell", "shell", NAME_BYTES_MAX, 0) \
	X(F, STR, grpc, "GRPC", "grpc", 0, 0) \
	X(F, BOOL, grpc_use_tls, "GRPCUseTLS", "grpc_use_tls", 0, 0) \
	X(F, BOOL, tls_skip_verify, "TLSSkipVerify", "tls_skip_verify", 0, 0) \
	X(F, DURATION, timeout, "Timeout", "timeout", 0, 0) \
	X(F, DURATION, ttl, "TTL", "ttl", 0, 0) \
	X(F, INT, success_before_passing, "SuccessBeforePassing", "success_before_passing", 0, 0) \
	X(F, INT, failures_before_critical, "FailuresBeforeCritical", "failures_before_critical", 0, 0) \
	X(F, STR, tls_server_name, "TLSServerName", "tls_server_name", NAME_BYTES_MAX, JSON_OMITEMPTY | WIRE_NEWER) \
	X(F, BOOL, tcp_use_tls, "TCPUseTLS", "tcp_use_tls", 0, JSON_OMITEMPTY | WIRE_NEWER) \
	X(F, STR, udp, "UDP", "udp", NAME_BYTES_MAX, JSON_OMITEMPTY | WIRE_NEWER) \
	X(F, STR, h2ping, "H2PING", "h2ping", NAME_BYTES_MAX, JSON_OMITEMPTY | WIRE_NEWER) \
	X(F, ANY, h2ping_use_tls, "H2PingUseTLS", "h2ping_use_tls", 0, JSON_OMITEMPTY | WIRE_NEWER) \
	X(F, INT, failures_before_warning, "FailuresBeforeWarning", "failures_before_warning", 0, JSON_OMITEMPTY | WIRE_NEWER) \
	__VA_ARGS__ \
	X(F, DURATION, deregister_critical_service_after, "DeregisterCriticalServiceAfter", "deregister_critical_service_after", 0, 0) \
	X(F, INT, output_max_size, "OutputMaxSize", "output_max_size", 0, 0)

/* Files and check/register do not limit the fields that Consul 1.8.7 has. */
#define CHECK_LIMIT(limit, flags) (((flags) & WIRE_NEWER) != 0 ? (limit) : 0)
#define CHECK_TYPE_ROW(F, kind, member, name, key, limit, flags) \
	F(kind, _, member, name, limit, flags)
#define CHECK_BODY_ROW(F, kind, member, name, key, limit, flags) \
	F(kind, _, member, name, CHECK_LIMIT(limit, flags), flags)
#define CHECK_FILE_ROW(F, kind, member, name, key, limit, flags) \
	F(kind, _, member, key, CHECK_LIMIT(limit, flags), 0)
/* clang-format on */

#endif
