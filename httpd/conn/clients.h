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

/* What a connection counts as. */
enum client_use {
	CLIENT_HTTP,
	CLIENT_GRPC,
	CLIENT_SURPLUS, /* HTTP beyond the limit */
	CLIENT_USE_COUNT,
};

struct clients *clients_new(void);
/* Add a connection from this address. Returns NULL if the address already has
 * `most` of this use. 0 is no limit, and Unix sockets have none. */
struct client *clients_enter(struct clients *, const struct sockaddr_storage *,
    enum client_use, unsigned most);
struct slice client_address(const struct client *);
size_t *client_held(struct client *); /* for its accounts (budget.h) */
void clients_leave(struct clients *, struct client *, enum client_use);

#endif
