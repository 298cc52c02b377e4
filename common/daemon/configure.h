/*
 * Loads a daemon's configuration at its start and at each reload.
 * daemon_reload() is declared in daemon.h.
 *
 * A daemon that has a reader (configuration.h) starts with the configuration
 * that the reader accepted last. The reader takes up changed files only at a
 * reload. If the last reload was refused, the daemon's metrics page shows the
 * reason.
 */
#ifndef COMMON_DAEMON_CONFIGURE_H
#define COMMON_DAEMON_CONFIGURE_H

#include "daemon.h"

/* Connect to the reader of the configuration, if there is one. */
void configure_connect(struct daemon *);
/* Set d->config; fatal() on failure. */
void configure_start(struct daemon *);
/* Reports a reload that was refused before this daemon started, and the keys
 * that wait for a restart. Call this once the metrics page is open. */
void configure_show(struct daemon *);
/* Exits with this error in the configuration, and adds its place in the files
 * if that is known. */
void configure_fatal(const struct daemon *, struct buf *why)
    __attribute__((noreturn));
/* Handles SIGHUP: reloads the configuration, and logs a refusal. */
void configure_hang_up(struct daemon *);
/* Applies the result of a reload that another daemon has requested. Returns
 * false if that reload was refused. */
bool configure_follow(struct daemon *);
/* Returns whether the configuration in use is one that a reader has accepted.
 */
bool configure_is_accepted(void);

#endif
