/*
 * Advice for a host whose /etc/passwd lacks the user of scripts, as where only
 * the single file was installed. Programs that look up their own user fail
 * there. Scripts do not fall back to `nobody`, because other services have that
 * user too, and could then control the checks.
 *
 * Tests  tests/e2e/script_user.bats
 */
#ifndef HEALTHD_SCRIPT_USER_H
#define HEALTHD_SCRIPT_USER_H

#include "common/config/config.h"

/* Warn at the start if scripts are allowed, and will miss their user. */
void script_user_check(const struct config_keys *);
/* If the output of a failed script suggests that it has missed its user, and
 * /etc/passwd lacks that, append the advice and return true. */
bool script_user_explain(struct slice output, struct buf *advice);

#endif
