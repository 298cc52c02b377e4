/*
 * Decides on which node and under which IDs a shared instance and its checks
 * lie. The leader writes the instance's place into the entry, and the rules of
 * access ask the same functions as the state machine does.
 *
 * An instance that registers itself lies on the node of its Address, and any
 * other on the common node. No instance changes its place while it keeps its
 * Address. On a machine's node a registration replaces whatever has its IDs, as
 * at an agent. The common node serves many machines, so there a new instance or
 * check that must not replace the holder of its ID gets the ID ID@ADDRESS.
 *
 * Source  docs/use/shared-services.md
 * Tests   tests/catalogd/machine_nodes_test.c
 */
#ifndef CATALOGD_CORE_PLACEMENT_H
#define CATALOGD_CORE_PLACEMENT_H

#include "old_entries.h"

/* Make an entry of a caller's request. Returns false if the state lacks its
 * subject, or sharing is off. Until machines get nodes, the entry is an old one.
 */
bool placement_decide(
    const struct state *, struct arena *, struct shared_entry *);
/* Returns whether healthd's keys for an entry are within NAME_BYTES_MAX. */
bool placement_fits(struct arena *, const struct shared_entry *);

/* Returns the instance or check that an entry is about, or NULL. */
struct row *placement_subject(
    const struct state *, struct arena *, const struct shared_entry *);
/* Returns the place of an entry "register" or "adopt". */
struct placement placement_of(
    const struct state *, struct arena *, const struct shared_entry *);
/* Returns the place that the subject of any other entry has now. */
struct placement placement_of_instance(const struct state *, struct arena *,
    const struct shared_entry *, struct row *);
/* Returns the checks that an instance brings from its former place, under the
 * IDs of their registrations. Those with a definition have not passed yet. */
struct shared_entry placement_carried(const struct state *, struct arena *,
    const struct placement *, const struct shared_entry *);

/* Returns whether a check of this instance gets its plain ID in the catalog,
 * and so replaces another check that has it. */
bool placement_takes_check_id(const struct state *, struct arena *,
    const struct placement *, const struct shared_check *);
/* Returns the check of another instance that this one replaces, as at one agent,
 * or NULL. It has the same given ID and owner, and may lie on another node. On
 * the common node only TTL checks do so, whose heartbeats name no instance. */
struct row *placement_rival(const struct state *, struct arena *,
    const struct placement *, const struct shared_check *);

#endif
