/*
 * Keeps credentials out of the change log: the token of a prepared query, the
 * values of a check's headers, and the definition of a service's sidecar, which
 * may have both. Any header may be a secret, so all are hidden. The private
 * key of an inline-certificate is kept out too.
 */
#ifndef CATALOGD_CHANGELOG_SECRETS_H
#define CATALOGD_CHANGELOG_SECRETS_H

#include "catalogd/core/store/state.h"

/* If *row has secrets, replace it by a copy without them, drop the reference to
 * the original, and return true. *row may be NULL. */
bool changelog_redact(struct state *, struct row **);
/* Returns the new row of a change. If the state still holds that version, the
 * result is the stored row, which has its secrets. An entry never gets its
 * private key back. */
const struct row *changelog_new_row(
    const struct state *, const struct change_row *);

#endif
