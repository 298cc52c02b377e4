/*
 * The types of checks that use the network, and the fields that define a check.
 *
 * To add a type, add a row to CHECK_PROBES, its fields to CHECK_ADDED_FIELDS,
 * and its probe as a file in healthd/prober/.
 *
 * The rows of the fields make the check of a service (CHECK_TYPE), the body of
 * check/register (CHECK_DEFINITION), the keys of both in configuration files,
 * the copy between them, and the texts in the manual.
 *
 * Order  stored files have the fields in this order, so do not move a row
 * Tests  tests/proconsul/check_fields_test.c
 */
#ifndef COMMON_CHECK_FIELDS_H
#define COMMON_CHECK_FIELDS_H

#include "common/codec/type.h"
#include "secret_kinds.h"

/* clang-format off */
/*
 * A row for each type of check that connects to an address.
 *
 * id      makes the constant CHECK_id of enum check_kind
 * name    the check's Type in the catalog, and the key of `field` in files
 * field   the text with the address. A check has this type if it is set
 * rank    if a check sets the fields of several types, the lowest rank wins
 * probe   the struct probe_kind in healthd/prober/ that runs the check
 * shown   whether `proconsul debug` may show the field, as it holds no secret
 * tls     the condition under which `check` may speak TLS
 */
#define CHECK_PROBES(X) \
	/* id     name      field   rank  probe        shown  tls */ \
	X(HTTP,   "http",   http,   1,    http_kind,   false, true) \
	X(TCP,    "tcp",    tcp,    2,    tcp_kind,    true,  check->tcp_use_tls) \
	X(GRPC,   "grpc",   grpc,   4,    grpc_kind,   true,  check->grpc_use_tls) \
	X(UDP,    "udp",    udp,    3,    udp_kind,    true,  false) \
	X(H2PING, "h2ping", h2ping, 5,    h2ping_kind, true,  !slice_is(check->h2ping_use_tls, PACKED_FALSE))

/*
 * A row for each field: its kind, member, name in the API, key in files, limit,
 * flags (common/codec/type.h, and the SECRET_KIND() of a secret) and text in the
 * manual. A field of the kind ANY is a boolean that is true unless it is given.
 *
 * X is one of the macros at the end, which turns the row into a row for F.
 * Further arguments are the caller's own rows, which Consul has at that place.
 */
