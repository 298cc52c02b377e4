/*
 * Decides whether the sockets of listen.h accept IPv4, IPv6 or both.
 *
 * As in Go, 0.0.0.0 and `::` each accept both families, with one AF_INET6
 * socket. If the list of addresses for the port has both families, it is called
 * mixed, and each address accepts only its own family. 0.0.0.0 also accepts
 * only IPv4 if the kernel has no IPv6, or if another program has the IPv6 port.
 */
#ifndef COMMON_LISTEN_FAMILIES_H
#define COMMON_LISTEN_FAMILIES_H

#include "common/config/config.h"

/* Returns whether the list has addresses of both families. */
bool listen_is_mixed(const struct config_addresses *);
/* Returns AF_INET or AF_INET6. */
int listen_family(int fd);
/* Returns a second socket, for IPv6, if `fd` is an inherited socket for 0.0.0.0
 * that accepts only IPv4. Otherwise returns -1. Replacing `fd` with a socket
 * for both families would reset the clients that wait in its backlog. If `fd`
 * comes from a socket unit, the second socket must come from that unit too. */
int listen_twin(int fd, int port, bool is_udp, bool is_mixed);

#endif
