/*
 * Lock-delays: after a session ended while it held a key, nobody can lock that
 * key until the lock-delay of the session is over.
 *
 * Every server records the delays when it applies the end of a session, so that
 * they survive a change of the leader. Only the leader checks them, before it
 * proposes a lock: applying an entry never depends on the time. A lock waits if
 * an entry that is not applied yet may start a delay (open_locks.h). Replaying
 * the log after a restart starts the delays again at full length, unless the
 * log has a later lock of the key. The stamps of entries are not used, because
 * a wrong wall clock would then cut a delay short.
 *
 * Source  Consul's state/delay.go and session.go, deleteSessionTxn
 * Time    `now` is the caller's clock
 */
#ifndef CATALOGD_LOCK_DELAYS_H
#define CATALOGD_LOCK_DELAYS_H

#include "catalogd/core/fsm/fsm.h"
#include "catalogd/core/store/state.h"
#include "catalogd/core/store/tree.h"
#include "common/base/clock.h"

struct lock_delays {
	struct tree keys;
	struct instant sweep_at; /* when to remove expired delays next */
};

void lock_delays_init(struct lock_delays *);
void lock_delays_deinit(struct lock_delays *);
/* Record the delays of the keys that the last applied entry released, and end
 * those of the keys that it locked. */
void lock_delays_note(
    struct lock_delays *, const struct state *, struct instant now);
/* Record the delays after a snapshot replaced the state: a key that was locked
 * in `old` and is not in `new` was released by an entry that we did not see. */
void lock_delays_compare(struct lock_delays *, const struct state *old,
    const struct state *new, struct instant now);
/* Returns whether this entry may end a session, and so start a delay. It also
 * returns true if that cannot be known until the entry is applied. */
bool lock_delay_may_start(
    const struct state *, enum fsm_type, const void *request);
bool lock_is_delayed(
    const struct lock_delays *, struct slice key, struct instant now);

/* --- Snapshots: a msgpack map from each key to the remaining nanoseconds of
 * its delay. --- */

/* Returns the number of delays. */
size_t lock_delays_write(
    const struct lock_delays *, struct instant now, struct buf *);
/* Read delays relative to instant 0; lock_delays_add() makes them relative to
 * `now`. */
void lock_delays_read(struct lock_delays *, struct reader *);
void lock_delays_add(
    struct lock_delays *, const struct lock_delays *from, struct instant now);

#endif
