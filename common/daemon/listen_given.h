/*
 * Listening sockets that outlive the daemon, so that clients wait while it
 * restarts instead of being refused. There are two kinds.
 *
 * Held        httpd and dnsd give copies of the sockets that they have opened
 *             to systemd, the launcher or the keeper, and the replacement gets
 *             them back. A held socket that it cannot use is closed
 * Activation  the sockets of a socket unit, with which a daemon needs no
 *             capability for ports below 1024. One that the daemon does not use
 *             is an error, because its clients would wait for ever
 *
 * Sockets are found by the address that they are bound to, in any order.
 *
 * Source  sd_listen_fds(3); systemd.socket(5); FDSTORE=1 in sd_notify(3)
 */
#ifndef COMMON_LISTEN_GIVEN_H
#define COMMON_LISTEN_GIVEN_H

#include <stdbool.h>
#include <sys/socket.h>

/* Close all other descriptors above standard error that we were started with.
 * Call this first. */
void listen_given_close_others(void);
/* Read $LISTEN_FDS, if $LISTEN_PID says that it is meant for us, and make the
 * sockets non-blocking and closed on exec. fatal() if a descriptor of a socket
 * unit is not a listening socket. `notify` leads to the holder (notify.h). */
void listen_given_read(int notify);
/* Add a held socket that did not come by $LISTEN_FDS. */
void listen_given_add_held(int fd);
/* Returns the socket that is bound to this address, or -1. */
int listen_given_take(const struct sockaddr *, socklen_t size, int type);
/* Like listen_given_take(), but leaves the socket for that. */
int listen_given_peek(const struct sockaddr *, socklen_t size, int type);
/* Is this a socket that a predecessor has opened? */
bool listen_given_is_held(int fd);
/* Close the held sockets on this port that were not taken, and ask the holder
 * to do so. Returns false if the port never had such a socket. */
bool listen_given_free_port(int port, int type);
/* Close the held sockets that were not taken. If others were not taken, fatal()
 * with their addresses. */
void listen_given_check(void);
/* Give the holder the listening sockets among our descriptors, except those of
 * socket units. Call this when all are open. */
void listen_given_store(void);
/* Offer the same sockets again, for a holder that was restarted. */
void listen_given_store_again(void);

/* Is this a stream socket that listens, or a UDP socket without a peer? */
bool listen_is_listener(int fd);

#endif
