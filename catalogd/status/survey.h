/*
 * Tells how the cluster is, as this agent sees it:
 *
 *	Agent.Status  to a caller, as far as its token may read
 *	SIGURG        in our metrics page, for `proconsul status` on this
 *		      machine, which then needs neither httpd nor a token
 *	the log       why there is no leader, whenever the cause changes
 *	metrics       whether there is a leader, and whether we are it; the size
 *		      of the state, and when the root of Connect expires
 *
 * Time   the servers are asked (round.h) only on demand, and by a server as
 *        long as it has no leader
 * Tests  tests/cluster/status_test.py
 */
#ifndef CATALOGD_STATUS_SURVEY_H
#define CATALOGD_STATUS_SURVEY_H

#include "common/ipc/ipc.h"

struct catalogd;

/* Call this before seccomp forbids new signal handlers. */
void survey_open(struct catalogd *);
void survey_turn(struct catalogd *);

call_fn on_agent_status;
/* On a client, ask a server whether there is a leader, then answer. */
call_fn on_agent_metrics;

#endif
