/*
 * The rules for entries without a Node, which 19.1.0 to 19.4.0 have written. A
 * leader writes them too while such a server remains. Their effect must never
 * change, or a log would give another state when it is replayed.
 *
 * Such an entry has the caller's ID, and the state machine decides what it
 * means. All instances lie on the common node. The latest replica has the plain
 * ID there, and the others are renamed to ID@ADDRESS. A tombstone records that a
 * machine lately had a replica of its own. An ID reaches the first of these:
 *
 * 1. the caller's own;
 * 2. nothing, if a tombstone says that the caller lately had its own;
 * 3. the one with this ID in the catalog;
 * 4. for ID@ADDRESS, the one with the plain ID if it has that address;
 * 5. the latest of those that are renamed.
 *
 * Until replicas are told apart, a registration replaces whatever has its IDs.
 *
 * Tests  tests/catalogd/old_entries_test.c
 */
#ifndef CATALOGD_CORE_OLD_ENTRIES_H
#define CATALOGD_CORE_OLD_ENTRIES_H

#include "place.h"

/* These correspond to the functions of placement.h. */
struct row *old_entries_subject(
    const struct state *, struct arena *, const struct shared_entry *);
struct placement old_entries_place(
    const struct state *, struct arena *, const struct shared_entry *);
bool old_entries_takes_check_id(const struct state *, struct arena *,
    const struct placement *, const struct shared_check *);
struct row *old_entries_rival(const struct state *, struct arena *,
    const struct placement *, const struct shared_check *);

/* Free the ID of a placement, and bring the instance that it updates there. */
enum err old_entries_make_room(
    struct state *, const struct placement *, bool has_moved);
/* Returns the ID in the catalog for a check, and frees it if another instance
 * has it. `renamed` is the instance's own check with that given ID, or NULL. */
struct slice old_entries_check_id(struct state *, const struct placement *,
    struct row *renamed, const struct shared_check *);
/* Call this before an instance is removed. Among replicas its traffic mark must
 * wait for this address, and not for the next one that gets the plain ID. */
void old_entries_leave_mark(struct state *, const struct row *instance);

/* --- Tombstones. None is written while sharing ends, or once machines get
 * nodes. --- */

/* Note that the owner of a record, if it has one, loses that row. */
void old_entries_bury(struct state *, const struct shared_record *);
/* Remove the tombstone of a caller that registers an ID again. */
void old_entries_unbury(
    struct state *, enum table, struct slice id, struct slice caller);
/* Note that an entry is about to remove a row. If that is not the caller's own,
 * removals by the same ID then skip step 5. */
void old_entries_note_removal(
    struct state *, const struct row *, const struct shared_entry *);
/* If another replica has replaced an instance because it had no check, turn its
 * entry "add-check" into one that registers it again. Returns false, and changes
 * nothing, for all other entries. */
bool old_entries_revive(
    const struct state *, struct arena *, struct shared_entry *);
/* Returns whether there is a tombstone from before an index. */
bool old_entries_can_forget(
    const struct state *, struct arena *, uint64_t before);
/* Remove up to OLD_ENTRIES_FORGET_MAX of those. Returns false if there is none.
 */
bool old_entries_forget(struct state *, uint64_t before);
constexpr size_t OLD_ENTRIES_FORGET_MAX = 1024;

#endif
