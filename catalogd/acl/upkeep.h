/*
 * The leader's upkeep of the ACL tables. It deletes expired tokens, and in the
 * primary datacenter it writes the built-in policy, the initial tokens, the
 * master token and the anonymous token, and gives legacy tokens an accessor.
 *
 * Source  docs/consul/acl.md 2, 3.2 and 3.5
 * Tests   tests/system/acl/acl_store_test.py, tests/system/enroll/init_test.py
 */
#ifndef CATALOGD_ACL_UPKEEP_H
#define CATALOGD_ACL_UPKEEP_H

#include <ev.h>

#include "common/base/clock.h"

struct catalogd;

struct acl_upkeep {
	ev_timer timer;
	unsigned open_count; /* proposals without a result */
	bool has_builtins;   /* they were looked after in this term */
	bool has_failed;     /* a write of the last round */
	/* How often first_token.c has looked at the reset file lately. */
	unsigned look_count;
	struct instant looks_until;
};

/* Each of these two does nothing if it is repeated. */
void acl_leader_start(struct catalogd *);
void acl_leader_stop(struct catalogd *);
/* A token has changed: look for work now, not in a second. */
void acl_leader_wake(struct catalogd *);

#endif
