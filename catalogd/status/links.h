/*
 * Lets a follower raise the warning server-link-fails for each running server
 * that it keeps failing to reach. Followers need no connection to each other
 * until the leader is lost, so nothing else would show such a fault in time.
 * Like all conditions of a server, the warning shows at every agent.
 *
 * Limits  LINKS_MAX servers are named
 * Tests   tests/system/status/broken_links_test.py
 */
#ifndef CATALOGD_STATUS_LINKS_H
#define CATALOGD_STATUS_LINKS_H

#include "common/base/clock.h"
#include "common/model/status_faults.h"

#define LINKS_MAX 8

/* The servers that were missed in the last round. It begins as zeros. */
struct missed_servers {
	struct missed_server {
		uint64_t id_hash;
		struct instant since; /* the first round that missed it */
	} missed[LINKS_MAX];
	size_t count;
};

/* Take the result of a follower's round. NULL forgets all, and ends the
 * warnings. */
void links_follow(struct missed_servers *, const struct status_cluster *);

#endif
