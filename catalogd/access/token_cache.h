/*
 * The tokens that this agent has fetched from others (token_fetch.h), and what
 * counts while none can be asked (down_policy).
 *
 * Time    a token is kept for its TTL, a failure for a second. Consul keeps
 *	   both for the TTL, so a token that is used a moment too early stays
 *	   unusable. Requests with the same token share one fetch.
 *	   resolve_forget() ends all TTLs, and resolve_forget_token() one
 * Limits  tokens and failures are limited separately, so that guessed secrets
 *	   cannot push out valid ones
 * Source  docs/consul/acl.md 7.1, 7.2
 * Tests   tests/system/acl/acl_cluster_test.py
 */
#ifndef CATALOGD_ACL_TOKEN_CACHE_H
#define CATALOGD_ACL_TOKEN_CACHE_H

#include "common/base/bytes.h"

struct acl_token;
struct catalogd;
struct resolving;
struct token_cache;

void token_cache_open(struct catalogd *);
/* Returns whether any token is being fetched. */
bool token_cache_is_fetching(const struct token_cache *);
/* As resolve(), for tokens that our state does not have. */
void token_cache_resolve(struct resolving *);
/* Returns the fetched token with this accessor, without its secret; or NULL. */
const struct acl_token *token_cache_find(
    const struct token_cache *, struct slice accessor);

#endif
