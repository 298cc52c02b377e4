/*
 * Finds the node that holds an ID, and refuses writes of another machine with
 * that ID, as core/servers/node_id_holder.h decides. leader/clones.h follows
 * the members.
 *
 * Tests  tests/system/catalog/clones_test.py,
 *        tests/system/gossip/changed_addresses_test.py
 */
#ifndef CATALOGD_NODE_ID_H
#define CATALOGD_NODE_ID_H

#include "common/ipc/ipc.h"
#include "common/model/rpc_types.h"

struct catalogd;
struct serf_member;

/* Returns the node that has this ID under another name, or NULL. */
const struct node *node_id_holder(
    const struct catalogd *, struct slice name, struct slice id);
/* Returns the member with this name and ID, or NULL. */
const struct serf_member *node_id_member(
    struct catalogd *, struct slice name, struct slice id);
/* Does the ID of this member belong to another node? */
bool node_id_is_taken(struct catalogd *, const struct serf_member *);
/* Returns true, with the reason, if a registration would take the ID of a live
 * member. */
bool node_id_refuse_node(
    struct catalogd *, const struct register_request *, struct buf *why);
/* Fail a call, and return true, if this agent is a clone whose healthd would
 * write to the catalog. Under the same name, it would undo the original's
 * registrations. */
bool node_id_refuse_sync(struct catalogd *, struct call *);

#endif
