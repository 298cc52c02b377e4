/*
 * Lets a follower catch up with the leader before it tells a starting proxy
 * that its token or its registration does not exist. Both are moments old then,
 * and consul-dataplane exits after such an answer.
 *
 * The follower learns the leader's index from a read that all releases have,
 * and waits until it has applied that much. It then answers from its own state.
 *
 * Errors  "No cluster leader" if it cannot catch up within five seconds
 * Tests   tests/system/mesh/catalog_proxy_test.py
 */
#ifndef CATALOGD_CATCH_UP_H
#define CATALOGD_CATCH_UP_H

#include "common/ipc/ipc.h"

struct catalogd;

typedef void caught_up_fn(
    struct catalogd *, struct call *, const void *request);

/* Pass a call of any method to `then`, usually at once, or fail it. */
void catch_up(
    struct catalogd *, struct call *, const void *request, caught_up_fn *then);

#endif
