/*
 * Shows the keys that have changed but wait for a restart, as the condition
 * restart-awaited.
 *
 * Only the daemon that uses a key knows which value it runs with, so each
 * daemon shows its own keys. A key of several daemons is shown by the first of
 * them. healthd shows those of the launcher, which has no conditions.
 *
 * Tests  tests/cluster/awaited_test.py
 */
#ifndef COMMON_DAEMON_AWAITED_H
#define COMMON_DAEMON_AWAITED_H

#include "daemon.h"

/* Raises or clears the condition by d->config->changes. `of_launcher` is
 * `awaited` of struct configuration_state. */
void awaited_show(const struct daemon *, struct slice of_launcher);

#endif
