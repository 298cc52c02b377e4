/*
 * Decides what a damaged log has lost, from what is left of its files.
 *
 * Raft's elections ask only one thing of a voter's log: where it ends. So a
 * server that has lost entries can go on voting if its files prove where the
 * log ended, which is the end that it owes. refill.c applies the result.
 *
 * Source  docs/reference/faults.md; Alagappan and others, Protocol-Aware Recovery for
 *         Consensus-Based Storage (FAST 2018)
 * Tests   tests/raftd/damage_test.c, tests/sim/raft_sim.c
 */
#ifndef RAFTD_REPAIR_H
#define RAFTD_REPAIR_H

#include "trail.h"

/* A new leader can be stuck on a damaged entry: it may take no snapshot before
 * it has committed an entry, and it cannot commit while its followers wait for
 * the damaged one. After this many reads of that entry, which take about 2.5 s,
 * it gives up and salvages its files. */
#define REPAIR_BLOCKED_READS_MAX 8

/* Says whether a log may lack entries that its server has acknowledged. */
struct debt {
	bool is_incomplete;
	/* An incomplete log is complete again once it reaches this end. The
	 * index is 0 if nothing proves where the log ended. */
	struct log_end owed;
};

/* How the term and vote in the damaged file compare with those in its receipt.
 * The receipt is a small file beside the log that records how far the log had
 * come. */
enum receipt_match {
	RECEIPT_UNPROVEN, /* there is no receipt, or the file is older */
	RECEIPT_UNREADABLE,
	RECEIPT_SAME,
	RECEIPT_AHEAD, /* the server died before it wrote the receipt */
};

/* The facts that could still be read from a damaged log's files. */
struct remains {
	/* The end of the intact snapshot and of the entries after it. */
	struct log_end kept;
	/* The last entry in the damaged file. The index is 0 if that entry is
	 * damaged too. */
	struct log_end last;
	enum receipt_match match;
	uint64_t receipt_term; /* the server's term, not that of an entry */
	uint64_t receipt_index;
	struct debt before; /* from an earlier damage */
};

/* Returns whether the repaired log is incomplete, and if possible the end that
 * it must reach again. */
struct debt repair_judge(const struct remains *);

#endif
