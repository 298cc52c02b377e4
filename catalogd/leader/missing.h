/*
 * Tells gossipd whether healthd and raftd are missing (absence.h). gossipd
 * passes it on to the leader, which fails the node's serfHealth (reconcile.c).
 *
 * The notice Serf.Missing has a word for each daemon that we are sure of:
 * "healthd=missing raftd=present".
 *
 * Tests  tests/cluster/missing_test.py
 */
#ifndef CATALOGD_MISSING_H
#define CATALOGD_MISSING_H

#include <ev.h>

#include "common/daemon/absence.h"

struct catalogd;
struct edge;

#define MISSING_WATCHED 2

struct missing {
	struct absence of[MISSING_WATCHED];
	bool is_untold; /* gossipd lacks the present verdicts */
	ev_timer timer;
};

void missing_init(struct catalogd *);
void missing_turn(struct catalogd *);
void missing_on_peer(struct catalogd *, struct edge *, bool is_up);

#endif
