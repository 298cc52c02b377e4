/*
 * Finds the services that may call another, without reading all sidecars.
 *
 * The derived order ORDER_CALLERS counts the instances in the mesh by a subject
 * and by the service for which they call. The subjects of a sidecar are the
 * names of its upstreams, and possibly one of the two below.
 *
 * Memory  a row for each pair of services, however many instances they have
 * Tests   tests/system/mesh/topology_test.py
 */
#ifndef CATALOGD_CALLERS_H
#define CATALOGD_CALLERS_H

#include "derived.h"

/* Transparent sidecars and native instances call whatever intentions allow. */
#define CALLERS_OF_ANY SLICE("*")
/* Sidecars without a mode do so if their central defaults are transparent. */
#define CALLERS_WITHOUT_MODE SLICE("")

/* Update the order after `new` has replaced `old`. One of them may be NULL.
 * Sets state.callers_changed if a row comes or goes. */
void callers_change(
    struct state *, const struct row *old, const struct row *new);
/* Call a function with each subject of an instance, which may be NULL. */
void callers_subjects(const struct row *, derived_text_fn *, void *arg);
/* Call a function with the name, in lower case, of each service that has this
 * subject. A name may come twice, and a long one may lack the subject. */
void callers_each(const struct state *, struct arena *, struct slice subject,
    derived_text_fn *, void *arg);

#endif
