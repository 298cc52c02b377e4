/*
 * Reports to `proconsul daemon keeper`, which does for daemons of supervisord
 * what the launcher does for its children (proconsul/launcher/daemon_keeper.c).
 *
 * Protocol  $NOTIFY_SOCKET names KEEPER_SOCKET. A daemon sends KEEPER_START and
 *           its name there, with one end of a socket pair. The answer on that
 *           pair is the value for $WATCHDOG_USEC, with the held sockets
 *           (listen_given.h). The rest is as with systemd (notify.h)
 */
#ifndef COMMON_DAEMON_KEEPER_H
#define COMMON_DAEMON_KEEPER_H

#include "common/base/wiring.h"

#define KEEPER_SOCKET "keeper" /* in the run directory */
#define KEEPER_START  "X_START="

/* Wait some seconds for the keeper's answer; without one, warn and go on. */
void keeper_join(enum daemon_id);

#endif
