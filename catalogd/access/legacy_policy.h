/*
 * Rights as the reply of ACL.GetPolicy has them: merged rules in which every
 * name is a prefix.
 *
 * Rights  our replies never grant more than the rights do. Consul widens exact
 *	   rules to prefixes
 * Source  docs/consul/acl.md 8; docs/consul/types.md (Policy)
 * Tests   tests/fuzz/legacy_policy_fuzz.c,
 *         tests/system/acl/acl_cluster_test.py
 */
#ifndef CATALOGD_LEGACY_POLICY_H
#define CATALOGD_LEGACY_POLICY_H

#include "common/acl/rights.h"
#include "common/model/acl_types.h"

/* Returns a reply with its ETag, Parent and Policy set. */
struct acl_get_policy_response legacy_policy_reply(
    const struct rights *, struct arena *);
/* Returns a reference to the rights in a reply; a malformed one denies all. */
struct rights *legacy_policy_rights(const struct acl_get_policy_response *);

#endif
