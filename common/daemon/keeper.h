/*
 * Registers a daemon with `proconsul daemon keeper`. The keeper does for
 * daemons under supervisord what the launcher does for its children
 * (proconsul/launcher/keeper.c).
 *
 * Protocol  $NOTIFY_SOCKET names KEEPER_SOCKET. A daemon sends KEEPER_START and
 *           its name there, with one end of a socket pair. The keeper answers
 *           on that pair with the value for $WATCHDOG_USEC and the sockets that
 *           it holds (listen_given.h). Later messages are the same as under
 *           systemd (notify.h)
 */
#ifndef COMMON_DAEMON_KEEPER_H
#define COMMON_DAEMON_KEEPER_H

#include "common/base/wiring.h"

#define KEEPER_SOCKET "keeper" /* in the run directory */
#define KEEPER_START  "X_START="
/* The error if somebody else serves the configuration in a run directory. */
#define KEEPER_UNWANTED                                                \
	"%s is in use by another supervisor, such as systemd with "    \
	"proconsul.target. First stop the agent that runs under that " \
	"supervisor"

/* Sends KEEPER_START, and waits some seconds for the answer. If none comes, it
 * logs a warning and the daemon starts without the keeper. */
void keeper_join(const char *run_dir, enum daemon_id);

#endif
