/*
 * Confirms cached answers while the generation page is not trusted: on a client
 * agent, on a follower, and for consistent reads.
 *
 * The reads of a turn share one Views.Check, which names the buckets of their
 * stamps. Before catalogd answers it, it raises those that have changed at the
 * leader. So an answer whose stamps are still valid then is as fresh as a new
 * one; the others are asked for as usual. httpd/core/round.h has the rules.
 *
 * Source  docs/reference/client-cache.md
 */
#ifndef HTTPD_CONFIRM_H
#define HTTPD_CONFIRM_H

#include "question.h"

/* If the question has a cached answer, confirm that in place of asking. Returns
 * false if it has none. */
bool confirm_begin(struct question *);
/* End of turn: send the checks. */
void confirm_turn(struct asking *);

#endif
