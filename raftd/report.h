/*
 * What this server says about itself and the other servers: to whoever calls
 * Status.RaftStats, and in its metrics page, which `proconsul status` reads
 * while catalogd is away.
 */
#ifndef RAFTD_REPORT_H
#define RAFTD_REPORT_H

#include "common/base/arena.h"
#include "common/base/bytes.h"

struct raft;
struct raftd;

/* Returns the time since a leader was last heard, as Consul prints it. */
struct slice report_contact(const struct raft *, struct arena *);
/* Append an encoded raft_report. The causes of conditions name services, tokens
 * and files, so not every caller may have them. */
void report_put(const struct raftd *, bool has_causes, struct buf *);
/* End a turn: renew the report in the page, if it is a second old. */
void report_turn(struct raftd *);

#endif
