/*
 * The ledger holds, for each bucket of the generation page, the Raft index of
 * the last entry that changed it. A version vector quotes the ledger for the
 * buckets of one reply, or for those that an agent names in Views.Check. A
 * cached reply is current if none of these indexes is above its own.
 *
 * The counters of the page cannot serve for this, since they differ from agent
 * to agent. The ledger is the same on all servers, except that one which has
 * loaded a snapshot gives the snapshot's index for all earlier changes.
 */
#ifndef CATALOGD_LEDGER_H
#define CATALOGD_LEDGER_H

#include "common/ipc/genpage.h"
#include "vector.h"

struct catalogd;
struct version_vector;

struct ledger {
	uint64_t base; /* any bucket may have changed up to this entry */
	uint64_t changed[GENPAGE_BUCKETS];
};

static inline uint64_t
ledger_changed(const struct ledger *l, uint32_t bucket)
{
	return (l->changed[bucket] > l->base ? l->changed[bucket] : l->base);
}

/* Make a version vector for the present state, with these buckets and that of
 * ACLs. */
void ledger_vector(const struct catalogd *, const uint32_t *buckets,
    size_t count, struct arena *, struct version_vector *);
/* End of turn: publish the head of the ledger's page for raftd. */
void ledger_turn(struct catalogd *);

#endif
