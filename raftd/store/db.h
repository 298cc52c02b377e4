/*
 * raft.db: the log, the vote and the snapshots' rows in one SQLite file.
 *
 * WAL, synchronous=FULL, and one connection only: the SQLite of Debian 12 can
 * corrupt a WAL that two connections reset (docs/libraries.md 2), and one
 * connection with an exclusive lock needs no shared memory. Calls wait for the
 * disk, so store_sqlite.c makes them in a thread.
 *
 * Errors   ERR_IO (full, broken) or ERR_CORRUPT; db_why() then returns the
 *          reason for users, with the name of the file
 * Threads  one at a time
 */
#ifndef RAFTD_DB_H
#define RAFTD_DB_H

#include "sqlite_library.h"
#include "store.h"

/* Keys of rows in the table `meta`. */
#define DB_RECOVERED "recovered"
#define DB_KNOWN     "known"
#define DB_KNOWN_AT  "known_at"
#define DB_LOG_ID    "log_id"

enum db_statement {
	DB_BEGIN,
	DB_COMMIT,
	DB_ROLLBACK,
	DB_PUT_ENTRY,
	DB_DROP_TAIL,
	DB_DROP_HEAD,
	DB_DROP_SOME,
	DB_DROP_ALL,
	DB_READ_TERM,
	DB_READ,
	DB_PUT_META,
	DB_DROP_META,
	DB_LOWER_KNOWN,
	DB_PUT_SNAPSHOT,
	DB_DROP_SNAPSHOTS,
	DB_STATEMENT_COUNT
};

struct db {
	sqlite3 *handle;			      /* owned */
	sqlite3_stmt *statements[DB_STATEMENT_COUNT]; /* owned */
	char path[512]; /* ":memory:" without a file */
	char why[STORE_WHY_BYTES];
	/* What the file holds, to avoid writes that change nothing. */
	uint64_t last_index;
	uint64_t term;
	struct raft_name vote;
	uint64_t log_id;
	bool has_recovered;	  /* the row DB_RECOVERED exists */
	struct commit_mark known; /* found by db_load() */
	/* The last commit failed, but may be there after a crash: its frames
	 * stay in the WAL until the next successful commit. */
	bool is_unsure;
};

/* Open raft.db in `folder`, or a database in memory if that is "". Creates the
 * file if there is none. */
MUST_CHECK enum err db_open(struct db *, const char *folder);
void db_close(struct db *);
const char *db_why(const struct db *);
MUST_CHECK enum err db_load(
    struct db *, struct raft *, struct snapshot *newest);

/* A transaction is db_begin, some db_put_..., and db_commit. If one of them
 * fails, call db_rollback, which undoes them all. */
MUST_CHECK enum err db_begin(struct db *);
MUST_CHECK enum err db_commit(struct db *);
void db_rollback(struct db *);
/* Write entries; the first one replaces the entry of its index and all later
 * ones. */
MUST_CHECK enum err db_put_entries(struct db *, const struct batch *);
MUST_CHECK enum err db_put_state(
    struct db *, uint64_t term, const struct raft_name *vote);
MUST_CHECK enum err db_put_log_id(struct db *, uint64_t log_id);

/* Write how much of the log is known to be committed, in a transaction of its
 * own. If an entry below this mark is replaced later, the mark is lowered. */
MUST_CHECK enum err db_put_known(struct db *, const struct commit_mark *);

/* Write the servers that an operator has set with peers.json. They hold until a
 * later configuration entry is written. */
MUST_CHECK enum err db_put_recovered(
    struct db *, uint64_t index, const struct membership *);

/* Read entries from an index on; *out is NULL if the log does not have it. */
MUST_CHECK enum err db_read(
    struct db *, uint64_t first_index, size_t bytes, struct batch **out);
/* Delete some of the entries up to `to`; *is_done if there are none left. */
MUST_CHECK enum err db_trim_some(struct db *, uint64_t to, bool *is_done);
/* Write the snapshot's row, and delete all but the newest two rows. */
MUST_CHECK enum err db_put_snapshot(
    struct db *, const struct snapshot *, enum snapshot_origin);

#endif
