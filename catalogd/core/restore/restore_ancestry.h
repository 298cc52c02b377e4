/*
 * Tells whether the present cluster has known the machines of a backup. If it
 * has, a machine that it lacks was removed. If it was founded after the loss of
 * all servers, it has merely never heard of that machine.
 *
 * A state has traits that no other founding shares, and that the backups of
 * 19.0.0 have too: the time at which its anonymous token was made, and the
 * records of its servers. The first does not count in a secondary datacenter,
 * which copies that token. The ID of Connect's CA would serve less well,
 * because it may be configured or missing.
 *
 * A restore replaces some traits, so it leaves a mark for each trait of both
 * states. The mark says up to which index the machines of that history are
 * known. Marks are rows of TABLE_INDEXES, which all releases load and save.
 *
 * Tests  tests/system/enroll/enroll_restore_test.py
 */
#ifndef CATALOGD_RESTORE_ANCESTRY_H
#define CATALOGD_RESTORE_ANCESTRY_H

#include "catalogd/core/store/state.h"

#define ANCESTRY_PREFIX SLICE("proconsul-ancestor.")
#define ANCESTRY_ALL	((uint64_t)INT64_MAX)

/* Returns the index of the backup's log up to which the present cluster knows
 * who has enrolled: ANCESTRY_ALL for a backup of its own, and 0 for that of a
 * stranger. It also writes the marks into the backup, which must be unchanged.
 */
uint64_t restore_ancestry_join(
    const struct state *present, struct state *backup, bool is_primary);

#endif
