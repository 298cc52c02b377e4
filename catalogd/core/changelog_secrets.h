/*
 * Keeps credentials out of the change log: the token of a prepared query, the
 * values of a check's headers, and the definition of a service's sidecar, which
 * may have both. Any header may be a secret, so all are hidden.
 */
#ifndef CATALOGD_CHANGELOG_SECRETS_H
#define CATALOGD_CHANGELOG_SECRETS_H

#include "state.h"

/* If a row has secrets, exchange this reference for one to a copy without them,
 * and return true. The reference may be NULL. */
bool changelog_redact(struct state *, struct row **);
/* Returns the new row of a change, with its secrets if it is still in use. */
const struct row *changelog_new_row(
    const struct state *, const struct change_row *);

#endif
