/*
 * Removes from a daemon's flags the secrets that it does not use. Every
 * supervisor starts all daemons with the same flags.
 *
 * Tests  tests/system/agent/secrets_test.py
 */
#ifndef COMMON_DAEMON_ARGUMENTS_H
#define COMMON_DAEMON_ARGUMENTS_H

#include "common/base/wiring.h"

/* Returns a copy of the flags with this daemon's own secrets and stand-ins for
 * the others. In `argv`, which the process list shows, it overwrites all
 * secrets. It may fork, so call it before there are threads; fatal() on
 * failure. */
char **arguments_hide(enum daemon_id, int argc, char **argv);

#endif
