/*
 * Saves a keyring that has changed, in the thread for the disk.
 *
 * Order  each call writes the whole file, after those of earlier calls. So a
 *        change that is repeated waits for the disk too
 * Tests  tests/system/gossip/frozen_gossip_test.py
 */
#ifndef GOSSIPD_KEYRING_SAVING_H
#define GOSSIPD_KEYRING_SAVING_H

#include "gossipd/pool.h"

/* `mistake` is NULL, or the error text for the reply. */
typedef void keyring_saved_fn(void *arg, const char *mistake);

/* Returns NULL, or why neither function below may be called now. */
const char *keyring_saving_refusal(const struct pool *);
/* Save the keys as they are now, and remember `changed_key` as a past key
 * unless it is empty. `saved` is called when the file is synced, or at once if
 * the pool has no file. A failure is also logged. */
void keyring_saving_begin(struct pool *, struct slice changed_key,
    keyring_saved_fn *saved, void *arg);
/* Call `saved` when the saves that have begun are over, or at once. */
void keyring_saving_await(struct pool *, keyring_saved_fn *saved, void *arg);

#endif
