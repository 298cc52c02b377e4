/*
 * Raises the condition restart-awaited, which lists the configuration keys that
 * have changed but take effect only after a restart.
 *
 * Only the daemon that uses a key knows which value it runs with, so each
 * daemon shows its own keys. A key that several daemons use is shown by the
 * first of them. healthd also shows the launcher's keys, because the launcher
 * cannot raise conditions.
 *
 * Tests  tests/system/agent/pending_settings_test.py
 */
#ifndef COMMON_DAEMON_PENDING_KEYS_H
#define COMMON_DAEMON_PENDING_KEYS_H

#include "daemon.h"

/* Raises or clears the condition according to d->config->changes. `of_launcher`
 * lists the launcher's keys, and comes from `awaited` in struct
 * configuration_state. */
void pending_keys_show(const struct daemon *, struct slice of_launcher);

#endif
