/*
 * Structs of `proconsul top` and /v1/operator/top: the load that callers have
 * put on the servers in the last minute, and what holds the bytes of the state.
 * type.h explains the rows.
 */
#ifndef COMMON_LOAD_TYPES_H
#define COMMON_LOAD_TYPES_H

#include "common/codec/type.h"

/* clang-format off */

/* The load of one token, agent, caller or subject. Name is an accessor, an IP
 * address, or the name of Kind (key or service) that Method was asked for.
 * Description is the token's, or the agent's node name. A Hidden row sums the
 * names that the reader may not see. Refused is a part of Calls. Operation is
 * that of Shared.Apply, and ClaimedAddress is from a caller's X-Forwarded-For. */
#define LOAD_ROW(F) \
	F(STR, _, name, "Name", 0, 0) \
	F(STR, _, token_name, "TokenName", 0, WIRE_OMITEMPTY | JSON_OMITEMPTY) \
	F(STR, _, description, "Description", 0, JSON_OMITEMPTY) \
	F(STR, _, method, "Method", 0, JSON_OMITEMPTY) \
	F(STR, _, kind, "Kind", 0, JSON_OMITEMPTY) \
	F(BOOL, _, is_hidden, "Hidden", 0, JSON_OMITEMPTY) \
	F(U64, _, calls, "Calls", 0, 0) \
	F(U64, _, refused, "Refused", 0, 0) \
	F(U64, _, micros, "TimeMicros", 0, 0) \
	F(U64, _, bytes, "Bytes", 0, 0) \
	F(STR, _, operation, "Operation", 0, WIRE_OMITEMPTY | JSON_OMITEMPTY) \
	F(STR, _, claimed, "ClaimedAddress", 0, WIRE_OMITEMPTY | JSON_OMITEMPTY)

/* A server that was asked. If it has an Error, its load is not in the sums. */
#define LOAD_SERVER(F) \
	F(STR, _, name, "Name", 0, 0) \
	F(STR, _, error, "Error", 0, 0) \
	F(U64, _, streams, "ProxyStreams", 0, WIRE_OMITEMPTY | JSON_OMITEMPTY)

/* The rows and bytes of a table, or of the Name of a Kind: a key prefix, or a
 * service with its checks. If the reader may not see the name, it is Hidden. */
#define STORED_ROW(F) \
	F(STR, _, name, "Name", 0, 0) \
	F(STR, _, kind, "Kind", 0, JSON_OMITEMPTY) \
	F(BOOL, _, is_hidden, "Hidden", 0, JSON_OMITEMPTY) \
	F(U64, _, count, "Rows", 0, 0) \
	F(U64, _, bytes, "Bytes", 0, 0)

/* The state of one server, as the quota counts it, with the largest first. It
 * is empty if the server's release does not tell. */
#define STORED_REPORT(F) \
	F(U64, _, bytes, "Bytes", 0, 0) \
	F(LIST, stored_row, tables, "Tables", 0, JSON_EMPTY_LIST) \
	F(LIST, stored_row, holders, "Holders", 0, JSON_EMPTY_LIST)

/* Status.Load has the load of one server, unsorted and without Servers.
 * Agent.Load has the sums, with the most time first. Callers has only the
 * writes and heartbeats of HTTP clients. */
#define LOAD_REPORT(F) \
	F(LIST, load_server, servers, "Servers", 0, JSON_EMPTY_LIST) \
	F(STRUCT, load_row, total, "Total", 0, 0) \
	F(LIST, load_row, tokens, "Tokens", 0, JSON_EMPTY_LIST) \
	F(LIST, load_row, agents, "Agents", 0, JSON_EMPTY_LIST) \
	F(LIST, load_row, subjects, "Subjects", 0, JSON_EMPTY_LIST) \
	F(STRUCT, stored_report, stored, "Stored", 0, 0) \
	F(LIST, load_row, callers, "Callers", 0, JSON_EMPTY_LIST)

#define LOAD_TYPES(X) \
	X(load_row, LOAD_ROW, "LoadRow") \
	X(load_server, LOAD_SERVER, "LoadServer") \
	X(stored_row, STORED_ROW, "StoredRow") \
	X(stored_report, STORED_REPORT, "StoredReport") \
	X(load_report, LOAD_REPORT, "LoadReport")

/* clang-format on */

LOAD_TYPES(TYPE_DECLARE)

#endif
