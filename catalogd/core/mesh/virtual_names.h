/*
 * Decides which services need a virtual address (virtual_ips.h).
 *
 * A service needs one while something refers to it: a proxy, a native instance,
 * the entry of a terminating gateway, an intention with it as the destination,
 * or its own resolver, router, splitter or service-defaults. The wildcard of a
 * terminating gateway refers to each service that has a plain instance.
 *
 * Ownership  names are lent by the rows or by the arena
 * Tests      tests/catalogd/virtual_ips_test.c
 */
#ifndef CATALOGD_VIRTUAL_NAMES_H
#define CATALOGD_VIRTUAL_NAMES_H

#include "catalogd/core/store/state.h"

/* Returns the name of a service as it is spelled by what refers to it, where
 * instances come before entries. It is empty if nothing refers to it. */
struct slice virtual_names_find(
    const struct state *, struct arena *, struct slice service);
/* Returns the services to which a row of any table may refer. */
struct slice_list virtual_names_of(
    const struct state *, struct arena *, const struct row *);
/* Returns whether a row is an instance or entry with the mode "transparent". */
bool virtual_names_is_transparent(const struct row *);

#endif
