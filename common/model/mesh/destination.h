/*
 * The Destination of a service-defaults entry names hosts outside the catalog,
 * which transparent proxies reach through a terminating gateway.
 *
 * Tests  tests/system/mesh/destinations_test.py
 */
#ifndef COMMON_DESTINATION_H
#define COMMON_DESTINATION_H

#include "entry_types.h"

/* Returns whether the entry, which may be NULL, names any such host. */
static inline bool
entry_has_destination(const struct config_entry *e)
{
	return (e != NULL && e->destination != NULL &&
		e->destination->addresses.count > 0);
}

/* Returns what is wrong with the entry's Destination, in Consul's words. */
struct slice_list destination_mistakes(
    const struct config_entry *, struct arena *);

#endif
