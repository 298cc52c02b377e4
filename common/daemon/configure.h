/*
 * Gives a daemon its configuration. daemon.h has daemon_reload().
 *
 * A daemon that has a reader starts with what was accepted last, and only a
 * reload makes the reader look at the files (configuration.h). While the last
 * reload stands refused, the metrics page has the reason.
 */
#ifndef COMMON_DAEMON_CONFIGURE_H
#define COMMON_DAEMON_CONFIGURE_H

#include "daemon.h"

/* Connect to the reader of the configuration, if there is one. */
void configure_connect(struct daemon *);
/* Set d->config; fatal() on failure. */
void configure_start(struct daemon *);
/* Show a refusal from before our start, and the keys that wait for a restart,
 * once the metrics page is open. */
void configure_show(struct daemon *);
/* End the start with this error of the configuration, and say where it is. */
void configure_fatal(const struct daemon *, struct buf *why)
    __attribute__((noreturn));
/* Reload, and log a refusal. */
void configure_hang_up(struct daemon *);
/* Take the result of a reload that another daemon has asked for. Returns false
 * if that was refused. */
bool configure_follow(struct daemon *);
/* Returns whether the configuration in use is one that a reader has accepted.
 */
bool configure_is_accepted(void);

#endif