#define CHECK_FIELDS(X, F, ...) \
	X(F, STR, name, "Name", "name", NAME_BYTES_MAX, 0, \
	    "Name of the health check.") \
	X(F, STR, status, "Status", "status", NAME_BYTES_MAX, 0, \
	    "Initial status of the check: passing, warning or critical. The default is critical.") \
	X(F, STR, notes, "Notes", "notes", 0, 0, \
	    "Free-form notes about the check for human readers.") \
	X(F, STRS, script_args, "ScriptArgs", "args", 0, SECRET_KIND(check_command), \
	    "Command and arguments to run. Exit status 0 means passing, 1 means warning, and any other means critical. Requires enable_local_script_checks or enable_script_checks.") \
	X(F, STR, http, "HTTP", "http", 0, SECRET_KIND(check_url), \
	    "URL that an HTTP check requests. A 2xx status means passing, 429 means warning, and any other means critical.") \
	X(F, MAP_STRS, header, "Header", "header", 0, SECRET_KIND(check_header), \
	    "Headers of the HTTP request. Each header name maps to a list of strings.") \
	X(F, STR, method, "Method", "method", NAME_BYTES_MAX, 0, \
	    "Method of the HTTP request; GET by default.") \
	X(F, STR, body, "Body", "body", 0, SECRET_KIND(check_body), \
	    "Body of the HTTP request.") \
	X(F, BOOL, disable_redirects, "DisableRedirects", "disable_redirects", 0, JSON_OMITEMPTY, \
	    "Do not follow HTTP redirects, so that a redirect makes the check critical. Consul has had this option since 1.9.17.") \
	X(F, STR, tcp, "TCP", "tcp", 0, 0, \
	    "Host and port to which a TCP check connects.") \
	X(F, DURATION, interval, "Interval", "interval", 0, 0, \
	    "Time between runs of the check. The minimum is 1s.") \
	X(F, STR, alias_node, "AliasNode", "alias_node", NAME_BYTES_MAX, 0, \
	    "Node whose health this alias check mirrors.") \
	X(F, STR, alias_service, "AliasService", "alias_service", NAME_BYTES_MAX, 0, \
	    "Service whose health this alias check mirrors.") \
	X(F, STR, docker_container_id, "DockerContainerID", "docker_container_id", NAME_BYTES_MAX, 0, \
	    "Docker container in which the command in args is run.") \
	X(F, STR, shell, "Shell", "shell", NAME_BYTES_MAX, 0, \
	    "Shell to use in the Docker container.") \
	X(F, STR, grpc, "GRPC", "grpc", 0, 0, \
	    "Address of the gRPC health endpoint to check, optionally followed by /service to check a single service.") \
	X(F, BOOL, grpc_use_tls, "GRPCUseTLS", "grpc_use_tls", 0, 0, \
	    "Use TLS for the gRPC check.") \
	X(F, BOOL, tls_skip_verify, "TLSSkipVerify", "tls_skip_verify", 0, 0, \
	    "Do not verify the server's certificate.") \
	X(F, DURATION, timeout, "Timeout", "timeout", 0, 0, \
	    "Timeout for one run of the check. The default is 10s, or 30s for a script check.") \
	X(F, DURATION, ttl, "TTL", "ttl", 0, 0, \
	    "The check becomes critical if its status is not updated through the API within this time.") \
	X(F, INT, success_before_passing, "SuccessBeforePassing", "success_before_passing", 0, 0, \
	    "Number of consecutive successes before the check becomes passing.") \
	X(F, INT, failures_before_critical, "FailuresBeforeCritical", "failures_before_critical", 0, 0, \
	    "Number of consecutive failures before the check becomes critical.") \
	CHECK_ADDED_FIELDS(X, F) \
	X(F, INT, failures_before_warning, "FailuresBeforeWarning", "failures_before_warning", 0, JSON_OMITEMPTY | WIRE_NEWER, \
	    "Number of consecutive failures before the check's status becomes warning. It defaults to failures_before_critical and cannot exceed it.") \
	__VA_ARGS__ \
	X(F, DURATION, deregister_critical_service_after, "DeregisterCriticalServiceAfter", "deregister_critical_service_after", 0, 0, \
	    "Deregister the service after the check has been critical for this duration. The minimum is 1m.") \
	X(F, INT, output_max_size, "OutputMaxSize", "output_max_size", 0, 0, \
	    "Maximum number of bytes of the check's output that are stored.")

/* Add new fields at the end of this part of CHECK_FIELDS. It is a list of its
 * own because `services register` sends the other fields in another order. */
#define CHECK_ADDED_FIELDS(X, F) \
	X(F, STR, tls_server_name, "TLSServerName", "tls_server_name", NAME_BYTES_MAX, JSON_OMITEMPTY | WIRE_NEWER, \
	    "Server name to send in the TLS handshake (SNI) and to verify in the certificate. The default is the host being checked.") \
	X(F, BOOL, tcp_use_tls, "TCPUseTLS", "tcp_use_tls", 0, JSON_OMITEMPTY | WIRE_NEWER, \
	    "Make the TCP check also require a successful TLS handshake.") \
	X(F, STR, udp, "UDP", "udp", NAME_BYTES_MAX, JSON_OMITEMPTY | WIRE_NEWER, \
	    "Host and port to which a UDP check sends a datagram.") \
	X(F, STR, h2ping, "H2PING", "h2ping", NAME_BYTES_MAX, JSON_OMITEMPTY | WIRE_NEWER, \
	    "Host and port to send an HTTP/2 ping to.") \
	X(F, ANY, h2ping_use_tls, "H2PingUseTLS", "h2ping_use_tls", 0, JSON_OMITEMPTY | WIRE_NEWER, \
	    "Use TLS for the HTTP/2 ping; true by default.")

/* Files and check/register do not limit the fields that Consul 1.8.7 has. */
#define CHECK_LIMIT(limit, flags) (((flags) & WIRE_NEWER) != 0 ? (limit) : 0)
#define CHECK_TYPE_ROW(F, kind, member, name, key, limit, flags, text) \
	F(kind, _, member, name, limit, (flags) & ~SECRET_KIND_BITS)
#define CHECK_BODY_ROW(F, kind, member, name, key, limit, flags, text) \
	F(kind, _, member, name, CHECK_LIMIT(limit, flags), (flags) & ~SECRET_KIND_BITS)
#define CHECK_FILE_ROW(F, kind, member, name, key, limit, flags, text) \
	F(kind, _, member, key, CHECK_LIMIT(limit, flags), (flags) & SECRET_KIND_BITS)
/* clang-format on */

#endif
