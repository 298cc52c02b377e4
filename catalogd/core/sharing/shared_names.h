/*
 * Finds shared instances and checks by their names (replicas.h) in requests to
 * the catalog. With the common node, a name reaches them on any node.
 *
 * Source  docs/use/shared-services.md
 * Tests   tests/system/sharing/shared_names_test.py
 */
#ifndef CATALOGD_CORE_SHARED_NAMES_H
#define CATALOGD_CORE_SHARED_NAMES_H

#include "shared_rows.h"

/* Like service_find() or check_find(), as the table says. If no row has the ID,
 * returns the shared one that it names, or NULL. */
struct row *shared_names_find(const struct state *, struct arena *, enum table,
    struct slice node, struct slice id);
/* Returns the row that only its name finds, because its node or its ID in the
 * catalog is another. Returns NULL in all other cases. */
struct row *shared_names_resolve(const struct state *, struct arena *,
    enum table, struct slice node, struct slice id);
/* Returns the name of an instance, or an empty text unless it is shared, lies
 * on the common node, and replicas are told apart. */
struct slice shared_names_of(
    const struct state *, struct arena *, const struct service_row *);
/* Returns whether a text is the name of an instance, in any spelling of the
 * address. */
bool shared_names_match(const struct state *, struct arena *,
    const struct service_row *, struct slice name);

#endif
