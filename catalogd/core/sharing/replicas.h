/*
 * Finds the shared instance or check that a caller means by an ID. Only the
 * leader's handlers and the views ask, so these rules may change freely.
 *
 * Programs take an ID to mean their own machine, so replicas on several
 * machines may register the same one. An ID reaches the first of these:
 *
 * 1. the caller's own: the one that it has registered for itself, or whose
 *    Address is the caller's. A host name may still resolve to a pod's former
 *    address, so its last sender counts too;
 * 2. one that has not registered itself. A caller on a server's machine
 *    reaches only what was registered there;
 * 3. the one that it names: as ID@ADDRESS, or because it has the address in it.
 *
 * Time   a few lookups, however many replicas have the ID
 * Tests  tests/catalogd/machine_nodes_test.c
 */
#ifndef CATALOGD_CORE_REPLICAS_H
#define CATALOGD_CORE_REPLICAS_H

#include "shared_rows.h"

/* The most records that a search visits. An ID that hundreds of machines use
 * has no address in it, and is not meant for strangers. */
constexpr size_t REPLICAS_VISITS_MAX = 16;

/* Each `enum table` here is TABLE_SERVICES or TABLE_CHECKS. As at an agent, an
 * ID must have the spelling of the registration. Rows may be NULL. */

/* Returns the row that an ID reaches. */
struct row *replicas_find(const struct state *, struct arena *, enum table,
    struct slice id, const struct shared_caller *);
/* The same for the ID of a request, which is a check's in "remove-check". */
struct row *replicas_subject(
    const struct state *, struct arena *, const struct shared_entry *);
/* Returns the row that a machine has registered for itself, or that has its
 * address. */
struct row *replicas_own(const struct state *, struct arena *, enum table,
    struct slice id, struct slice caller);
/* Take only the second step, or only the third. */
struct row *replicas_unowned(const struct state *, struct arena *, enum table,
    struct slice id, const struct shared_caller *);
struct row *replicas_named(
    const struct state *, struct arena *, enum table, struct slice name);
/* Return the row that was registered under an ID with this Address, on any node
 * or on one. */
struct row *replicas_at(const struct state *, struct arena *, enum table,
    struct slice id, struct slice address);
struct row *replicas_on_node(const struct state *, struct arena *, enum table,
    struct slice node, struct slice id, struct slice address);
/* Returns up to REPLICAS_VISITS_MAX rows that were registered under an ID. */
struct row_list replicas_list(
    const struct state *, struct arena *, enum table, struct slice id);
/* Returns whether two texts are the same IP address or the same name. */
bool replicas_same_address(struct slice, struct slice);

/* Returns the ID under which a caller's lists show a row. It reaches that row,
 * and is the ID of the registration if that does. */
struct slice replicas_shown_id(const struct state *, struct arena *,
    const struct row *, const struct shared_caller *);
/* Returns ID@ADDRESS. */
struct slice replicas_name(
    struct arena *, struct slice id, struct slice address);
/* The same as an ID for a node. If the node has that, or if it is too long, the
 * result is made unique with the index of the current entry. */
struct slice replicas_free_id(const struct state *, struct arena *, enum table,
    struct slice node, struct slice id, struct slice address);
/* Returns the ID of the check that shows the maintenance mode of an instance.
 */
struct slice replicas_maintenance_id(struct arena *, struct slice service_id);

#endif
