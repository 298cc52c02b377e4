/*
 * Structs behind the gRPC calls WatchServers and DNSService/Query.
 * type.h explains the rows.
 */
#ifndef COMMON_DATAPLANE_TYPES_H
#define COMMON_DATAPLANE_TYPES_H

#include "common/model/edge_types.h"

/* A server with fewer streams sends no clients away for balance. */
#define SPREAD_STREAMS_MIN 100
/* dnsd sets this mark (mark.h) to the Caller for whom it reads. It counts only
 * while a question of that caller is open. */
#define MARK_DNS_CALLER "DNSCaller"

/* clang-format off */

/* The open xDS streams of one server, or 0 if it has no WatchServers calls.
 * TakesMore says that it has a leader and a port for gRPC. */
#define STREAM_COUNT(F)                                                        \
	F(U64, _, streams, "Streams", 0, 0)                                    \
	F(BOOL, _, takes_more, "TakesMore", 0, 0)

/* httpd tells its number of streams whenever it asks for the servers. */
#define READY_QUERY(F)                                                         \
	F(U64, _, streams, "Streams", 0, 0)

/* The addresses have no port. */
#define READY_SERVER(F)                                                        \
	F(STR, _, id, "ID", 0, 0)                                              \
	F(STR, _, address, "Address", 0, 0)                                    \
	F(STR, _, wan_address, "WANAddress", 0, 0)                             \
	F(STR, _, version, "Version", 0, 0)

/* Share is the mean number of streams of a server, or 0 if that is not known.
 * Leaderless says for how long this server has known no leader. Alone says
 * that another server has one meanwhile, and takes proxies. */
#define READY_SERVERS(F)                                                       \
	F(LIST, ready_server, servers, "Servers", RAFT_SERVERS_MAX, 0)         \
	F(U64, _, share, "Share", 0, 0)                                        \
	F(BOOL, _, is_leaving, "Leaving", 0, 0)                                \
	F(DURATION, _, leaderless, "Leaderless", 0, 0)                         \
	F(BOOL, _, is_alone, "Alone", 0, 0)

/* Message is a whole DNS message, and Source the IP address of the caller. With
 * AsCaller, httpd asks for what the Token may read. catalogd replaces the Token
 * by its accessor in Caller, unless the agent's token for DNS is to be used.
 * ReadsAll says that the Caller may read all nodes and services. */
#define RELAYED_QUESTION(F)                                                    \
	F(BYTES, _, message, "Message", UINT16_MAX, 0)                         \
	F(BOOL, _, is_tcp, "TCP", 0, 0)                                        \
	F(STR, _, source, "Source", NAME_BYTES_MAX, 0)                         \
	F(BOOL, _, is_as_caller, "AsCaller", 0, 0)                             \
	F(STR, _, caller, "Caller", NAME_BYTES_MAX, 0)                         \
	F(BOOL, _, reads_all, "ReadsAll", 0, 0)                                \
	AGENT_CALLER(F)

/* Partial says that the agent's token for DNS may find more than the Caller. */
#define RELAYED_ANSWER(F)                                                      \
	F(BYTES, _, message, "Message", UINT16_MAX, 0)                         \
	F(BOOL, _, is_partial, "Partial", 0, 0)

#define DATAPLANE_TYPES(X)                                                     \
	X(stream_count, STREAM_COUNT, "StreamCount")                           \
	X(ready_query, READY_QUERY, "ReadyQuery")                              \
	X(ready_server, READY_SERVER, "ReadyServer")                           \
	X(ready_servers, READY_SERVERS, "ReadyServers")                        \
	X(relayed_question, RELAYED_QUESTION, "RelayedQuestion")               \
	X(relayed_answer, RELAYED_ANSWER, "RelayedAnswer")

/* clang-format on */

DATAPLANE_TYPES(TYPE_DECLARE)

#endif
