/*
 * The layout of a metrics page in shared memory; for metrics*.c only.
 *
 * Writer  only one. A row's sequence is odd while the row is written
 * Reader  copies a row and compares the sequence before and after. It checks
 *	   every size in the row, because another daemon has written the page
 */
#ifndef COMMON_METRICS_PAGE_H
#define COMMON_METRICS_PAGE_H

#include <stdatomic.h>
#include <stdint.h>

#include "metrics_read.h"

#define METRICS_MAGIC	   0x70636d31U
#define METRICS_ROWS_MAX   512U
#define METRICS_VALUES_MAX 8192U /* a power of two */

struct metric {
	_Atomic uint32_t sequence;
	struct metric_row row;
};

/* A single value, for statsd and the like. */
struct metric_value {
	_Atomic uint64_t packed; /* row << 32 | bits of the float */
};

struct metrics_page {
	_Atomic uint32_t magic;
	_Atomic uint32_t is_over;   /* a new process has made a new page */
	_Atomic uint32_t first;	    /* interval when the daemon started */
	_Atomic uint32_t count;	    /* of rows */
	_Atomic uint64_t values_at; /* how many were ever written */
	_Atomic uint32_t pid;
	/* Reloads of the configuration: how many succeeded, how many failed,
	 * and the error if the last one failed. */
	_Atomic uint32_t reloads;
	_Atomic uint32_t refusals;
	char refused_why[METRICS_WHY_MAX];
	struct metric metrics[METRICS_ROWS_MAX];
	struct metric_value values[METRICS_VALUES_MAX];
};

#endif
