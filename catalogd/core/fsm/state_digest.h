/*
 * Computes digests of the state, and compares those of several servers to find
 * a server whose state has diverged.
 *
 * A digest has 16 parts, and tables.c assigns each table to one of them. A part
 * covers the values of the rows. The digest leaves out what may differ between
 * sound servers. Such differences arise when one server has replayed the log
 * and another has loaded a snapshot, which Consul or an earlier release may
 * have written. It leaves out:
 *
 *  - the change log, tombstones, coordinates, federation states and the indexes
 *    of tables;
 *  - the Raft indexes of nodes, services and checks, and what a check repeats
 *    of its service, since Consul copies that again when it loads a snapshot;
 *  - hashes, which loading may compute anew, and fields that Consul may drop;
 *  - the order of maps, nil against empty, time zones and widths of numbers.
 *
 * Each part also depends on all parts before it, and the first part covers the
 * tokens, whose secrets nobody can guess. So somebody who sees a digest cannot
 * use it to test guesses of a stored value.
 *
 * Tests  tests/catalogd/state_digest_test.c, tests/fuzz/fsm_fuzz.c
 */
#ifndef CATALOGD_STATE_DIGEST_H
#define CATALOGD_STATE_DIGEST_H

#include "catalogd/core/store/state.h"
#include "common/model/compare_types.h"

/* Raise this when a state gets another digest than in the last release. A new
 * field that is empty changes no digest. */
#define STATE_DIGEST_FORMAT 1
#define STATE_DIGEST_PARTS  16
#define STATE_DIGEST_BYTES  ((size_t)STATE_DIGEST_PARTS * 8)

/* Memory can change by itself, so even a table that no entry changes is read
 * again. Its sum is reused once for each DIGEST_REUSE_BYTES of its size. */
#define DIGEST_REUSE_BYTES ((size_t)1024 * 1024)
#define DIGEST_REUSES_MAX  23

/* The sums of the tables in the last digest. Zeros are an empty cache. */
struct digest_cache {
	uint64_t sums[TABLE_COUNT];
	size_t reuses_left[TABLE_COUNT];
};

/* Computes a digest a row at a time, in any thread. */
struct digester {
	struct state state; /* a copy */
	struct btree_cursor cursor;
	enum digest_part part;
	enum table table;
	uint64_t table_sums[TABLE_COUNT]; /* of their rows so far */
	bool is_cached[TABLE_COUNT];
	struct buf sums; /* of the parts that are done */
	uint8_t parts[STATE_DIGEST_BYTES];
};

/* Only the thread that changes the state may call these two. */
void digester_init(struct digester *, const struct state *);
void digester_deinit(struct digester *);
/* Add one row. Returns false once `parts` is complete. */
bool digester_step(struct digester *);

/* Forget the tables that the last entry has changed. */
void digest_cache_note_entry(struct digest_cache *, const struct state *);
/* Give a new digester the sums that it need not compute. Before the next call,
 * digest_cache_fill() must take its result, or the cache must be emptied. */
void digest_cache_use(struct digest_cache *, struct digester *);
void digest_cache_fill(struct digest_cache *, const struct digester *);

/* The digests that one server has, the newest first. */
struct server_digests {
	struct slice name;
	const struct state_digest *items; /* lent */
	size_t count;
};

enum state_verdict {
	STATE_NOT_COMPARED, /* no other server has a digest at our indexes */
	STATE_IN_MAJORITY,
	STATE_IN_MINORITY, /* a majority has one state, and we have another */
	STATE_DISPUTED,	   /* states differ, and none has a majority */
	STATE_UNDECIDED	   /* the same, but a server's digest is missing */
};

/* Compare our digest with those of the other servers, at the index for which
 * most of them have one. Unless we are in the majority, `cause` gets the
 * servers that differ and the first part in which they do. */
enum state_verdict state_digests_judge(const struct server_digests *own,
    const struct server_digests *others, size_t count, struct buf *cause);
/* Returns how many servers have a digest that can be compared with this one. */
size_t state_digests_count(const struct state_digest *,
    const struct server_digests *others, size_t count);

#endif
