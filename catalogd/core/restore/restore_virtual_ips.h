/*
 * Keeps a restore from changing or reusing virtual addresses, which running
 * programs may hold, by amending the backup before it replaces the state.
 *
 *  - Each name of the present state keeps its address, idle if need be.
 *  - Another name keeps the backup's address if that is above the present
 *    counter. Otherwise it gets a new one.
 *  - Manual addresses are those of the backup.
 *  - If the backup is ahead of the present state, its cluster may have assigned
 *    more addresses later. The counter then skips AMENDED_VIRTUAL_GAP.
 *
 * Time    O(n log n) in the names and instances
 * Source  docs/operate/backup.md, "Virtual addresses"
 * Tests   tests/system/snapshot/virtual_restore_test.py
 */
#ifndef CATALOGD_RESTORE_VIRTUAL_IPS_H
#define CATALOGD_RESTORE_VIRTUAL_IPS_H

#include "catalogd/core/store/state.h"

struct virtual_restore {
	const struct state *present; /* lent */
	struct state *restored;	     /* lent; a whole backup, which changes */
	/* The servers are the target of `migrate`. Until the clients have
	 * moved, the present state is a trial copy, whose addresses do not
	 * count. */
	bool is_successor;
	struct slice log_id; /* of the servers */
};

/* Returns whether the restored state will have virtual addresses. */
bool restore_virtual_ips_applies(const struct virtual_restore *);
/* Amend the backup, and append a line for each name whose address differs from
 * the backup's. `index` must be above those that both states had at first. */
void restore_virtual_ips_amend(
    const struct virtual_restore *, uint64_t index, struct buf *lines);

#endif
