/*
 * What a login has proven about its bearer, under the names that binding rules
 * use.
 *
 * Source  docs/consul/acl.md 3.4; RFC 7519, 4.1
 */
#ifndef CATALOGD_CLAIMS_H
#define CATALOGD_CLAIMS_H

#include "auth_config.h"
#include "jwt.h"

/* clang-format off */
#define SERVICE_ACCOUNT(F) \
	F(STR, _, space, "namespace", 0, 0) \
	F(STR, _, name, "name", 0, 0) \
	F(STR, _, uid, "uid", 0, 0)

#define CLAIMS_KUBERNETES(F) \
	F(STRUCT, service_account, account, "serviceaccount", 0, 0)

#define CLAIMS_JWT(F) \
	F(MAP_STR, _, values, "value", 0, 0) \
	F(MAP_STRS, _, lists, "list", 0, 0)
/* clang-format on */

struct service_account {
	SERVICE_ACCOUNT(TYPE_MEMBER)
};

struct claims {
	CLAIMS_KUBERNETES(TYPE_MEMBER)
	CLAIMS_JWT(TYPE_MEMBER)
};

extern const struct type claims_jwt_type;

/* Check issuer, times and audience of a token whose signature is valid, and
 * pick the claims that the configuration maps. They live in the arena. */
MUST_CHECK bool claims_of_jwt(const struct jwt *, const struct auth_config *,
    struct wall now, struct arena *, struct claims *out, struct buf *why);
/* Pick only the claims that the configuration maps: from `all` or, if that lacks
 * one, from `more`, which may be NULL. */
MUST_CHECK bool claims_map(const struct json *all, const struct json *more,
    const struct auth_config *, struct arena *, struct claims *out,
    struct buf *why);

#endif
