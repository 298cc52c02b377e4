/*
 * Tells by a script's output that the system has denied it access. Failing is
 * the job of a check, so only this sign makes its failure a fault of the agent.
 * Refusals by other hosts, as ssh and databases word them, do not count.
 *
 * Tests  tests/healthd/denial_test.c
 */
#ifndef HEALTHD_DENIAL_H
#define HEALTHD_DENIAL_H

#include "common/base/bytes.h"

/* Returns the first line that tells of a denial, or an empty text. */
struct slice denial_find(struct slice output);

#endif
