/*
 * Decides when a cached answer may be sent for a read that needs the leader's
 * confirmation. Reads that arrive together share one request to the leader, a
 * Views.Check. That request and its reads are a round, which
 * httpd/ask/confirm.c carries out. A round has two states:
 *
 *     GATHERING  reads may join, until rounds_send() ends this state
 *     SENT       no read may join; round_judge() decides for each member
 *
 * Because a read joins only a round that has not been sent, the leader always
 * answers after the read has arrived. Consistent reads have rounds of their
 * own, for which the leader asks a majority instead of trusting its lease.
 *
 * Tests  tests/httpd/round_test.c
 */
#ifndef HTTPD_ROUND_H
#define HTTPD_ROUND_H

#include "common/base/clock.h"
#include "common/model/rpc_types.h"

enum round_state {
	ROUND_GATHERING = 1,
	ROUND_SENT,
};

struct round {
	enum round_state state;
	struct instant sent;
};

/* The rounds that are gathering, one for default reads and one for consistent
 * reads. It starts as zeroes. */
struct rounds {
	struct round *gathering[2]; /* lent, or NULL */
};

/* How a Views.Check has ended. */
enum round_outcome {
	ROUND_ANSWERED,
	ROUND_FAILED,	 /* for example without a leader */
	ROUND_UNHANDLED, /* catalogd restarted, or the server has no views */
};

enum round_verdict {
	ROUND_GIVE,   /* send the cached answer */
	ROUND_ASK,    /* drop that answer, and send the read to catalogd */
	ROUND_REFUSE, /* send the error of the check */
};

/* Returns the round for a read that arrives now, or NULL if the caller must
 * open one. */
struct round *rounds_find(const struct rounds *, bool is_consistent);
void rounds_open(struct rounds *, struct round *, bool is_consistent);
/* Returns the next round whose check must be sent now, and sets the options for
 * that check. Returns NULL if no round is left. */
struct round *rounds_send(
    struct rounds *, struct instant now, struct query_options *);
/* Decides what to do with one read of the round. `is_unchanged` says that the
 * read has a cached answer whose stamps are still valid, and that the check has
 * named all their buckets. */
enum round_verdict round_judge(const struct round *, enum round_outcome,
    bool is_unchanged, struct instant now);

#endif
