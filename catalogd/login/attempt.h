/*
 * A login, or the check of a new auth method, while it waits for a worker or
 * an identity provider. Each type of auth method has a file that proves a
 * bearer token, and then calls `done`.
 */
#ifndef CATALOGD_ATTEMPT_H
#define CATALOGD_ATTEMPT_H

#include "claims.h"
#include "key_set.h"

struct catalogd;

struct attempt {
	struct catalogd *owner; /* lent */
	struct call *call;	/* stays until it is answered */
	size_t *count;		/* lent; of attempts of its kind under way */
	struct oidc_call *oidc; /* in the arena, for an OIDC login */
	const struct acl_login_params *login; /* lent by the call */
	struct arena arena;
	struct acl_auth_method method; /* a copy */
	struct auth_config config;
	struct jwt jwt;
	struct job job;
	void (*done)(struct attempt *);

	struct slice keys; /* of the provider */
	bool has_fetched;  /* these keys, for this attempt */
	bool is_signed;
	bool lacks_keys; /* the provider has failed to send them */
	struct key_wait key_wait;

	bool is_valid; /* if so, `claims` is the result, otherwise `why` */
	struct claims claims;
	struct buf why;
};

/* Returns NULL if it has failed the call. *count is one higher until the attempt
 * is freed. */
struct attempt *attempt_new(struct catalogd *, struct call *,
    const struct acl_auth_method *, size_t *count);
void attempt_free(struct attempt *);
/* Returns whether the auth method was changed or deleted during the attempt. */
bool attempt_is_outdated(const struct attempt *);
/* Answer the call with a token for the proven claims, or fail it. */
void token_give(struct attempt *);

void prove_jwt(struct attempt *);
void prove_kubernetes(struct attempt *);

#endif
