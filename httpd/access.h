/*
 * Logs requests: failed ones always, all of them with -log-level debug. Tokens
 * are never logged.
 *
 * Source  Consul's agent.http: "Request finished", "Request error"
 */
#ifndef HTTPD_ACCESS_H
#define HTTPD_ACCESS_H

#include "common/base/clock.h"
#include "httpd/core/parse.h"

/* The request that a connection serves now; zeroed at first, and reused for the
 * next request. */
struct access {
	struct buf what; /* method, target */
	size_t path_at;
	size_t query_at;
	struct instant begun;
};

void access_begin(struct access *, const struct head *);
/* `fd` is the client's socket. */
void access_error(const struct access *, int fd, struct slice why);
void access_end(const struct access *, int fd);
void access_deinit(struct access *);
/* Append the address and port of a client, "@" for one of a Unix socket. */
void access_put_peer(struct buf *out, int fd);

#endif
