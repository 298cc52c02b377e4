/*
 * Shared services in the state: instances that belong to the cluster.
 *
 * Such an instance and its checks are ordinary rows of the catalog, so readers
 * need no rule for them. They lie on the node of a machine that has registered
 * itself, or else on the common node (common/model/shared_node.h). TABLE_SHARED
 * adds what the catalog lacks: a record that marks each instance as shared, and
 * one with the definition of each check. One entry changes both, so no agent
 * has to keep them in agreement.
 *
 * Replicas are instances that different machines have registered with the same
 * ID. The owner of an instance is the machine that has registered it for itself.
 *
 *	shared_rows.c    reads and writes the rows and records
 *	replicas.c       finds the instance or check that a caller means
 *	shared_names.c   finds one by its name in a request to the catalog
 *	place.h          says where an instance lies
 *	placement.c      decides that, and makes an entry of a request
 *	shared_store.c   stores a registration
 *	shared_nodes.c   creates, guards and removes the nodes
 *	earlier.c        probes the port of an earlier replica without a check
 *	shared_marks.c   keeps a traffic mark with the replica that it names
 *	shared_return.c  returns an instance to a server when sharing ends
 *	old_entries.c    has the rules that only old entries need
 *	sharing.c        applies the log entries
 *
 * While sharing is off the table is empty, and all log entries have the same
 * effect as in Consul.
 *
 * Source  docs/use/shared-services.md
 * Tests   tests/catalogd/sharing_test.c
 */
#ifndef CATALOGD_CORE_SHARING_H
#define CATALOGD_CORE_SHARING_H

#include "shared_rows.h"

/* Returns whether sharing has left its node behind, and nothing uses it. */
bool sharing_node_is_idle(const struct state *, struct arena *);

/*
 * Apply an entry. *is_done is false if its subject does not belong to the
 * cluster. Op is one of
 *
 * begin         turn sharing on, and create the node. With Replicas, also
 *               begin to tell replicas apart, and with Nodes, to give each
 *               machine a node
 * wind-down     take no further instances
 * end           turn sharing off, if no instance is left
 * register      store Service with Checks
 * deregister    remove the instance ID
 * add-check     store Checks for the instance ID
 * remove-check  remove the check ID
 * maintain      store Checks for the instance ID, unless it has them
 * resume        end the maintenance mode of the instance ID
 * hold          hold the instance ID critical, unless it has changed since the
 *               index Before
 * unhold        end that hold
 * adopt         move Service with Checks here from the node Server
 * release       move the instance ID to the node Server, unless it has changed
 * report        store the status and output of Checks
 * reap          remove the instance ID if it has a critical check, and was
 *               created before the index Before
 * forget        remove some of the tombstones from before the index Before
 *
 * Node and ID are those of the catalog. For entries without a Node, see
 * old_entries.h.
 */
enum err sharing_apply(
    struct state *, const struct shared_entry *, bool *is_done);
/* Remove the records of the rows that the current entry has removed, in
 * whichever way, and call shared_nodes_follow(). fsm_apply() calls this for each
 * entry. */
enum err sharing_follow(struct state *);

#endif
