/*
 * Tells the cluster which kinds of faults this agent has, in a tag
 * (common/model/trouble_tag.h). Gossip works when calls to the servers do not.
 * The faults are those that `status` reads from the pages of the daemons, so a
 * daemon that hangs is among them. A client without any also tells the warning
 * duty-falters, since its callers may suffer. core/tag_pace.h decides when to
 * speak.
 *
 * A client tells its other warnings in a second tag, each kind only if few
 * others tell it. So a warning of all clients causes little gossip, and hides
 * no rare one.
 *
 * A server leaves out what it tells by RPC (common/daemon/condition_sync.h).
 *
 * Tests  tests/system/catalog/sync_failures_test.py
 */
#ifndef GOSSIPD_TROUBLE_H
#define GOSSIPD_TROUBLE_H

#include "common/metrics/daemon_watch.h"
#include "gossipd/core/tag_pace.h"
#include "pool.h"

struct trouble {
	struct pool *lan; /* lent */
	struct tag_pace fault_pace, warning_pace;
	struct buf warnings; /* their kinds at the last look, between commas */
	/* The last look that found none of the faults of planned work. */
	struct instant calm_at;
	struct daemon_watch watch;
	bool was_well; /* at the last look, with nothing to tell or await */
	ev_timer timer;
};

void trouble_start(struct trouble *, struct pool *lan);

#endif
