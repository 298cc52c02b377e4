/*
 * Ranks the claims to addresses that the servers have not allocated.
 *
 * An instance in the mesh claims its tagged address "virtual", which is the
 * ClusterIP in Kubernetes, and a service claims its manual addresses.
 * Kubernetes reuses addresses while old rows may still be there, so the newest
 * claim comes first. At the same index a manual address does, then the younger
 * instance, then the first name. For each caller, an address belongs to the
 * first claimant that is among its upstreams.
 *
 * Nobody can claim an address in the first block of virtual addresses. Readers
 * must skip the claims over which the block has grown since.
 *
 * Ownership  texts are lent until the state changes
 * Memory     about 120 bytes for each claim, in derived orders (derived.h)
 * Tests      tests/catalogd/inferred_test.c
 */
#ifndef CATALOGD_IP_OWNERS_H
#define CATALOGD_IP_OWNERS_H

#include "derived.h"

/* Update the claims after `new` has replaced `old` among the instances or the
 * virtual addresses. Sets state.reassigned if the order of an address's
 * claimants may have changed. */
void ip_owners_change(
    struct state *, const struct row *old, const struct row *new);

/* This gets the service of each claim, in lower case, until it returns true. */
typedef bool ip_owners_fn(void *arg, struct slice service);

/* Returns the first claimant of a canonical address that the function accepts,
 * or an empty text. NULL accepts any. */
struct slice ip_owners_find(const struct state *, struct arena *,
    struct slice address, ip_owners_fn *, void *arg);
/* Call a function with each address that a service claims, in canonical form. */
void ip_owners_each_claim(const struct state *, struct arena *,
    struct slice service, derived_text_fn *, void *arg);

#endif
