/*
 * The nodes of the catalog that hold shared instances. The common node is
 * SHARED_NODE. A machine that registers itself has the node
 * shared-services.ADDRESS. Like the catalog, these functions ignore case.
 *
 * Source  docs/use/shared-services.md
 * Tests   tests/common/shared_node_test.c
 */
#ifndef COMMON_SHARED_NODE_H
#define COMMON_SHARED_NODE_H

#include "common/base/arena.h"

#define SHARED_NODE	   SLICE("shared-services")
#define SHARED_NODE_PREFIX SLICE("shared-services.")
/* The only check of each of these nodes. */
#define SHARED_NODE_CHECK SLICE("clusterHealth")

/* The servers add these checks, and the instance's ID follows the prefix. The
 * first holds an instance critical whose port another service has taken. The
 * second probes the port of an earlier replica that has no check. */
#define SHARED_HOLD_PREFIX "_port_taken:"
#define SHARED_PORT_PREFIX "_replica_port:"

/* Returns whether a name is that of a machine's node. */
static inline bool
shared_node_is_of_machine(struct slice node)
{
	const struct slice prefix = SHARED_NODE_PREFIX;

	return (node.size > prefix.size &&
		slice_equal_fold(slice_head(node, prefix.size), prefix));
}

/* Returns whether a name is that of the common node or of a machine's. */
static inline bool
shared_node_is_any(struct slice node)
{
	return (slice_equal_fold(node, SHARED_NODE) ||
		shared_node_is_of_machine(node));
}

/* Returns the node of the machine with an IP address or a host name. */
struct slice shared_node_of(struct arena *, struct slice address);
/* Returns whether an ID contains an IP address or a host name with a dot. Its
 * dots and colons may be written as dashes. */
bool shared_id_has_address(struct slice id, struct slice address);

/* Returns the key by which the leader's healthd knows an instance or a check.
 * That is NODE/ID, or on the common node usually the ID alone. */
struct slice shared_key_of(struct arena *, struct slice node, struct slice id);
/* Returns the node of a key, and reduces the key to the ID. */
struct slice shared_key_split(struct slice *key);

#endif
