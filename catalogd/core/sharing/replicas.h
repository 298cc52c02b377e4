/*
 * Finds the shared instance or check that a caller means by an ID.
 *
 * Programs take an ID to mean their own machine, so replicas on several
 * machines may register the same one. The catalog needs unique IDs. Only one
 * replica has the plain ID there, and the others are renamed to ID@ADDRESS,
 * with the plain one as GivenID in their records. The same holds for checks.
 *
 * An ID reaches the first of these:
 *
 * 1. the caller's own: the one that it has registered for itself, or whose
 *    Address is the caller's;
 * 2. nothing, if a tombstone says that the caller lately had its own;
 * 3. the one with this ID in the catalog;
 * 4. for ID@ADDRESS, the one with the plain ID if it has that address;
 * 5. the latest of those that are renamed.
 *
 * Time   a few lookups. Only step 5 visits all replicas with the ID
 * Tests  tests/catalogd/replicas_test.c
 */
#ifndef CATALOGD_CORE_REPLICAS_H
#define CATALOGD_CORE_REPLICAS_H

#include "shared_rows.h"

/* Each `enum table` here is TABLE_SERVICES or TABLE_CHECKS. */

/* Returns the row that an ID reaches, or NULL. As at an agent, the ID must have
 * the spelling of the registration. */
struct row *replicas_find(const struct state *, struct arena *, enum table,
    struct slice id, const struct shared_caller *);
/* The same for the ID of an entry, which is that of a check in "remove-check".
 * Until replicas are told apart, it is found in any spelling. */
struct row *replicas_subject(
    const struct state *, struct arena *, const struct shared_entry *);
/* Returns the row that was registered under an ID with this Address, or NULL.
 */
struct row *replicas_at(const struct state *, struct arena *, enum table,
    struct slice id, struct slice address);
/* Returns the ID under which a row was registered. */
struct slice replicas_given_id(
    const struct state *, struct arena *, const struct row *);
/* Returns whether another row was registered under the same ID as this one. */
bool replicas_have_others(
    const struct state *, struct arena *, const struct row *);
/* Returns whether two texts are the same IP address or the same name. */
bool replicas_same_address(struct slice, struct slice);

/* Returns the ID under which a caller's lists show a row. It reaches that row,
 * and is the ID of the registration if the row is the caller's own. */
struct slice replicas_shown_id(const struct state *, struct arena *,
    const struct row *, struct slice caller);
/* Returns ID@ADDRESS. If the catalog has that, or if it is too long, the result
 * is made unique with the index of the current entry. */
struct slice replicas_free_id(const struct state *, struct arena *, enum table,
    struct slice id, struct slice address);
/* Returns the ID of the check that shows the maintenance mode of an instance.
 */
struct slice replicas_maintenance_id(struct arena *, struct slice service_id);

/* --- Tombstones. They let a late or repeated request of one replica miss the
 * others. None is written while sharing ends. --- */

/* Note that the owner of a record, if it has one, loses that row. */
void replicas_bury(struct state *, const struct shared_record *);
/* The same for an instance that another replica replaces because it has no
 * check of its own. Its owner may be about to add one, so the tombstone keeps
 * it. */
void replicas_bury_whole(struct state *, const struct row *instance);
/* Turn an entry "add-check" for such an instance into one that registers it
 * again with those checks. Returns false, and changes nothing, for all other
 * entries. */
bool replicas_revive(
    const struct state *, struct arena *, struct shared_entry *);
/* Note that an entry is about to remove a row. If that is not the caller's own,
 * removals by the same ID then skip step 5, so a repeated one does no harm. */
void replicas_note_removal(
    struct state *, const struct row *, const struct shared_entry *);
/* Remove the tombstone of a caller that registers an ID again. */
void replicas_unbury(
    struct state *, enum table, struct slice id, struct slice caller);
/* Returns whether there is a tombstone from before an index. */
bool replicas_can_forget(const struct state *, struct arena *, uint64_t before);
/* Remove up to REPLICAS_FORGET_MAX of those. Returns false if there is none. */
bool replicas_forget(struct state *, uint64_t before);
#define REPLICAS_FORGET_MAX 1024

#endif
