/* Tells the listeners of gRPC when to slow down. conns.c implements it. */
#ifndef HTTPD_CONN_ARRIVALS_H
#define HTTPD_CONN_ARRIVALS_H

#include <stdbool.h>

struct conns;

/* Returns whether many handshakes wait for httpd, or so many connections of
 * gRPC have no call yet that further ones would soon displace them. */
bool conns_are_crowded(struct conns *);

#endif
