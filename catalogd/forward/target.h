/* Reads from a request where it must be answered. */
#ifndef CATALOGD_TARGET_H
#define CATALOGD_TARGET_H

#include "common/ipc/ipc.h"

struct catalogd;

enum where {
	BY_KIND,
	ANYWHERE,  /* every server answers */
	AT_LEADER, /* the leader answers, although it is a read */
};

/* It points into the request. */
struct target {
	enum where where;
	struct slice datacenter; /* as the request names it */
	struct slice remote;	 /* the same, but empty if that is ours */
	const struct query_options *options; /* NULL if it has none */
};

/* Find these fields in the requests of all methods (struct forward_method). */
void targets_init(struct catalogd *);
struct target target_of(
    const struct catalogd *, enum method, const void *request);
/* Returns whether only the leader or another datacenter can answer. */
bool target_is_beyond_followers(const struct target *);
/* Returns whether the caller has allowed the server to wait for a change. */
bool target_may_block(const struct target *);

#endif
