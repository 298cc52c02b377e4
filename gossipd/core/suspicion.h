/*
 * Computes how long a suspected member has to refute the suspicion. The more
 * members suspect it independently, the shorter that time is.
 *
 * Source  Lifeguard paper, LHA-Suspicion; memberlist suspicion.go
 * Memory  at most SUSPICION_ACCUSERS_MAX accusers are told apart, by hash
 */
#ifndef GOSSIPD_SUSPICION_H
#define GOSSIPD_SUSPICION_H

#include "common/base/clock.h"

#define SUSPICION_ACCUSERS_MAX 16

struct suspicion {
	struct instant start;
	struct duration min, max;
	unsigned wanted; /* confirmations that cut the time to `min` */
	unsigned confirmations;
	/* Hashes of names: the first accuser, then those that confirmed. */
	uint64_t accusers[SUSPICION_ACCUSERS_MAX];
};

/* Returns the shortest time for a suspicion: SuspicionMult x log10(members) x
 * interval, where the logarithm is at least 1 and is cut to 3 decimals
 * (memberlist util.go, suspicionTimeout). */
struct duration suspicion_timeout(
    unsigned mult, size_t members, struct duration interval);

void suspicion_start(struct suspicion *, uint64_t accuser, unsigned wanted,
    struct duration min, struct duration max, struct instant now);
/* Count another accuser. Returns true if it is a new one, so that the deadline
 * may now be earlier. */
bool suspicion_confirm(struct suspicion *, uint64_t accuser);
struct instant suspicion_deadline(const struct suspicion *);

#endif
