/*
 * Finds the secrets that a daemon has masked on its command line, for commands
 * that need them. The launcher, the keeper or a reader has the same flags, and
 * shows them as they were given.
 *
 * Tests  tests/system/status/debug_test.py
 */
#ifndef PROCONSUL_DAEMON_ARGUMENTS_H
#define PROCONSUL_DAEMON_ARGUMENTS_H

#include <sys/types.h>

#include "common/base/arena.h"

/* Returns a daemon's flags with their secrets, or `argv` if no process has
 * them. It trusts the processes of root and, unless `daemon` is 0, those of
 * that process's user. */
char **daemon_arguments_unmask(
    struct arena *, pid_t daemon, int argc, char **argv);
/* Returns the arguments of this process as ps(1) shows them, or NULL. */
char **daemon_arguments_own(struct arena *);

#endif
