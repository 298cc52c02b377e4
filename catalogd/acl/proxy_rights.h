/*
 * Tells httpd what the token of a proxy may read wholly, so that proxies with
 * different tokens can share lookups (httpd/xds/audience.h).
 *
 * Tests  tests/system/mesh/xds_rights_test.py
 */
#ifndef CATALOGD_ACL_PROXY_RIGHTS_H
#define CATALOGD_ACL_PROXY_RIGHTS_H

#include "common/ipc/ipc.h"

/* Returns the bits of enum proxy_right for a caller that acts as this service.
 * Without ACLs all are set. Safe in a worker. */
uint64_t proxy_rights(const struct call *, struct slice identity);
/* Returns whether the call relies on rights (common/ipc/proxy_mark.h). */
bool proxy_rights_are_claimed(const struct call *);
/* Returns true, after failing the call, if the caller has lost one of those. */
bool proxy_rights_refuse(struct call *);

#endif
