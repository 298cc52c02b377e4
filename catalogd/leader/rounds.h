/*
 * The leader's rounds over all members and all nodes. They repair what no
 * notice of gossipd has told, such as the changes under an earlier leader.
 *
 * A round that finds nothing to do would find nothing the next time either. So
 * later rounds visit only the servers, until a member changes, or a row that a
 * round reads.
 *
 * Time   a turn of the event loop visits ROUND_STEP_MAX members or nodes, so
 *        requests are answered in between. A round pauses while as many writes
 *        of reconcile.c are open, so that users' writes do not queue behind it
 * Tests  tests/catalogd/members_test.c, reconcile_test.c
 */
#ifndef CATALOGD_ROUNDS_H
#define CATALOGD_ROUNDS_H

#include <ev.h>

#include "catalogd/cluster/members.h"

#define ROUND_STEP_MAX 256

struct catalogd;
struct row;

enum round_phase {
	ROUND_NONE,
	ROUND_MEMBERS, /* brings each member into the catalog */
	ROUND_CLIENTS, /* counts the healthy clients that are no members */
	ROUND_NODES,   /* deregisters the nodes that are no members */
};

/* The count of the nodes of a restored snapshot that may still join. */
struct awaited {
	ev_timer timer; /* runs while there are any */
	bool is_counting;
	struct buf from; /* the key of the next node */
	size_t count;
	struct buf first; /* the name of one of them */
};

struct rounds {
	enum round_phase phase;
	struct instant begun;
	struct member *next; /* lent */
	struct buf from;     /* the key of the next node */
	bool is_moving_in;   /* this round follows such a restore (leader.h) */
	bool is_in_sync; /* no action or change since the last full round began
			  */
	bool may_reap;
	size_t client_count;
	size_t unknown_count; /* of those clients */
	bool spares_clients;
	struct awaited awaited;
};

/* Let the next round visit all members and nodes. */
static inline void
rounds_want_full(struct rounds *r)
{
	r->is_in_sync = false;
}

/* Begin a round and take its first step, unless one is running. */
void rounds_begin(struct catalogd *);
void rounds_stop(struct catalogd *);
void rounds_turn(struct catalogd *);
/* Note a row that an entry has written or removed. */
void rounds_note_row(struct catalogd *, const struct row *);
/* Start or stop showing the awaited nodes in `status`, after a restore. */
void rounds_grace_reset(struct catalogd *);

#endif
