/*
 * Transactions: either all operations are applied, or none and every failing
 * one is listed.
 *
 * Source  docs/consul/http.md 3; Consul's state/txn.go
 */
#ifndef CATALOGD_TXN_H
#define CATALOGD_TXN_H

#include "catalogd/core/store/state.h"

/* The errors of a `get` that finds nothing. */
#define TXN_NO_NODE    "node \"%.*s\" doesn't exist"
#define TXN_NO_SERVICE "service \"%.*s\" on node \"%.*s\" doesn't exist"
#define TXN_NO_CHECK   "check \"%.*s\" on node \"%.*s\" doesn't exist"

struct txn_ops {
	const struct txn_op *items; /* lent */
	size_t count;
};

/* Run all operations in order; each sees the changes of those before it. If
 * reply->errors is not empty, the caller reverts the changes. The reply lends
 * rows from the journal and the arena of the state, so it must be encoded
 * before the next entry. */
void txn_run(struct state *, struct txn_ops, struct txn_response *reply);
/* Returns whether an operation may change the state. */
bool txn_op_writes(const struct txn_op *);

#endif
