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
	struct catalogd *owner;		      /* lent */
	struct call *call;		      /* stays until it is answered */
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
	struct key_wait key_wait;

	bool is_valid; /* if so, `claims` is the result, otherwise `why` */
	struct claims claims;
	struct buf why;
};

void prove_jwt(struct attempt *);
void prove_kubernetes(struct attempt *);

#endif
