/* Collects all that gives a token its rights, for ?expanded. */
#ifndef CATALOGD_ACL_EXPAND_H
#define CATALOGD_ACL_EXPAND_H

#include "catalogd/core/acl/acl.h"

/* Returns the token's roles, and its policies and theirs, each once. Identities
 * and templated policies appear as policies. */
struct acl_expansion *expand_token(
    const struct state *, const struct acl_token *, struct arena *);

#endif
