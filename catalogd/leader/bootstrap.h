/*
 * Starting a new cluster with bootstrap or bootstrap_expect.
 *
 * Source  docs/consul/raft.md 5
 */
#ifndef CATALOGD_BOOTSTRAP_H
#define CATALOGD_BOOTSTRAP_H

#include "common/base/arena.h"

struct catalogd;
struct candidate;

struct bootstrap {
	bool is_over;	   /* done, or not needed */
	bool has_searched; /* gossipd has looked for a cluster */
	struct arena arena;
	struct candidate *candidates; /* in the arena */
	size_t count;
	size_t left; /* missing answers; 0 if no round is running */
};

void bootstrap_open(struct catalogd *);
/* Start the cluster if it is time. Called after each change of a member or of
 * the Raft state. */
void bootstrap_check(struct catalogd *);
/* raftd has reported an empty log, which with -dev it has after each restart.
 */
void bootstrap_reopen(struct catalogd *);

#endif
