/*
 * Decides whether a lock must wait for the open entries: those that the leader
 * has proposed, but not applied. The leader checks lock-delays against its
 * state (locks.h), so it cannot see one that an open entry will start.
 *
 * A delay starts only on a key whose holder ends. So a lock waits only if an
 * open entry may end a session, and another session holds the key or claims it
 * in an open entry. If the lock's own session ends first, the lock fails.
 */
#ifndef CATALOGD_CLAIMS_H
#define CATALOGD_CLAIMS_H

#include "fsm.h"
#include "state.h"
#include "tree.h"

struct claims {
	struct tree keys; /* owns its links; the keys that open entries lock */
	size_t ending_count; /* open entries that may end a session */
};

/* The part of one open entry. A zeroed one claims nothing. */
struct claim {
	struct claimed_key **keys; /* owned array */
	size_t key_count;
	bool may_end;
};

void claims_init(struct claims *);
/* Count an entry as open, until claims_remove() gets the same `claim`. */
void claims_add(struct claims *, const struct state *, enum fsm_type,
    const void *request, struct claim *);
void claims_remove(struct claims *, struct claim *);
/* Returns true if the entry has a lock that must not be proposed yet. Then at
 * least one entry is open. */
bool claims_hold_up(const struct claims *, const struct state *, enum fsm_type,
    const void *request);

#endif
