/*
 * Turns the intentions of one service into the rules of Envoy's RBAC filters.
 *
 * The rules are one expression that says who may pass. Its verdicts on sources
 * are those of verdict.h. A rule that denies also matches other spellings of a
 * request, because the service may read them alike.
 *
 * Size   each source is written at most twice, and each of its n permissions at
 *        most 1 + log2(n) times
 * Tests  tests/httpd/rbac_test.c, tests/envoy/rbac_test.py
 */
#ifndef HTTPD_XDS_RESOURCES_RBAC_H
#define HTTPD_XDS_RESOURCES_RBAC_H

#include "common/model/mesh/intention_types.h"
#include "httpd/xds/core/encoding/tree.h"

struct rbac {
	const struct intention *intentions; /* the highest precedence first */
	size_t count;
	struct slice trust_domain;
	bool allows_by_default;
	uint32_t salt; /* unless 0, it is a part of the policy's name */
	bool is_http;  /* without it, an intention with Permissions denies */
	/* Deny each source whose Permissions have a regular expression. This
	 * makes the fallback for rules that Envoy has rejected. */
	bool denies_patterns;
	/* Result: a source that is denied because Envoy could not read one of
	 * its Permissions, or NULL. */
	const struct intention *unreadable;
};

/* Fill in an envoy.config.rbac.v3.RBAC. */
void rbac_put(struct rbac *, struct tree *rules);
/* Fill in one that lets a request pass only if the shadow rules of an earlier
 * HTTP filter have allowed it. */
void rbac_put_enforcement(struct tree *rules);

/* --- permissions.c --- */

/* Fill in a Principal that matches the requests which the Permissions allow.
 * Returns false if one is unreadable; the Principal then matches none. */
bool permissions_put(
    struct tree *, const struct intention *, const struct rbac *);

/* Each returns a new operand of a Principal. */
#define RBAC_ALL(t) tree_at(t, "and_ids.ids[]")
#define RBAC_ANY(t) tree_at(t, "or_ids.ids[]")
#define RBAC_NOT(t) tree_at(t, "not_id")

#endif
