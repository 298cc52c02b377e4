/*
 * Decides which service owns an address that the servers have not allocated.
 *
 * An instance in the mesh claims its tagged address "virtual", which is the
 * ClusterIP in Kubernetes, and a service claims its manual addresses.
 * Kubernetes reuses addresses while old rows may still be there, so the newest
 * claim wins. At the same index a manual address wins, then the younger
 * instance, then the first name. Nobody can claim an address in the range of
 * allocated ones.
 *
 * Ownership  texts are lent until the state changes
 * Memory     about 120 bytes for each claim, in derived orders (derived.h)
 * Tests      tests/catalogd/inferred_test.c
 */
#ifndef CATALOGD_IP_OWNERS_H
#define CATALOGD_IP_OWNERS_H

#include "derived.h"

/* Update the claims after `new` has replaced `old` among the instances or the
 * virtual addresses. Sets state.reassigned if an address changes its owner. */
void ip_owners_change(
    struct state *, const struct row *old, const struct row *new);

/* Returns the owner of an address in lower case, or an empty text. */
struct slice ip_owners_find(
    const struct state *, struct arena *, struct slice address);
/* Call a function with each address that a service owns, in canonical form. */
void ip_owners_each(const struct state *, struct arena *, struct slice service,
    derived_text_fn *, void *arg);

#endif
