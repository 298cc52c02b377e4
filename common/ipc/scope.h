/*
 * The scope of a read: the part of the state for which catalogd gives passes
 * (httpd/ask/pass.h). For a key that is its folder, and for the health of a
 * service the service. Reads of its proxies and gateways have none: they show
 * services of other names.
 */
#ifndef COMMON_SCOPE_H
#define COMMON_SCOPE_H

#include "rpc_methods.h"

/* Returns false if the method has no scope. The request lends the name. */
bool scope_of(enum method, const void *request, struct slice *name);

#endif
