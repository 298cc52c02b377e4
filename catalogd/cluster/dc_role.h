/*
 * Tells what this datacenter owns; divert.h sends calls accordingly. The
 * primary datacenter owns policies, roles and global tokens. A secondary one
 * may have copies (replication.h); if it copies tokens, it also has local
 * tokens and auth methods of its own.
 *
 * The primary datacenter also owns intentions and configuration entries.
 *
 * Source  docs/consul/acl.md 7.3, 8
 * Tests   tests/system/acl/acl_datacenters_test.py
 */
#ifndef CATALOGD_ACL_DC_ROLE_H
#define CATALOGD_ACL_DC_ROLE_H

#include "common/ipc/ipc.h"

struct catalogd;

struct slice dc_role_primary(const struct catalogd *);
bool dc_role_is_primary(const struct catalogd *);
/* Does our state have the policies and roles? */
bool dc_role_has_policies(const struct catalogd *);
/* Does our state decide which tokens exist? */
bool dc_role_has_tokens(const struct catalogd *);
/* Has the leader yet to create the tokens of acl.tokens.initial? */
bool dc_role_awaits_initial(const struct catalogd *);
/* Returns whether this is the primary datacenter, and its ACLs are not
 * bootstrapped yet. Only a server knows that. */
bool dc_role_awaits_bootstrap(const struct catalogd *);

#endif
