/*
 * Holds back the reply to a forwarded write of a token, policy or role until
 * this server has the object too, so that the caller can use it here at once.
 * Consul answers first.
 *
 * Time   at most two seconds; the write has succeeded in any case
 * Tests  tests/system/mesh/mesh_state_test.py
 */
#ifndef CATALOGD_ACL_REPLICA_WAIT_H
#define CATALOGD_ACL_REPLICA_WAIT_H

#include "common/ipc/ipc.h"

struct catalogd;

/* Answer a call of any method with another server's successful reply.
 * `datacenter` is that server's; an empty name stands for ours. */
void replica_wait_answer(struct catalogd *, struct call *,
    struct slice datacenter, const struct answer *);

#endif
