/*
 * Structs that all daemons of one agent use: the parts that many requests have
 * in common, and the notices that each daemon gets. type.h explains the rows.
 */
#ifndef COMMON_EDGE_TYPES_H
#define COMMON_EDGE_TYPES_H

#include "rpc_types.h"

/* clang-format off */

/* Part or all of a request about this agent. catalogd judges the token, and
 * removes it (catalogd/route_access.h). */
#define AGENT_CALLER(F) \
	F(STR, _, token, "Token", TOKEN_BYTES_MAX, 0)

/* Wait until the generation differs from this one; 0: answer at once. */
#define AGENT_AFTER(F) \
	F(U64, _, generation, "Generation", 0, 0) \
	AGENT_CALLER(F)

/* --- On every edge. --- */

/* Edge.Issued: what auto_encrypt adds to the agent's files of TLS, in PEM. A
 * server has only the roots. Enrollment adds the CAs in Trusted to the files,
 * and takes those in Retired out. */
#define EDGE_ISSUED(F) \
	F(STR, _, certificate, "Certificate", 0, 0) \
	F(STR, _, key, "Key", 0, 0) \
	F(STR, _, authorities, "Authorities", 0, 0) /* the servers' ca_file */ \
	F(STR, _, connect_roots, "ConnectRoots", 0, 0) \
	F(STR, _, trusted, "Trusted", 0, 0) \
	F(STR, _, retired, "Retired", 0, 0) \
	F(BOOL, _, verify_server_hostname, "VerifyServerHostname", 0, 0)

#define EDGE_MONITOR(F) \
	F(U64, _, level, "Level", 0, 0) /* enum log_level; NONE: stop */

#define EDGE_LOG_LINE(F) \
	F(U64, _, level, "Level", 0, 0) \
	F(STR, _, line, "Line", 0, 0) /* as text */ \
	F(STR, _, json, "JSON", 0, 0) /* the same as JSON */

#define EDGE_TYPES(X) \
	X(agent_after, AGENT_AFTER, "AgentAfter") \
	X(agent_caller, AGENT_CALLER, "AgentToken") \
	X(edge_issued, EDGE_ISSUED, "EdgeIssued") \
	X(edge_monitor, EDGE_MONITOR, "EdgeMonitor") \
	X(edge_log_line, EDGE_LOG_LINE, "EdgeLogLine")
/* clang-format on */

EDGE_TYPES(TYPE_DECLARE)

#endif
