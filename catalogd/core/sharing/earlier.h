/*
 * Marks the earlier replicas, whose machines may be gone. No agent would report
 * that, so an earlier replica that has no check gets a TCP check of its port.
 *
 * The state machine decides this, because replicas that start together are not
 * in the state yet when the leader proposes their entries.
 *
 * Time    a few lookups, since only the latest replica has to be found
 * Source  docs/use/shared-services.md
 * Tests   tests/catalogd/machine_nodes_test.c
 */
#ifndef CATALOGD_CORE_EARLIER_H
#define CATALOGD_CORE_EARLIER_H

#include "place.h"

/* Note that an instance has just been stored at a new place or address. The
 * others with its service and ID are earlier from now on. */
enum err earlier_note_arrival(struct state *, const struct placement *);
/* Returns whether an instance that registers again stays an earlier replica. It
 * does not once it is alone with its ID. */
bool earlier_remains(struct state *, const struct row *instance);
/* Add, update or remove the TCP check of an instance after it has changed. */
enum err earlier_settle(struct state *, struct slice node, struct slice id);

#endif
