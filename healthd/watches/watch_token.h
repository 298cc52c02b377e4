/*
 * Gives CONSUL_HTTP_TOKEN to the watches that have no token. It is often a
 * management token, so healthd keeps it only if a watch needs it at the start.
 *
 * Tests  tests/system/acl/acl_guards_test.py
 */
#ifndef HEALTHD_WATCHES_WATCH_TOKEN_H
#define HEALTHD_WATCHES_WATCH_TOKEN_H

#include "common/config/watch_plan.h"

struct healthd;

/* Read the variable. Call this before the environment is cleared. */
void watch_token_open(struct healthd *);
void watch_token_supply(struct healthd *, struct watch_plans);

#endif
