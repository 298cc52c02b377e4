/*
 * Copies of the state, for readers that need several requests to be told all of
 * it. Readers that began at the same index share one. A reader whose copy is
 * gone gets a reset.
 *
 * Memory  a copy costs only what has changed since it was made, and is dropped
 *         once nobody has read it for a while
 */
#ifndef CATALOGD_CHANGES_MOMENTS_H
#define CATALOGD_CHANGES_MOMENTS_H

#include "catalogd/core/store/state.h"

struct catalogd;

/* Returns the index at which a new reader gets the state: the present one, or,
 * if there are too many copies, that of one that is not before `oldest`. */
uint64_t moment_choose(const struct catalogd *, uint64_t oldest);
/* Returns the state at an index, or NULL. It is lent for this turn. */
const struct state *moment_find(const struct catalogd *, uint64_t index);
/* Keep a state that moment_find() has found, for the reader's next request. */
void moment_keep(struct catalogd *, uint64_t index);

#endif
