/*
 * Lets the leader raise the warning datacenter-failed for each other datacenter
 * whose servers in the WAN pool have all failed. Servers that have left do not
 * count. Followers keep the time too, so that a new leader warns at once.
 *
 * Limits  FAILED_DATACENTERS_MAX datacenters are named
 * Tests   tests/system/gossip/datacenter_failed_test.py
 */
#ifndef CATALOGD_STATUS_DATACENTERS_H
#define CATALOGD_STATUS_DATACENTERS_H

#include "common/base/clock.h"

#define FAILED_DATACENTERS_MAX 8

struct catalogd;

/* The datacenters without a live server at the last look. It begins as zeros.
 */
struct failed_datacenters {
	struct failed_datacenter {
		uint64_t name_hash;
		struct instant since;
	} items[FAILED_DATACENTERS_MAX];
	size_t count;
};

void datacenters_follow(struct failed_datacenters *, const struct catalogd *);

#endif
