/*
 * Recognizes the requests of a newer Consul's agents that are about a cluster
 * peer. We have no peers, and such a request must not be taken for one about
 * our own catalog. A read finds nothing, as for an unknown peer in Consul.
 * Writes, transactions and prepared queries are refused, as our HTTP API does.
 *
 * Source  Consul 1.14.3, agent/structs/structs.go
 * Tests   tests/system/catalog/newer_peer_test.py
 */
#ifndef CATALOGD_PEERING_H
#define CATALOGD_PEERING_H

#include "common/ipc/rpc_methods.h"

#define PEERING_REFUSAL                                                     \
	"The request names a peer, but proconsul does not support cluster " \
	"peering"

/* Returns whether a decoded request reads the catalog of a peer. */
bool peering_is_read(enum method, const void *request);
/* Returns whether an encoded request must get PEERING_REFUSAL. */
bool peering_is_refused(enum method, struct slice body);

#endif
