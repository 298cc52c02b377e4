/*
 * The indexes at which entries that API gateways depend on were last deleted.
 *
 * The status of a gateway or a route is derived when it is read, and its index
 * is the highest of the entries that were consulted. A missing entry has none,
 * so the index of its deletion stands in. These indexes are rows of the table
 * of indexes, which lets them survive restarts and agree on all servers.
 *
 * Memory  names share DELETIONS_MAX rows by their hashes, so no row is ever
 *         removed. A collision only raises an index without need. A cluster
 *         without API gateways and routes has no such rows
 */
#ifndef CATALOGD_ENTRY_DELETIONS_H
#define CATALOGD_ENTRY_DELETIONS_H

#include "catalogd/core/store/state.h"

#define DELETIONS_MAX 4096

/* Note what is lost when `new`, or NULL, has replaced an entry. */
void entry_deletions_note(struct state *, const struct config_entry *old,
    const struct config_entry *new);
/* Returns an index that is not before the last deletion of this entry, or 0.
 * The kinds that make up discovery chains share one index for each name.
 *
 * With the kind of a route, the name is that of a gateway, and the result says
 * when a route last gave up a reference to that gateway. */
uint64_t entry_deletions_index(
    const struct state *, struct arena *, enum entry_kind, struct slice name);

#endif
