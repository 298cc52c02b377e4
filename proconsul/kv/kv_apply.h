/*
 * Writes differences to the cluster, each only if its key is still as it was
 * read.
 *
 * Limits  the changes are sent in batches (kv_batch.h), and the first batch
 *         that fails is the last
 */
#ifndef PROCONSUL_KV_APPLY_H
#define PROCONSUL_KV_APPLY_H

#include "kv_differences.h"

/* Print each change that is made. Returns false after printing why it has
 * stopped, and how far it has come. The list is reordered. */
[[nodiscard]] bool kv_apply(struct run *, struct differences);

#endif
