/*
 * Sends changes of keys in batches. A batch is one request: a transaction, or
 * a PUT or DELETE of /v1/kv/ if it has a single change.
 *
 * Limits  up to 64 changes in 512 KiB of JSON are one transaction, unless the
 *         agent allows less
 * Source  docs/consul/http.md 3
 */
#ifndef PROCONSUL_KV_BATCH_H
#define PROCONSUL_KV_BATCH_H

#include "kv_differences.h"

constexpr size_t KV_BATCH_COUNT_MAX = 64; /* the default of Consul's limit */

/* The state of one import. */
struct kv_batches {
	struct run *run; /* lent */
	/* Change a key only if it still has the index of `from`. A deletion
	 * needs this. */
	bool is_cas;
	size_t count_max; /* is halved if a batch is too large for the agent */
};

/* Send as many of the first changes as fit into a batch, and cut the list to
 * those, also after an error. The answer may have any status. If none arrives,
 * run->why has the reason. */
enum err kv_batch_send(
    struct kv_batches *, struct differences *, struct response *);

#endif
