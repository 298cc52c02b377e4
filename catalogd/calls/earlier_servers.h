/*
 * Refuses entries and restores that a server of 19.2.0 or earlier could not
 * load (core/fsm/loadable.h), while the datacenter may have such a server.
 *
 * The leader goes by what each server's catalogd has answered (quota.h), not by
 * its level. A server that has not answered counts as an earlier one.
 *
 * Tests  tests/system/snapshot/loadable_test.py
 */
#ifndef CATALOGD_EARLIER_SERVERS_H
#define CATALOGD_EARLIER_SERVERS_H

#include "catalogd/core/fsm/loadable.h"

struct catalogd;

/* Both return true, after appending why, if they refuse. `open` sums up the
 * entries that are proposed, but not yet applied. */
bool earlier_servers_refuse_entry(struct catalogd *,
    const struct load_risk *entry, const struct load_risk *open,
    struct buf *why);
bool earlier_servers_refuse_restore(
    struct catalogd *, const struct state *, struct buf *why);

#endif
