/*
 * Finds the scope of a read. All tokens that may read the whole scope get the
 * same reply, so a server lets them share a view (catalogd/follow/feed.c) and a
 * cached answer (httpd/ask/pass.h).
 *
 * The scope of a key is its folder, and that of a list of keys is their prefix.
 * That of a service's instances or checks is the service. Other lists, and the
 * proxies and gateways of a service, show services with any name. Their scope
 * is the whole catalog, which has the empty name.
 */
#ifndef COMMON_SCOPE_H
#define COMMON_SCOPE_H

#include "rpc_methods.h"

/* Sets *name to the scope, which points into the request. Returns false if the
 * request has no scope. */
bool scope_of(enum method, const void *request, struct slice *name);

#endif
