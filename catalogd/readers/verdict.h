/*
 * Decides whether a reader was sent the newest content of a name.
 *
 * An index alone often cannot tell. Views keep a lower index for equal content,
 * deletions are forgotten with their tombstones, and a restore takes the
 * content back while indexes go on. Whatever cannot be proved is unknown.
 *
 * A reader of a wider folder is judged by the name that was asked about, and a
 * reader of a part of that name by its part.
 *
 * Time   a verdict takes a few searches, and reads no list
 * Tests  tests/catalogd/readers_test.c
 */
#ifndef CATALOGD_READERS_VERDICT_H
#define CATALOGD_READERS_VERDICT_H

#include "common/model/readers_types.h"

/* A change is taken to have woken all blocking reads after this time. */
#define VERDICT_SETTLE_MS 1000

struct ledger;
struct state;

/* In the order in which readers are listed. */
enum verdict {
	VERDICT_BEHIND,
	VERDICT_UNKNOWN,
	VERDICT_NEWEST,
	VERDICT_COUNT,
};

/* What readers are compared with. All pointers are lent. */
struct verdict_basis {
	const struct state *state;
	const struct ledger *ledger;
	struct arena *arena; /* for the keys of searches */
	uint64_t applied;
	struct readers_name about;
	uint64_t target; /* later changes do not count; 0: all do */
};

/* Returns the index of the name's last change, or the latest at which that may
 * have been. It is at least 1, and no higher than a target that is set. */
uint64_t verdict_target(const struct verdict_basis *);
/* Returns whether a row reads only a part of a wider folder, which may lack the
 * name. Its verdict is unknown, and it is no watcher of that name: otherwise
 * any team could make another's wait fail, or succeed. `is_own` says that the
 * user who asks may write that folder's name. ACLs then set a row aside only if
 * they have left it nothing, or if it reads all keys. */
bool verdict_is_aside(
    const struct verdict_basis *, const struct reader_row *, bool is_own);
/* `settled` is from the report that has the row. */
enum verdict verdict_of(
    const struct verdict_basis *, const struct reader_row *, uint64_t settled);
struct slice verdict_word(enum verdict);

#endif
