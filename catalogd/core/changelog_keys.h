/*
 * The track of keys in the change log, where one key can lose its past while
 * the others keep theirs.
 *
 * The changes of a key form a chain. A value is erased by putting a row without
 * it into both changes that had it, so streams can still tell these changes.
 * If changes are removed from the middle of the track, streams start after
 * them (`starts`), but the history of other keys does not (`keys.start`).
 *
 * Time   erasing and removing are linear in the changes of the affected keys
 * Tests  tests/catalogd/changelog_test.c
 */
#ifndef CATALOGD_CHANGELOG_KEYS_H
#define CATALOGD_CHANGELOG_KEYS_H

#include "common/model/history_types.h"
#include "state.h"

/* Erase all values of these keys but the present ones. */
void changelog_forget(struct state *, struct key_range);
/* Erase the values under these prefixes that the last entry has replaced. */
void changelog_exclude(struct state *, struct slice_list prefixes);
/* Returns whether a key with this prefix has a past that is not erased. */
bool changelog_has_past(const struct state *, struct slice prefix);

/* --- For the other parts of the change log. --- */

/* Make a change the newest of its key. */
void changelog_chain_append(struct state *, struct row *);
/* Make a change the one before `later`, which may be NULL. */
void changelog_chain_prepend(struct state *, struct row *, struct row *later);
/* Take the oldest change of a key out of its chain. */
void changelog_chain_leave(struct state *, struct change_row *);
/* Remove all changes under the prefixes that the entry has cut. Returns false,
 * and does nothing, if that would take too long. */
bool changelog_drop_cut(struct state *);
/* Take one step to make room at the cost of the keys that use most of it.
 * Returns false if that is needless, or if the oldest change has to go. */
bool changelog_thin(struct state *, size_t share);

#endif
