/*
 * Decides whether all servers can load a log entry, and the state that it
 * leaves. We load whatever decodes. Releases up to 19.2.0 also apply the limits
 * of fields to entries and snapshots, and stop at one that exceeds them.
 *
 * Such a release derives only one field that may pass its limit: the virtual
 * address, which is added to the tagged addresses of an instance in the mesh.
 * That takes two entries, in either order. One stores an instance that has no
 * room for the address, and the other turns virtual addresses on.
 *
 * Source  docs/internals/formats.md
 * Tests   tests/catalogd/loadable_test.c
 */
#ifndef CATALOGD_LOADABLE_H
#define CATALOGD_LOADABLE_H

#include "catalogd/core/store/state.h"

/* What an entry means for those releases. */
struct load_risk {
	const struct field *excess; /* exceeds its limit; or NULL */
	bool has_full_instance;	    /* it has no room for a virtual address */
	bool starts_addresses;	    /* the entry may turn them on */
};

/* Judge an entry by its content alone, since others may be applied before it.
 * Returns false if the entry does not decode. */
MUST_CHECK bool loadable_judge(
    const struct state *, struct slice entry, struct load_risk *);
/* Returns the field that an earlier release could not load after this entry, or
 * NULL. `open` sums up the entries that are proposed, but not yet applied. */
const struct field *loadable_excess_after(const struct state *,
    const struct load_risk *entry, const struct load_risk *open);
/* Returns a field of the state that exceeds its limit, or NULL. It reads all
 * rows. */
const struct field *loadable_excess_of(const struct state *);

#endif
