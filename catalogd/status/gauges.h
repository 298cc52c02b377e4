/*
 * The gauges of a server that take work to find: the members of the pool, the
 * names of services, the end of the certificate that signs leaves, and on the
 * leader the services that are down and the checks that flap.
 *
 * Time   the services that are down are found only after a change, in a
 *        worker, and with a pause of some seconds between two counts
 * Tests  tests/system/http/today_answers_test.py,
 *        tests/system/status/status_services_test.py
 */
#ifndef CATALOGD_STATUS_GAUGES_H
#define CATALOGD_STATUS_GAUGES_H

#include <stdint.h>

#include "common/base/clock.h"
#include "services.h"

struct catalogd;
struct metric;

/* The leader's gauges of services that are down. */
struct down_gauges {
	bool is_counting;
	bool is_wanted; /* the lead was not lost since the count began */
	uint64_t index; /* of the catalog that was counted; 0: count again */
	struct instant begun, next_at;
	struct metric *named[SERVICES_NAMED_MAX]; /* lent, or NULL */
	size_t named_count;
};

struct gauges {
	uint64_t root_index; /* of the root that signer_end was read from */
	int64_t signer_end;  /* seconds since 1970; 0 if it is unknown */
	struct down_gauges down;
};

/* Call this at most once a second. The struct begins as zeros. */
void gauges_measure(struct gauges *, struct catalogd *, int64_t now);
/* End the gauges that only the leader reports. */
void gauges_resign(struct gauges *);

#endif
