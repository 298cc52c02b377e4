/*
 * The change log records what recent log entries have changed, when, and on
 * whose request. Streams of changes and the history of keys both read it.
 *
 * A change is a row (struct change_row) that points to the old and the new row
 * of one object, so recording it copies and encodes nothing. The log is part of
 * the state. A copy of the state therefore has the log of that moment, another
 * thread may read it, and reading is charged to state->budget.
 *
 * The log is divided into tracks (enum track). Each track has a fixed share of
 * the memory and drops its own oldest changes, so a busy track cannot shorten
 * the history of another.
 *
 * A floor is the index back to which a history is complete.
 *
 *	changelog.c          records changes, and drops the oldest
 *	changelog_keys.c     the track of keys, where one key's past can be
 *	                     erased
 *	changelog_folders.c  divides that track among the top-level folders
 *	changelog_secrets.c  keeps credentials out of the log
 *	changelog_records.c  saves the log in snapshots, and loads it
 *	history.c            reconstructs the earlier values of keys
 *
 * Order  Changes are sorted by the index of their entry, then by their sequence
 *        number; both are the same on all servers. An entry has at most one
 *        change for each object, and none if it writes the same value again.
 *        These are followed by the changes that have `services` (row.h), and
 *        then by the checks that moved to another service, which count as new
 *        objects.
 * Tests  tests/catalogd/changelog_test.c
 */
#ifndef CATALOGD_CHANGELOG_H
#define CATALOGD_CHANGELOG_H

#include "catalogd/core/store/state.h"

/* Sets of tracks. */
#define TRACK_BIT(track) (1U << (track))
#define TRACKS_ALL	 (TRACK_BIT(TRACK_COUNT) - 1)

/* If one entry deletes more keys than this by prefix (state_cut_keys()), the
 * deletions are not listed, because that would stall the daemon. The history of
 * these keys is discarded, and streams of keys start after that entry. */
#define CHANGELOG_CUT_MAX 16384

/* --- Reading. Changes are lent until the state changes. --- */

/* Returns the track of a table's changes, or TRACK_COUNT if it has none. */
enum track changelog_track(enum table);
/* The tracks hold every change with start < index <= end. The end is the last
 * entry that was applied, whatever it changed. */
uint64_t changelog_start(const struct state *, unsigned tracks);
uint64_t changelog_end(const struct state *);
/* Returns the index up to which a track has dropped all changes. This is the
 * start of the track, except that the track of keys may still have some changes
 * from before its start (changelog_keys.h). Its folders may have higher floors
 * (changelog_folders.h). */
uint64_t changelog_floor(const struct state *, enum track);
/* Returns a random number that is the same on all servers, and changes when the
 * cluster begins anew or a user restores a snapshot. It is 0 from then until
 * the first write, and as long as no leader has stamped one (entry_stamp.h). */
uint64_t changelog_identity(const struct state *);
/* Returns the index from which to read in order to get the last `count` changes
 * of one of the tracks. If no track has that many, returns their start. */
uint64_t changelog_back(const struct state *, unsigned tracks, uint64_t count);

struct changelog_cursor {
	const struct state *state; /* lent */
	struct btree_cursor cursors[TRACK_COUNT];
	const struct row *heads[TRACK_COUNT];
};

/* Go to the first change that is not before this index and sequence, and is
 * after the start of the tracks. */
void changelog_seek(struct changelog_cursor *, const struct state *,
    unsigned tracks, uint64_t index, uint32_t sequence);
/* The same for the history of keys, which may start before their track. */
void changelog_seek_keys(
    struct changelog_cursor *, const struct state *, uint64_t index);
/* Returns the next change, or NULL at the end or if the budget is used up. */
const struct change_row *changelog_next(struct changelog_cursor *);

/* Returns the new row of a change, or the old one if the thing was deleted. */
static inline const struct row *
change_subject(const struct change_row *change)
{
	return (change->new != NULL ? change->new : change->old);
}

/* --- Writing. --- */

/* Identifies a history: its changelog_identity(), and the index at which the
 * log ended when this was written. */
struct lineage {
	uint64_t identity;
	uint64_t end;
};

/* Adopt the identity in a log entry, unless the entry was made before the last
 * restore. */
void changelog_adopt(struct state *, struct lineage);
/* Adopt the identity in a snapshot that was loaded at this index. A user's
 * restore gives the snapshot a new index, and then the identity is cleared. */
void changelog_inherit(struct state *, struct lineage, uint64_t index);
/* Note the changes of the entry that fsm_apply() has just applied. */
void changelog_note(struct state *, const struct write_stamp *);
/* Insert one change, and return it. Takes the references to its rows. */
struct row *changelog_put(
    struct state *, enum track, const struct change_row *);
/* Remove a change. That of a key must be the oldest of the key. */
void changelog_remove(struct state *, enum track, struct row *);
/* Add the size of a change to the bytes that its track uses, or subtract it. */
void changelog_count(struct state *, enum track, struct row *);
void changelog_uncount(struct state *, enum track, struct row *);
/* Move the end to an entry that changed nothing. */
void changelog_pass(struct state *, uint64_t index);
/* Free all changes: the log starts and ends at this index. */
void changelog_restart(struct state *, uint64_t index);
/* Free some of the changes that exceed `bytes_max` or were made before
 * `oldest`. Returns true if more are left to free. */
bool changelog_trim(struct state *, size_t bytes_max, struct wall oldest);

#endif
