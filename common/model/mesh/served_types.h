/*
 * Structs that say which server configures which proxy without an agent.
 * type.h explains the rows.
 */
#ifndef COMMON_SERVED_TYPES_H
#define COMMON_SERVED_TYPES_H

#include "common/model/edge_types.h"

/* clang-format off */

/* Ask about the proxies of one service, or, if Service is empty, about those
 * that have troubles. httpd lacks the catalog, so Agent.Proxies gets the sorted
 * Keys of the service's proxies instead. */
#define SERVED_QUERY(F)                                                        \
	F(STR, _, service, "Service", NAME_BYTES_MAX, 0)                       \
	F(STRS, _, keys, "Keys", 0, 0)                                         \
	AGENT_CALLER(F)

/* Kind is that of a condition. */
#define SERVED_TROUBLE(F)                                                      \
	F(STR, _, kind, "Kind", 0, 0)                                          \
	F(STR, _, text, "Text", 0, 0)

/* One stream of a proxy. Unless it is Connected, Server has ended it for the
 * trouble that is given. Without a Server, the proxy has no stream at all. */
#define SERVED_PROXY(F)                                                        \
	F(STR, _, node, "Node", 0, 0)                                          \
	F(STR, _, id, "ID", 0, 0)                                              \
	F(STR, _, server, "Server", 0, 0)                                      \
	F(BOOL, _, is_connected, "Connected", 0, 0)                            \
	F(LIST, served_trouble, troubles, "Troubles", 0, JSON_EMPTY_LIST)

/* Silent names the servers that may have further streams, and have not
 * answered. Streams counts all those of the one server that replies. */
#define SERVED_PROXIES(F)                                                      \
	F(LIST, served_proxy, proxies, "Proxies", 0, JSON_EMPTY_LIST)          \
	F(STRS, _, silent, "Silent", 0, JSON_EMPTY_LIST)                       \
	F(U64, _, streams, "Streams", 0, JSON_SKIP)

/* Agent.ProxiesLeft replies with those of the Keys that are not in the catalog,
 * in the same order. */
#define SERVED_KEYS(F)                                                         \
	F(STRS, _, keys, "Keys", 0, 0)

#define SERVED_TYPES(X)                                                        \
	X(served_keys, SERVED_KEYS, "ServedKeys")                              \
	X(served_query, SERVED_QUERY, "ServedQuery")                           \
	X(served_trouble, SERVED_TROUBLE, "ServedTrouble")                     \
	X(served_proxy, SERVED_PROXY, "ServedProxy")                           \
	X(served_proxies, SERVED_PROXIES, "ServedProxies")

/* clang-format on */

SERVED_TYPES(TYPE_DECLARE)

/* Returns the key of a proxy. Like the catalog, it ignores case. */
struct slice served_key(struct arena *, struct slice node, struct slice id);

#endif
