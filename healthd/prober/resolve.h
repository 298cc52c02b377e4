/*
 * Looks names up without libcurl, which does not tell their addresses.
 *
 * Each lookup has a thread, so a slow name delays no other. Questions about the
 * same name share a lookup. It cannot be stopped, and so may outlast them all.
 *
 * Limits  LOOKUPS_MAX names at a time; a question about a further one fails
 */
#ifndef HEALTHD_PROBER_RESOLVE_H
#define HEALTHD_PROBER_RESOLVE_H

#include <ev.h>
#include <sys/queue.h>

#include "common/base/clock.h"
#include "common/base/ip.h"

#define LOOKUPS_MAX 256

struct lookup;

struct resolver {
	struct ev_loop *loop;	     /* lent */
	LIST_HEAD(, lookup) lookups; /* owned */
	size_t count;
};

/* Gets the addresses of the host, or none if the lookup has failed or is late.
 * They are lent for the call. */
typedef void resolved_fn(void *arg, const struct ip *, size_t count);

struct question {
	LIST_ENTRY(question) entry;
	struct resolver *resolver; /* lent; NULL unless the question is open */
	ev_timer late;
	resolved_fn *done;
	void *arg;
};

/* Find the addresses of a host. If it is an address itself, in any spelling
 * that the C library knows, the callback is called before this returns. */
void resolve_start(struct resolver *, struct question *, const char *host,
    struct duration patience, resolved_fn *, void *arg);
/* Drop the callback, if the question is open. */
void resolve_cancel(struct question *);

#endif
