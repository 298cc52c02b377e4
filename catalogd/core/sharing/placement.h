/*
 * Decides which ID a shared instance or check gets in the catalog, and what its
 * registration replaces or renames (replicas.h). The rules of access ask the
 * same functions as the state machine does.
 *
 * The latest replica gets the plain ID, because aliases and programs that read
 * the catalog expect a pod that has moved under its old ID. An instance never
 * renames one of another service, which its token may not be allowed to write.
 *
 * Until replicas are told apart, a registration replaces whatever has its IDs.
 *
 * Source  docs/use/shared-services.md
 * Tests   tests/catalogd/replicas_test.c
 */
#ifndef CATALOGD_CORE_PLACEMENT_H
#define CATALOGD_CORE_PLACEMENT_H

#include "shared_rows.h"

/* Where an instance goes. Rows and texts are lent by the state and the entry.
 */
struct placement {
	struct slice id;       /* in the catalog */
	struct slice given_id; /* as in its record */
	struct slice owner;    /* the same */
	struct slice name, address;
	struct row *updated;   /* is updated or replaced; or NULL */
	struct row *displaced; /* gives up the plain ID; or NULL */
};

/* Decide about an entry "register" or "adopt". The state does not change. */
struct placement placement_of(
    const struct state *, struct arena *, const struct shared_entry *);
/* Returns whether the requests for the copy in an entry "adopt" can be told
 * from those for other instances. Otherwise it must not be renamed. */
bool placement_is_distinct(const struct shared_entry *);
/* Returns whether the instance that is updated gets another address, and not
 * from the machine that has registered it for itself. */
bool placement_replaces(
    const struct state *, struct arena *, const struct placement *);
/* Returns the place that a shared instance has now. */
struct placement placement_of_instance(
    const struct state *, struct arena *, struct row *);
/* Returns whether a check of this instance would get its plain ID in the
 * catalog, and so replace or rename another check that has it. */
bool placement_takes_check_id(const struct state *, struct arena *,
    const struct placement *, const struct shared_check *);
/* Returns whether the heartbeats for such a check could not be told from those
 * for the check of a record. It then replaces that check, as at one agent. */
bool placement_shares_heartbeats(const struct placement *,
    const struct shared_check *, const struct shared_record *);
/* Returns the check that is replaced in that way although the two would not
 * meet under one ID, because one of them is renamed. Returns NULL if none is.
 */
struct row *placement_renamed_rival(const struct state *, struct arena *,
    const struct placement *, const struct shared_check *);

#endif
