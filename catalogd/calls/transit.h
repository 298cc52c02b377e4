/*
 * Decides when catalogd takes on another large reply: one that a scan makes, or
 * one that raftd has received for a forwarded call. The bounds are those of
 * common/config/transit_room.h.
 *
 * Tests  tests/system/http/large_reads_test.py
 */
#ifndef CATALOGD_TRANSIT_H
#define CATALOGD_TRANSIT_H

#include "common/ipc/ipc_large.h"

struct catalogd;

void transit_open(struct catalogd *);
void transit_turn(struct catalogd *);
/* Returns whether a reply of this size, or SIZE_MAX if that is not known, may
 * be made or fetched now for the call. */
bool transit_has_room(struct catalogd *, const struct call *, size_t size);
/* Returns the size of the largest reply that fits beside the state. */
size_t transit_reply_max(const struct catalogd *);

#endif
