/*
 * Finds the health checks that keep failing and recovering, in the change log.
 * The servers therefore see them whoever runs them, and store nothing for this.
 *
 * A fall is a change of a check to a worse status. Falls do not count while the
 * instance or its node is in maintenance or out of traffic, and the count
 * starts again afterwards, so that a deployment is no flapping. The check of
 * gossip has a warning of its own (failures.h).
 *
 * Time     reads the catalog's changes of the last FLAP_WINDOW_S
 * Threads  safe in a worker, with a copy of the state
 * Tests    tests/system/status/happened_test.py
 */
#ifndef CATALOGD_STATUS_FLAPS_H
#define CATALOGD_STATUS_FLAPS_H

#include "common/base/clock.h"
#include "common/model/status_types.h"

constexpr size_t FLAPS_NAMED_MAX = 5;

struct rights;
struct state;

/* Returns the number of changes that a search would read. */
size_t flaps_cost(const struct state *, struct wall now);
/* Set the warnings that a reader may see, in the arena, and return their
 * number. Rights that are nullptr see all. */
size_t flaps_find(const struct state *, const struct rights *, struct wall now,
    struct arena *, struct status_fault out[FLAPS_NAMED_MAX]);

#endif
