/*
 * Decides which datacenter answers a call about ACLs, intentions or
 * configuration entries, by what each owns (dc_role.h).
 *
 * Source  docs/consul/acl.md 7.3, 8
 * Tests   tests/system/acl/acl_datacenters_test.py
 */
#ifndef CATALOGD_ACL_DIVERT_H
#define CATALOGD_ACL_DIVERT_H

#include "common/ipc/ipc.h"

struct catalogd;

/* Called before this server handles a call of any method. Returns true if it
 * has refused the call instead, or has sent it to the primary datacenter. */
bool divert_call(struct catalogd *, struct call *, const void *request);
/* Returns whether the auth methods of this datacenter can give tokens. */
bool divert_allows_logins(const struct catalogd *);

#endif
