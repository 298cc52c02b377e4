/*
 * raft.receipt: how far a server's log reached when it last acknowledged a
 * write. SQLite takes a damaged write-ahead log for one that a power cut has
 * torn, and silently goes back. A raft.db that is behind its receipt has lost
 * writes that were acknowledged; one that is ahead has not.
 *
 * Order  raftd writes the receipt after the sync of raft.db and before the
 *        acknowledgement, so it is never ahead of a sound raft.db. After a
 *        power cut it may be behind, unless the generation has changed
 * Tests  tests/raftd/damage_test.c
 */
#ifndef COMMON_RAFT_RECEIPT_H
#define COMMON_RAFT_RECEIPT_H

#include "common/base/bytes.h"
#include "common/base/limits.h"

#define RAFT_RECEIPT_FILE "raft.receipt"
/* An operator makes this file to let a lone server go on after damage. */
#define RAFT_SALVAGE_FILE "salvage"

struct raft_receipt {
	/* Counts the changes other than appending entries. Within one
	 * generation the log only grows. */
	uint64_t generation;
	uint64_t last_index;
	uint64_t term;
	uint64_t log_id;
	char vote[RAFT_NAME_BYTES_MAX + 1];
	bool has_peers; /* another server is a voter */
	bool is_incomplete;
	bool is_damaged; /* a running raftd has found damage */
};

/* Append the content of the file. It fits into one sector. */
void raft_receipt_put(struct buf *, const struct raft_receipt *);
/* Read the receipt in the folder of a log. Returns false if it is missing,
 * damaged, or of another format. */
bool raft_receipt_read(const char *folder, struct raft_receipt *);
/* The same for the content of the file. */
bool raft_receipt_parse(struct slice, struct raft_receipt *);
/* Compare term, vote and the rest that only a new generation changes. */
bool raft_receipt_has_same_state(
    const struct raft_receipt *, const struct raft_receipt *);
/* Can other servers fill this log? */
bool raft_receipt_has_help(const struct raft_receipt *);

/* May raftd go on without some entries of the log in this folder? It may if
 * other servers can fill the log, or if the operator has agreed. If not, the
 * ways out are appended to *why. */
bool raft_receipt_may_lose(const char *folder, struct buf *why);

#endif
