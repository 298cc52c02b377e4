/*
 * Removes secrets from the flags of `consul agent`, including the texts of
 * -hcl. What is secret is decided by the rows, as for files (config_secrets.h).
 * A text that does not parse stays as it is, so that its error stays too.
 *
 * Tests  tests/common/config_secrets_test.c
 */
#ifndef COMMON_CONFIG_ARGUMENTS_H
#define COMMON_CONFIG_ARGUMENTS_H

#include "common/base/bytes.h"
#include "common/base/wiring.h"

/* Returns whether there is a flag that can hold a secret. It copies nothing. */
bool config_arguments_may_hold_secrets(int argc, char **argv);
/* Appends the arguments as a daemon may have them, each with its NUL. */
void config_arguments_narrow(
    enum daemon_id, int argc, char **argv, struct buf *);
/* The same for the process list, which gets no secret. Each argument keeps its
 * size, and the result is still a valid configuration. */
void config_arguments_mask(int argc, char **argv, struct buf *);

#endif
