/*
 * Stores the registration of a shared instance or check where placement.h has
 * put it.
 *
 * Time   linear in the checks of the instances that it changes
 * Tests  tests/catalogd/machine_nodes_test.c, tests/catalogd/sharing_test.c
 */
#ifndef CATALOGD_CORE_SHARED_STORE_H
#define CATALOGD_CORE_SHARED_STORE_H

#include "placement.h"

/* Store the instance of an entry with its checks. */
enum err shared_store_instance(
    struct state *, const struct placement *, const struct shared_entry *);
/* Store the checks of an entry for an instance that exists. */
enum err shared_store_checks(
    struct state *, const struct placement *, const struct shared_entry *);
/* Store what the cluster lacks of an instance that a server hands over. */
enum err shared_store_copy(
    struct state *, const struct placement *, const struct shared_entry *);

#endif
