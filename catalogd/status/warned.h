/*
 * Shows at a server the warnings that clients tell by gossip (trouble_tag.h).
 * Each kind gets one line, so that a warning of all clients hides no other.
 *
 * Time   visits the notable members once
 * Tests  tests/catalogd/warned_test.c,
 *        tests/system/status/status_members_test.py
 */
#ifndef CATALOGD_STATUS_WARNED_H
#define CATALOGD_STATUS_WARNED_H

#include "catalogd/cluster/members.h"
#include "common/model/status_types.h"

struct call;

/* Only the nodes that the caller may read count. NULL may read all. */
void warned_judge(const struct members *, const struct call *,
    struct agent_status *, struct arena *);

#endif
