/*
 * Decides whether a reader has the newest content of a name. A blocking watcher
 * must have confirmed it by asking again. Streams and single reads cannot, so
 * for them it is enough that it was sent.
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
struct rights;
struct state;

/* In the order in which readers are listed. */
enum verdict {
	VERDICT_BEHIND,
	VERDICT_UNCONFIRMED, /* it was sent; shown as a kind of unknown */
	VERDICT_UNKNOWN,
	VERDICT_NEWEST,
	VERDICT_COUNT,
};

/* Whether a row is one of the name's watchers. A caller that may be unable to
 * read the name is none: otherwise any team could make another's wait fail, or
 * succeed. */
enum standing {
	STANDING_COUNTS,
	STANDING_AWAITED, /* a watcher only until it has confirmed its part */
	STANDING_ASIDE,	  /* no watcher, and its verdict is unknown */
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

/* Set what an answer says about the name. Its target is the index of the last
 * change, or the latest at which that may have been. That is at least 1, and no
 * higher than a target that is set. */
void verdict_describe(const struct verdict_basis *, struct readers_answer *);
/* Mark a row as filtered, or not, by the rights of its caller. This is for the
 * anonymous token, whose answers do not say that they are filtered. */
void verdict_apply_rights(
    const struct verdict_basis *, struct reader_row *, const struct rights *);
/* `is_own` says that the user who asks may write the folder that the row reads.
 * A caller from whom ACLs hide only some of its keys is then awaited. */
enum standing verdict_standing(
    const struct verdict_basis *, const struct reader_row *, bool is_own);
/* `settled` is from the report that has the row. */
enum verdict verdict_of(
    const struct verdict_basis *, const struct reader_row *, uint64_t settled);
struct slice verdict_word(enum verdict);

#endif
