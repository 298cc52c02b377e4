/*
 * Resolves the secret of a token to an identity: an accessor and its rights.
 *
 * Memory  an identity of our own state is cached until its token, a policy or a
 *         role changes. Tokens with the same policies and identities share
 *         their rights
 * Source  docs/consul/acl.md 6.1, 7.1
 */
#ifndef CATALOGD_ACL_RESOLVE_H
#define CATALOGD_ACL_RESOLVE_H

#include <sys/queue.h>

#include "common/base/idmap.h"
#include "identity.h"

#define RESOLVE_NOT_FOUND SLICE(ACL_NOT_FOUND)

struct catalogd;

struct resolver {
	struct idmap identities; /* by the address of their token */
	struct idmap shared;	 /* compiled rights, by their sources */
	uint64_t seed;
	/* The policies and roles that were linked but missing since the last
	 * resolve_forget(); a bit for each hash of an id. */
	uint8_t missed[512];
	LIST_HEAD(, resolving) early;	/* wait for the state to be rebuilt */
	LIST_HEAD(, resolving) initial; /* wait for acl.tokens.initial */
};

/* A request for an identity; in memory of the code that asks. */
struct resolving {
	struct catalogd *owner; /* lent */
	struct slice secret;	/* lent; resolve() replaces "" by "anonymous" */
	/* Gets the identity, or NULL and an error. Both are lent. */
	void (*done)(struct resolving *, struct identity *, struct slice error);
	/* In the resolver or the token cache, while the request waits. */
	LIST_ENTRY(resolving) entry;
};

void resolve_init(struct catalogd *);
/* `done` is called exactly once, usually before this returns. */
void resolve(struct resolving *);
/* End of turn: go on with the requests that waited for the state. */
void resolve_turn(struct catalogd *);
/* Give up a request whose `done` has not been called. */
void resolve_cancel(struct resolving *);
/* Returns the policies and roles of our state. */
struct links resolve_links(struct catalogd *);
/* Returns the identity of a token in our state, or NULL with the reason. It is
 * lent until the next call. */
struct identity *resolve_token(
    struct catalogd *, const struct acl_token *, struct buf *why);
/* The same by its secret. Neither looks at the expiry. */
struct identity *resolve_here(
    struct catalogd *, struct slice secret, struct buf *why);
/* Returns a number that resolve_forget() changes. */
uint64_t resolve_generation(const struct catalogd *);
/* Returns a number that changes whenever the rights of this secret may have
 * changed. About one in a thousand other tokens changes it too. */
uint64_t resolve_generation_of(const struct catalogd *, struct slice secret);
/* The rights of all tokens may have changed. Drops the cached identities and
 * answers, and has the blocking reads judged again. */
void resolve_forget(struct catalogd *);
/* A policy or role with this id is new. Returns false if that changes the
 * rights of no caller that has been judged here. */
bool resolve_may_need(const struct catalogd *, struct slice id);
/* Like resolve_forget(), for one token, which has just entered or left
 * our state. This also ends a cached refusal of its secret. */
void resolve_forget_token(struct catalogd *, const struct acl_token *);

#endif
