/*
 * Limits rates of calls: limits.request_limits and the stored limits of tokens
 * and nodes on a server, and limits.rpc_rate on a client.
 *
 * A server counts the calls that it answers itself, not those that it forwards.
 * Calls that the cluster needs to stay alive, or an operator to mend it, are
 * never counted. proconsul-limit(1) has the rules of stored limits.
 *
 * Tests  tests/cluster/today_keys_test.py, tests/cluster/limit_test.py
 */
#ifndef CATALOGD_LIMITER_H
#define CATALOGD_LIMITER_H

#include "common/config/config.h"
#include "common/ipc/ipc.h"

struct catalogd;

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
	struct arena arena; /* of `stored` */
	struct stored_limit *stored;
	size_t stored_count;
	ev_timer review; /* runs while there are stored limits */
};

/* Takes a token, or returns false. A negative rate is no limit. */
bool allowance_take(struct allowance *, double rate, double burst);
/* Counts a call. Returns true if it was refused. */
bool limiters_refuse(struct limiters *, const struct request_limits_keys *,
    struct call *, const void *request);

/* Read the stored limits from the state, after they have changed. */
void limiters_load(struct catalogd *);
/* Counts a call against the stored limit of its resolved token or of its node,
 * as `kind` says. Returns true if the call will be refused. */
bool limiters_refuse_stored(
    struct catalogd *, struct call *, const void *request, struct slice kind);
/* Returns whether the answer to a read must stay out of httpd's cache, where
 * the next such read would escape its limit. */
bool limiters_bar_cache(struct catalogd *, struct call *);

#endif
