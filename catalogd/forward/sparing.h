/*
 * Judges whether a call is one that limits spare (common/ipc/spared.h).
 *
 * Trust  agents of Consul, and ours of earlier releases without ACLs, do not
 *        mark the calls of their users. A call that looks like the agent's own
 *        is then spared
 * Tests  tests/cluster/limit_test.py, limit_spared_test.py
 */
#ifndef CATALOGD_SPARING_H
#define CATALOGD_SPARING_H

#include "common/ipc/ipc.h"

struct catalogd;

enum sparing {
	SPARING_NO,
	SPARING_YES,
	SPARING_UNKNOWN, /* only on a client, which lacks the state */
};

enum sparing sparing_of(struct catalogd *, struct call *, const void *request);
/* Returns whether a spared call is a push that its agent can repeat, and that
 * takes no instance out of service. */
bool sparing_may_wait(struct catalogd *, struct call *, const void *request);

#endif
