/*
 * How many connections each client address has, and how much they hold.
 *
 * Source  limits.http_max_conns_per_client; docs/consul/http.md 1.11
 */
#ifndef HTTPD_CLIENTS_H
#define HTTPD_CLIENTS_H

#include <sys/socket.h>

#include "common/base/bytes.h"

struct clients;
struct client; /* one address, as long as it has a connection */

/* The limit (0: none) is lent, since a reload may change it. */
struct clients *clients_new(const unsigned *connections_max);
/* Add a connection from this address. Returns NULL if `is_limited` and the
 * address has reached the limit, against which only such connections count. */
struct client *clients_enter(
    struct clients *, const struct sockaddr_storage *, bool is_limited);
struct slice client_address(const struct client *);
size_t *client_held(struct client *); /* for its accounts (budget.h) */
void clients_leave(struct clients *, struct client *, bool is_limited);

#endif
