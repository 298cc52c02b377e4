/*
 * Decides whether a failed request counts against the agent's duty to answer.
 *
 * Tests  tests/common/errors_test.c
 */
#ifndef COMMON_BLAME_H
#define COMMON_BLAME_H

#include "common/base/bytes.h"

/* Returns whether the caller has caused this error, or has met a refusal that
 * the operator wants. A new kind of error counts until it is listed as such. */
bool blame_is_callers(struct slice error);

#endif
