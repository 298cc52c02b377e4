/*
 * The gauges of a server that take work to find: the members of the pool, the
 * names of services, and the end of the certificate that signs leaves.
 *
 * Time   the names are counted only after a change, in a worker, and with a
 *        pause of some seconds between two counts
 * Tests  tests/cluster/today_answers_test.py
 */
#ifndef CATALOGD_STATUS_GAUGES_H
#define CATALOGD_STATUS_GAUGES_H

#include <stdbool.h>
#include <stdint.h>

struct catalogd;

struct gauges {
	bool is_counting;	 /* the names */
	int64_t counted_at;	 /* seconds of the wall clock */
	uint64_t services_index; /* at that time */
	uint64_t root_index;	 /* of the root that signer_end was read from */
	int64_t signer_end;	 /* seconds since 1970; 0 if it is unknown */
};

/* Call this at most once a second. The struct begins as zeros. */
void gauges_measure(struct gauges *, struct catalogd *, int64_t now);

#endif
