/*
 * Completes a status with the parts that take time, and delivers it. These are
 * the count of services, the troubles of proxies without an agent, and whether
 * the configuration files are in use. The leader's timed rounds need none.
 *
 * Time   the parts are fetched side by side, and each has a deadline
 * Tests  tests/system/status/conditions_test.py,
 *        tests/system/agent/pending_settings_test.py
 */
#ifndef CATALOGD_STATUS_TELLING_H
#define CATALOGD_STATUS_TELLING_H

#include "common/model/status_faults.h"

struct call;
struct catalogd;

/* Somebody who waits for the status. */
struct waiter {
	struct call *call; /* NULL: the status goes to the page */
	struct slice token;
};

/* The status is copied. The cluster is NULL if raftd has not answered. */
void telling_start(struct catalogd *, struct waiter,
    const struct agent_status *, const struct status_cluster *);
/* Put a status into our metrics page as it is. */
void telling_report(const struct agent_status *);

#endif
