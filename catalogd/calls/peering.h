/*
 * Recognizes the requests of a newer Consul's agents that are about a cluster
 * peer. We have no peers, and such a request must not be taken for one about
 * our own catalog. As for an unknown peer in Consul, a read or a deletion finds
 * nothing, and a failover goes on to its next target. A request that would
 * store something for a peer is refused.
 *
 * Source  Consul 1.14.3, agent/structs/structs.go
 * Tests   tests/system/catalog/newer_peer_test.py
 */
#ifndef CATALOGD_PEERING_H
#define CATALOGD_PEERING_H

#include "common/ipc/rpc_methods.h"

struct call;

#define PEERING_REFUSAL                                                     \
	"The request names a peer, but proconsul does not support cluster " \
	"peering"

/* Returns whether a decoded request reads the catalog of a peer. */
bool peering_is_read(enum method, const void *request);
/* Returns whether a write or a prepared query names a peer, other than as the
 * target of a failover. */
bool peering_is_named(const struct call *);
/* Returns whether a call must get PEERING_REFUSAL. */
bool peering_is_refused(const struct call *);
/* Returns, for each of the `count` operations of a transaction, whether it
 * names a peer. The array is in the call's arena. */
const bool *peering_ops_find(struct call *, size_t count);

#endif
