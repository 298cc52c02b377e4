/*
 * The tables of access control: tokens, policies, roles, binding rules and auth
 * methods.
 *
 * Ownership  objects are lent until the state changes
 * Links      are stored as they were written: their names may be outdated, and
 *            their targets gone. acl_show() mends that for replies
 * Time       expired tokens are found until the leader has deleted them, so
 *            callers ask acl_token_is_expired()
 * Source     docs/consul/acl.md 2, 3 and 7.4
 */
#ifndef CATALOGD_ACL_H
#define CATALOGD_ACL_H

#include "state.h"

/* The index of the last bootstrap; 0 while the first one is still allowed. */
#define INDEX_ACL_BOOTSTRAP SLICE("acl-token-bootstrap")

/* --- Reading (acl.c). Lookups return the struct of the kind, or NULL. --- */

/* Look up by acl_id_of(), ignoring case. */
const void *acl_find(const struct state *, enum acl_kind, struct slice id);
/* Look up a policy or role by name, ignoring case. */
const void *acl_find_named(
    const struct state *, enum acl_kind, struct slice name);
/* The time that this takes tells nothing about the stored secrets. */
const struct acl_token *acl_find_secret(
    const struct state *, struct slice secret);

/* Visit the rows of a kind in the order of Consul's lists; see ACL_OF(). */
#define ACL_EACH(state, kind, row) \
	STATE_EACH(state, acl_order(kind), SLICE(""), row)
enum order acl_order(enum acl_kind);
/* Returns the index of the last change to objects of a kind. */
uint64_t acl_index(const struct state *, enum acl_kind);

/* Copy an object's struct to *shown. The copy has only links whose targets
 * exist, under their present names. */
void acl_show(const struct state *, enum acl_kind, const void *object,
    struct arena *, void *shown);

#endif
