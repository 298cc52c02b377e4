/*
 * Counts what each call costs this server, by token, by agent and by subject:
 * the method with its service or key prefix. Writes and heartbeats are also
 * counted by their HTTP client. top.c sums that over the servers.
 *
 * Time   a stopwatch runs only while the event loop works for a call, so no
 *        wait counts: not for a change, for Raft, or behind other calls
 * Once   a call that goes on to the leader is counted only there
 * Tests  tests/system/status/top_test.py
 */
#ifndef CATALOGD_METER_H
#define CATALOGD_METER_H

#include "common/ipc/ipc.h"
#include "common/model/load_types.h"

struct catalogd;

void meter_open(struct catalogd *);
/* A call for servers has arrived: count it, and start its stopwatch. */
void meter_begin(struct catalogd *, struct call *, const void *request);
/* This server will answer the call. If it is about a shared instance, find the
 * service now, since the call may remove the instance. */
void meter_find_service(struct catalogd *, struct call *);
/* Start the stopwatch of a call, and stop any other. */
void meter_resume(struct call *);
/* Stop the stopwatch that runs, if its call has not ended meanwhile. */
void meter_pause(struct catalogd *);
/* Add work that was timed elsewhere. */
void meter_add(struct call *, struct duration);
/* The call ends, with an answer or without. */
void meter_end(struct call *);
/* Returns the last minute and the census of the state (core/fsm/census.h), as
 * far as the reader may see them, in its arena. */
struct load_report meter_report(struct meter *, struct call *reader);

#endif
