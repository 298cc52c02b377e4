/*
 * auto_reload_config: reloads the agent when a file of its configuration has
 * changed.
 *
 * No daemon may read the files, so catalogd asks the reader for their digest
 * (common/daemon/configuration.h). A change counts when two readings agree. It
 * takes the way of `proconsul reload`; files that are refused are not tried
 * again until they change. As in Consul, a change of whom TLS lets in waits for
 * the operator.
 *
 * Tests  tests/cluster/today_keys_test.py
 */
#ifndef CATALOGD_AUTO_RELOAD_H
#define CATALOGD_AUTO_RELOAD_H

#include "common/daemon/daemon.h"

struct auto_reload {
	struct daemon *daemon; /* lent */
	uint64_t seen;	       /* digest of the last reading */
	uint64_t tried;	       /* digest of the last reload, or 0 */
	uint64_t ask;	       /* the open reload, or 0 */
	ev_timer look;
	ev_io answered;
};

void auto_reload_start(struct auto_reload *, struct daemon *);

#endif
