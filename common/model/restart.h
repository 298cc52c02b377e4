/*
 * The restart of a whole agent, which keeps its services and locks.
 *
 * The launcher or systemd sends RESTART_SIGNAL to gossipd and healthd, and then
 * stops all daemons. gossipd does not leave, but puts the grace into its tag
 * RESTART_TAG. The leader awaits the node for that long, although the member
 * fails (catalogd/leader/reconcile.c). healthd's replacement goes on with the
 * results of its checks (healthd/saved/resume.h).
 *
 * Tests  tests/system/agent/grace_test.py
 */
#ifndef COMMON_RESTART_H
#define COMMON_RESTART_H

#include <signal.h>

#include "common/base/clock.h"

#define RESTART_SIGNAL	  SIGUSR2
#define RESTART_TAG	  "restart"
#define RESTART_GRACE_MAX SECONDS(3600)

/* Returns the grace for this value of restart_grace. RESTART_SIGNAL asks for
 * one even if the key is not set. */
static inline struct duration
restart_grace(struct duration configured)
{
	return (configured.ns > 0 ? configured : SECONDS(30));
}

#endif
