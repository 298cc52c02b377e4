/*
 * Decides what a damaged log has lost, from what is left of its files.
 *
 * Raft's elections ask only one thing of a voter's log: where it ends. So a
 * server that has lost entries can go on voting if its files prove where the
 * log ended, which is the end that it owes. refill.c applies the result.
 *
 * Source  docs/faults.md; Alagappan and others, Protocol-Aware Recovery for
 *         Consensus-Based Storage (FAST 2018)
 * Tests   tests/raftd/damage_test.c, tests/sim/raft_sim.c
 */
#ifndef RAFTD_REPAIR_H
#define RAFTD_REPAIR_H

#include "trail.h"

/* A new leader may take no snapshot before it has committed an entry, and
 * cannot commit while followers wait for a damaged one. After so many reads of
 * that, in about 2.5 s, it gives up and salvages its files. */
#define REPAIR_BLOCKED_READS_MAX 8

/* What a log lacks of that which its server may have acknowledged. */
struct debt {
	bool is_incomplete;
	/* An incomplete log is whole once it reaches this end. The index is 0
	 * if nothing proves where it ended. */
	struct log_end owed;
};

/* How term and vote of the damaged file compare with its receipt. */
enum standing {
	STANDING_UNPROVEN, /* there is no receipt, or the file is older */
	STANDING_UNREADABLE,
	STANDING_SAME,
	STANDING_AHEAD, /* the server died before it wrote the receipt */
};

struct remains {
	struct log_end
	    kept; /* of the intact snapshot and the entries after it */
	struct log_end
	    last; /* of the damaged file; index 0: that is damaged too */
	enum standing standing;
	uint64_t receipt_term; /* the server's term, not that of an entry */
	uint64_t receipt_index;
	struct debt before; /* from an earlier damage */
};

struct debt repair_judge(const struct remains *);

#endif
