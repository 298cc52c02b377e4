/*
 * Creates, guards and removes the nodes of shared instances. A machine's node
 * comes with its first instance, and goes with its last, in the same entry.
 *
 * Tests  tests/catalogd/machine_nodes_test.c, tests/catalogd/sharing_test.c
 */
#ifndef CATALOGD_CORE_SHARED_NODES_H
#define CATALOGD_CORE_SHARED_NODES_H

#include "shared_rows.h"

/* Returns whether a node exists as the servers make it, and has no service. */
bool shared_nodes_is_empty(
    const struct state *, struct arena *, struct slice name);
/* Store the common node. Refuses if another node has its name, or, with
 * `has_nodes`, a name that is to be reserved. */
enum err shared_nodes_begin(
    struct state *, struct slice datacenter, bool has_nodes);
/* Create a machine's node unless it exists. Does nothing for the common node. */
enum err shared_nodes_provide(
    struct state *, struct slice name, struct slice address);
/* Remove the machines' nodes that the current entry has left empty. Refuse the
 * entry if it has damaged a node, which would take its instances out of traffic,
 * or has given a reserved name to another. */
enum err shared_nodes_follow(struct state *);

#endif
