/*
 * Plans the writes that turn our configuration entries into those of the
 * primary datacenter. The log takes one entry at a time, and each must pass the
 * checks across entries, also on servers that run Consul.
 *
 * Sometimes no order of writes passes. For example, the services behind one
 * router cannot change their protocol one by one. The plan then first detaches
 * the entries that block the change, and writes them again at its end. Consul
 * instead stops at the first refusal.
 *
 * Threads  any; the writes are tried on a private state
 */
#ifndef CATALOGD_ENTRIES_PLAN_H
#define CATALOGD_ENTRIES_PLAN_H

#include "catalogd/core/store/state.h"

struct entry_write {
	bool is_deletion;
	const struct config_entry *entry; /* lent by the arena or by `theirs` */
};

struct entries_plan {
	struct entry_write *writes;
	size_t count;
	struct slice refusal; /* why a difference remains, or empty */
};

/* Returns a plan, in the arena, after which each entry is either as in `theirs`
 * or unchanged. If it has both writes and a refusal, another plan may get
 * further. */
struct entries_plan entries_plan(const struct state *ours,
    const struct config_entry *theirs, size_t their_count, struct arena *);
/* Reorder new entries so that as many as possible pass when they are written
 * one after another. Those that would be refused come last. */
void entries_plan_order(
    const struct state *, struct config_entry *, size_t count, struct arena *);

#endif
