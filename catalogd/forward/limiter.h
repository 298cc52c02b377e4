/*
 * Limits rates of calls: limits.request_limits and the stored limits of tokens
 * and nodes on a server, and limits.rpc_rate on a client.
 *
 * A server counts the calls that it answers itself, not those that it forwards.
 * No limit counts the calls that common/ipc/spared.h lists. proconsul-limit(1)
 * has the rules of stored limits, which also delay the registrations of shared
 * instances (delay.h).
 *
 * Tests  tests/system/agent/today_keys_test.py,
 *        tests/system/http/limit_test.py
 */
#ifndef CATALOGD_LIMITER_H
#define CATALOGD_LIMITER_H

#include "common/config/config.h"
#include "common/daemon/limit_warning.h"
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
	struct limit_warning refusing;
};

struct limiters {
	struct limiter reads, writes; /* limits.request_limits */
	struct limiter sent;	      /* limits.rpc_rate */
	struct allowance strangers;   /* see sparing.c */
	struct arena arena;	      /* of `stored` */
	struct stored_limit *stored;
	size_t stored_count;
	ev_timer review;       /* runs while there are stored limits */
	struct delays *delays; /* owned; NULL until a call is delayed */
};

enum sending {
	SENDING_ALLOWED,
	SENDING_IF_SPARED, /* with MARK_OVER_RATE, so that the server decides */
	SENDING_REFUSED,
};

void limiters_open(struct catalogd *);
/* Give each limit that a reload has changed its whole burst, as at a start. */
void limiters_reload(struct catalogd *, const struct config *old);
/* Takes a token, or returns false. A negative rate is no limit. */
bool allowance_take(struct allowance *, double rate, double burst);
/* Counts a call that this server answers against the limits of the
 * configuration. Returns true if the call is or will be refused. */
bool limiters_refuse(struct catalogd *, struct call *, const void *request);
/* Counts a call that this client wants to send against limits.rpc_rate. */
enum sending limiters_sending(
    struct catalogd *, struct call *, const void *request);
/* Fail a call because of limits.rpc_rate. */
void limiters_refuse_sending(struct catalogd *, struct call *);

/* Read the stored limits from the state, after they have changed. */
void limiters_load(struct catalogd *);
/* Counts a call against the stored limit of its resolved token or of its node,
 * as `kind` says. Returns true if the call will be refused. */
bool limiters_refuse_stored(
    struct catalogd *, struct call *, const void *request, struct slice kind);
/* Counts the registration of a shared instance or check against the stored
 * limits of its resolved token and of its node. Returns false if there is no
 * such limit. Otherwise *wait is how long the call must wait, up to `most`. */
bool limiters_delay(struct catalogd *, struct call *, const void *request,
    struct duration most, struct duration *wait);
/* Returns whether the answer to a read must stay out of httpd's cache, where
 * the next such read would escape its limit. */
bool limiters_bar_cache(struct catalogd *, struct call *);

#endif
