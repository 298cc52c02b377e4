/*
 * Looks up the addresses of host names. The system's resolver blocks, so each
 * lookup runs in its own thread.
 *
 * Source  getaddrinfo(3); Go's error texts
 * Tests   tests/system/gossip/join_names_test.py
 */
#ifndef GOSSIPD_RESOLVE_H
#define GOSSIPD_RESOLVE_H

#include "common/daemon/daemon.h"
#include "gossipd/core/message.h"

#define RESOLVE_ADDRESSES_MAX 64

struct resolved {
	struct endpoint addresses[RESOLVE_ADDRESSES_MAX]; /* without ports */
	size_t count;
	char why[640]; /* if there are none: "lookup db: no such host" */
};

typedef void resolve_fn(void *arg, const struct resolved *);

/* The sandbox allows reading the resolver's files as they were at our start,
 * but not new files that have replaced them. Lookups then fail, so we restart;
 * the new process retries the joins. Returns false if we do. */
bool resolve_check_files(struct daemon *);
/* `done` is called once, never before this returns. */
void resolve(struct ev_loop *, const char *host, resolve_fn *done, void *arg);

#endif
