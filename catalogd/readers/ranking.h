/*
 * Counts the readers that agents report, and keeps those that an answer lists.
 *
 * A caller behind a load balancer leaves a row at each server that it has
 * visited, so only its latest counts. Rows of client agents are never merged,
 * since callers on different machines have the same local addresses there.
 *
 * Memory  all rows of servers, and RANKING_LISTED_MAX of clients for each rank.
 *         A ranking starts as zeros
 * Tests   tests/catalogd/readers_test.c
 */
#ifndef CATALOGD_READERS_RANKING_H
#define CATALOGD_READERS_RANKING_H

#include "verdict.h"

#define RANKING_LISTED_MAX 1000
/* Each verdict of watchers, and then each of the others. */
#define RANK_COUNT (2 * VERDICT_COUNT)

struct ranking_row {
	struct reader_shown shown; /* without its verdict */
	enum verdict verdict;
	const void *server; /* the same for all rows of one; NULL: a client */
	/* The verdict if another server has sent the index of its receipt. */
	enum verdict verdict_if_sent;
	enum standing standing;
	uint64_t origin; /* stands for the agent, without revealing its name */
	uint64_t unmatched; /* private: requests that follow no other row yet */
};

struct ranking {
	struct arena arena;	      /* of the texts of rows */
	struct buf of_servers;	      /* struct ranking_row */
	struct buf ranks[RANK_COUNT]; /* struct reader_shown */
	uint64_t counts[RANK_COUNT];
	uint64_t stream_count; /* of the watchers that have the newest */
};

/* The row is copied. */
void ranking_add(struct ranking *, const struct ranking_row *);
/* Fill in the counts and the readers, which the ranking lends. Call this once. */
void ranking_finish(struct ranking *, struct readers_answer *);
void ranking_deinit(struct ranking *);

#endif
