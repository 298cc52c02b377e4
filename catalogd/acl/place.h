/*
 * Tells what this datacenter owns; divert.h sends calls accordingly. The
 * primary datacenter owns policies, roles and global tokens. A secondary one
 * may have copies (replication.h); if it copies tokens, it also has local
 * tokens and auth methods of its own.
 *
 * The primary datacenter also owns intentions and configuration entries.
 *
 * Source  docs/consul/acl.md 7.3, 8
 * Tests   tests/cluster/acl_datacenters_test.py
 */
#ifndef CATALOGD_ACL_PLACE_H
#define CATALOGD_ACL_PLACE_H

#include "common/ipc/ipc.h"

struct catalogd;

struct slice place_primary(const struct catalogd *);
bool place_is_primary(const struct catalogd *);
/* Does our state have the policies and roles? */
bool place_has_policies(const struct catalogd *);
/* Does our state decide which tokens exist? */
bool place_has_tokens(const struct catalogd *);
/* Has the leader yet to create the tokens of acl.tokens.initial? */
bool place_awaits_initial(const struct catalogd *);

#endif
