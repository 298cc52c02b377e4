/*
 * Finds the scope of a read, which is the part of the state for which catalogd
 * can let tokens share a cached answer (httpd/ask/pass.h). The scope of a key
 * is its folder, and that of a service's health is the service. Reads of a
 * service's proxies and gateways have no scope, because they show services with
 * other names.
 */
#ifndef COMMON_SCOPE_H
#define COMMON_SCOPE_H

#include "rpc_methods.h"

/* Sets *name to the scope, which points into the request. Returns false if the
 * request has no scope. */
bool scope_of(enum method, const void *request, struct slice *name);

#endif
