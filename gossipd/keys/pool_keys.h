/*
 * The keys that a pool starts with: those of its file, and that of `encrypt`.
 *
 * The file takes precedence, as in Consul, because the configuration may still
 * have an old key long after the pool has removed it. Only a configured key
 * that is new to the data directory (past_keys.h) is tried, until another
 * member is alive. If that member uses it, the keys were changed while this one
 * was down, and it replaces those of the file.
 */
#ifndef GOSSIPD_POOL_KEYS_H
#define GOSSIPD_POOL_KEYS_H

#include "gossipd/pool.h"

/* Make the empty keyring. If the pool will have keys, also load libcrypto,
 * which the sandbox would forbid. */
void pool_keys_open(struct pool *, const struct config *);
/* Call this when pool->keyring_path is set; fatal() if the keys are not
 * usable. */
void pool_keys_load(struct pool *, const struct config *);
/* Call this once per turn. It ends the trial of the configured key as soon as
 * another member is alive. */
void pool_keys_settle(struct pool *);

#endif
