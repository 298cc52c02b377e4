/*
 * Judges the members that gossip has declared failed. A single machine that
 * vanishes is an everyday event, and is only counted. There is a warning if
 * many fail within a short time, and for a node that keeps failing. A client
 * also warns of the nodes that say that they have faults. The live clients and
 * the nodes that have left are counted too.
 *
 * Time   linear in the number of members
 * Tests  tests/catalogd/failures_test.c,
 *        tests/system/status/failed_answers_test.py
 */
#ifndef CATALOGD_STATUS_FAILURES_H
#define CATALOGD_STATUS_FAILURES_H

#include "catalogd/cluster/members.h"
#include "common/model/status_types.h"

struct call;

/* Only the nodes that the caller may read count. NULL may read all. */
void failures_judge(struct members *, const struct call *, struct instant now,
    struct agent_status *, struct arena *);

#endif
