/*
 * Shares the history of keys among their top-level folders, so that a flood of
 * writes in one folder does not erase the history of the others. All keys
 * without a slash count as one folder, whose name is empty.
 *
 * A change joins the list of its folder when changelog_thin() has weighed it,
 * and so is no longer among the newest. When the track is full, the folder with
 * the largest list loses its oldest change. That raises the floor of the
 * folder, and the start of the track for streams.
 *
 * Limits  ORDER_FOLDERS has at most FOLDERS_MAX rows. Further folders share one
 *         floor, and lose each change as soon as it is weighed, so a flood of
 *         new folders does not harm those that have a row.
 * Time    a step reads each row of ORDER_FOLDERS at most once
 * Tests   tests/catalogd/changelog_test.c
 */
#ifndef CATALOGD_CHANGELOG_FOLDERS_H
#define CATALOGD_CHANGELOG_FOLDERS_H

#include "catalogd/core/store/state.h"
#include "common/model/history_types.h"

#define FOLDERS_MAX 256
/* Folders whose names agree in so many bytes count as one. */
#define FOLDER_NAME_BYTES_MAX 256

/* Returns the index up to which changes of these keys may have been dropped for
 * their age or for the size of their folder. */
uint64_t changelog_folder_floor(const struct state *, struct key_range);

/* --- For the other parts of the change log. --- */

/* Append a change that is being weighed to the list of its folder. If there is
 * no row left for the folder, remove the change and return false. */
bool changelog_folder_append(struct state *, struct change_row *);
/* These three do nothing for a change that is in no list. The first makes the
 * list point to a change that has replaced another. */
void changelog_folder_join(struct state *, struct change_row *);
void changelog_folder_leave(struct state *, const struct change_row *);
void changelog_folder_count(
    struct state *, const struct change_row *, ptrdiff_t bytes);
/* Remove the oldest change of the folder that uses most memory. `share` is the
 * memory that the track may use. Returns false if all lists are empty. */
bool changelog_folder_trim(struct state *, size_t share);
/* Add a folder with an empty list, or set the floor of an existing one. */
void changelog_folder_put(struct state *, struct slice name, uint64_t floor);

#endif
