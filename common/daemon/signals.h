/*
 * Decides by their sender whether a daemon obeys SIGTERM and SIGUSR1.
 *
 * Supervisors send signals to all processes of an agent at once (KillMode= of
 * systemd, stopasgroup of supervisord, dumb-init), but only the launcher knows
 * whether the agent has to leave its cluster before it ends. So a daemon with a
 * launcher obeys these signals only from the launcher, or if they were sent by
 * sigqueue(3), as `proconsul daemon` does. After a SIGTERM from anybody else it
 * asks the launcher to restart it; the launcher does so unless the agent ends.
 *
 * A daemon without a launcher obeys everybody.
 */
#ifndef COMMON_DAEMON_SIGNALS_H
#define COMMON_DAEMON_SIGNALS_H

#include <ev.h>
#include <sys/types.h>

/* Call this before the first signal_start(). `launcher` is 0 if there is none;
 * `notify` is the launcher's socket, see notify_open(). */
void signals_init(pid_t launcher, int notify);
/* Like ev_signal_start(), but ignores a signal that the launcher has not sent,
 * unless there is no launcher. */
void signal_start(struct ev_loop *, ev_signal *);

#endif
