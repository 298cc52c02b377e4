/*
 * The change log's track of keys. Unlike in the other tracks, the history of
 * one key can be erased or dropped while the other keys keep theirs.
 *
 * The changes of a key are linked in a chain. To erase an old value, both
 * changes that point to it get a row without the value. The changes themselves
 * stay, so streams can still report them. If changes are removed from the
 * middle of the track, streams must start after them (`starts` in struct
 * changelog), but the history of the other keys still reaches back to
 * the floor of their folder (changelog_folders.h).
 *
 * Time   erasing and removing are linear in the changes of the affected keys
 * Tests  tests/catalogd/changelog_test.c
 */
#ifndef CATALOGD_CHANGELOG_KEYS_H
#define CATALOGD_CHANGELOG_KEYS_H

#include "catalogd/core/store/state.h"
#include "common/model/history_types.h"

/* Erase all values of these keys but the present ones. */
void changelog_forget(struct state *, struct key_range);
/* Erase the values under these prefixes that the last entry has replaced. */
void changelog_exclude(struct state *, struct slice_list prefixes);
/* Returns whether any key with this prefix has history that is not erased. */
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
/* Take one step towards freeing memory, by dropping old changes of the keys
 * that use most of it. `share` is the memory that the track may use. Returns
 * false if no step is due; if the track is still too large, the caller then
 * drops a change of its largest folder. */
bool changelog_thin(struct state *, size_t share);

#endif
