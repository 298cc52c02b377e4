/*
 * Decides whether the leader must hold back a lock until its open entries are
 * applied. An entry is open if the leader has proposed it but not yet applied
 * it. The leader checks lock-delays against its state (lock_delays.h), so it
 * cannot see a delay that an open entry is going to start.
 *
 * A delay starts only on a key whose session ends. So a lock waits only if an
 * open entry may end a session, and another session holds the key or tries to
 * lock it in an open entry. If the lock's own session ends first, the lock
 * simply fails.
 */
#ifndef CATALOGD_OPEN_LOCKS_H
#define CATALOGD_OPEN_LOCKS_H

#include "catalogd/core/store/state.h"
#include "catalogd/core/store/tree.h"
#include "fsm.h"

struct open_locks {
	struct tree keys; /* owns its links; the keys that open entries lock */
	size_t ending_count; /* open entries that may end a session */
};

/* What one open entry adds to struct open_locks. A zeroed struct adds nothing.
 */
struct entry_locks {
	struct claimed_key **keys; /* owned array */
	size_t key_count;
	bool may_end;
};

void open_locks_init(struct open_locks *);
/* Count an entry as open, until it is removed with the same entry_locks. */
void open_locks_add(struct open_locks *, const struct state *, enum fsm_type,
    const void *request, struct entry_locks *);
void open_locks_remove(struct open_locks *, struct entry_locks *);
/* Returns true if the entry has a lock that must not be proposed yet. In that
 * case at least one entry is open, so the caller can try again when it closes.
 */
bool open_locks_hold_up(const struct open_locks *, const struct state *,
    enum fsm_type, const void *request);

#endif
