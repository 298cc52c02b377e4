/*
 * Bounds the streams of xDS by memory.
 *
 * Streams share most of what they hold, so no account is kept. A new stream is
 * refused while httpd's heap has more than half of the memory, since the other
 * daemons may share the cgroup. The last eighth of that half is kept for
 * callers with few streams. A caller is a token, or an address without a token.
 *
 * Limits  The first CAPACITY_FEW_STREAMS of an agent are never refused. A
 *         stream that has been served is never ended
 * Tests   tests/system/mesh/xds_capacity_test.py, many_pods_test.py
 */
#ifndef HTTPD_XDS_CAPACITY_H
#define HTTPD_XDS_CAPACITY_H

#include "common/base/memory_limit.h"
#include "grpc.h"

#define CAPACITY_FEW_STREAMS 64

struct capacity_slot; /* of one stream */

struct capacity *capacity_new(struct memory_limit);

/* Returns the slot of a stream whose first request has come. If there is no
 * memory for the stream, this ends the call and returns NULL. */
struct capacity_slot *capacity_take(
    struct httpd *, struct grpc_call *, struct slice token);
/* Note that the stream has got a configuration. Until then it counts in
 * `starting` of struct xds, and is ended if it waits long while memory is
 * short. */
void capacity_note_served(struct httpd *, struct capacity_slot *);
/* The slot may be NULL. */
void capacity_release(struct httpd *, struct capacity_slot *);

#endif
