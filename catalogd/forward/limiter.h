/*
 * Limits rates of calls: limits.request_limits on a server, and limits.rpc_rate
 * on a client.
 *
 * A server counts the calls that it answers itself, not those that it forwards.
 * Calls that the cluster needs to stay alive, or an operator to mend it, are
 * never counted.
 *
 * Tests  tests/cluster/today_keys_test.py
 */
#ifndef CATALOGD_LIMITER_H
#define CATALOGD_LIMITER_H

#include "common/config/config.h"
#include "common/ipc/ipc.h"

/* Go's rate.Limiter: a token bucket, full at the start. */
struct allowance {
	double tokens;
	struct instant filled_at;
};

struct limiter {
	struct allowance allowance;
	uint64_t exceeded;	     /* calls since the last log line */
	struct instant silent_until; /* no log line before that */
};

struct limiters {
	struct limiter reads, writes;
};

/* Takes a token, or returns false. A negative rate is no limit. */
bool allowance_take(struct allowance *, double rate, double burst);
/* Counts a call. Returns true if it was refused. */
bool limiters_refuse(struct limiters *, const struct request_limits_keys *,
    struct call *, const void *request);

#endif
