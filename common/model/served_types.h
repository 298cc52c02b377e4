/*
 * Structs that say which server configures which proxy.
 * type.h explains the rows.
 */
#ifndef COMMON_SERVED_TYPES_H
#define COMMON_SERVED_TYPES_H

#include "local_types.h"

/* clang-format off */

/* Ask about the proxies of one service, or of all if Service is empty. */
#define SERVED_QUERY(F)                                                        \
	F(STR, _, service, "Service", NAME_BYTES_MAX, 0)                       \
	AGENT_CALLER(F)

#define SERVED_PROXY(F)                                                        \
	F(STR, _, server, "Server", 0, 0)                                      \
	F(STR, _, node, "Node", 0, 0)                                          \
	F(STR, _, id, "ID", 0, 0)                                              \
	F(STR, _, service, "Service", 0, 0)                                    \
	F(STRS, _, troubles, "Troubles", 0, JSON_EMPTY_LIST)

/* Silent names the servers that were asked, and have not answered. */
#define SERVED_PROXIES(F)                                                      \
	F(LIST, served_proxy, proxies, "Proxies", 0, JSON_EMPTY_LIST)          \
	F(STRS, _, silent, "Silent", 0, JSON_EMPTY_LIST)

#define SERVED_TYPES(X)                                                        \
	X(served_query, SERVED_QUERY, "ServedQuery")                           \
	X(served_proxy, SERVED_PROXY, "ServedProxy")                           \
	X(served_proxies, SERVED_PROXIES, "ServedProxies")

/* clang-format on */

SERVED_TYPES(TYPE_DECLARE)

#endif
