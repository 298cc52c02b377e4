/*
 * Auth methods: the leader gives a token to whoever proves an identity.
 *
 *	auth_config.c       reads the Config of the auth method
 *	prove_jwt.c         checks signature.c and claims.c; keys from key_set.c
 *	prove_kubernetes.c  asks Kubernetes, through web.c
 *	binding.c           turns the claims into roles and identities
 *
 * Limits  LOGINS_MAX, LOGIN_BEARER_BYTES_MAX
 * Source  docs/consul/acl.md 3.4
 * Tests   tests/compat/acl_login.py
 */
#ifndef CATALOGD_LOGIN_H
#define CATALOGD_LOGIN_H

#include "key_set.h"
#include "signature.h"

struct catalogd;

struct logins {
	size_t count; /* under way */
	struct key_sets key_sets;
	struct key_cache key_cache; /* only WORKER_SHORT uses it */
	struct buf unavailable;	    /* why libcrypto could not be loaded */
};

/* On a server with ACLs, load libcrypto. Must come before privsep_drop(). */
void logins_open(struct catalogd *);
/* Check the Config of an auth method, also with its provider. Then propose the
 * method, or fail the call. */
void login_method_set(
    struct catalogd *, struct call *, const struct acl_auth_method *);

call_fn on_acl_login, on_acl_logout;

#endif
