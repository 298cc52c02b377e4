/*
 * The source: the server that feeds the views of this client agent. It is the
 * first of the agent's servers (forward/servers.h).
 *
 * One pulse is always open there, which it answers within PULSE_WAIT. If the
 * pulse fails or is overdue, the next server becomes the source. One that has
 * no leader is left too, since it may be cut off.
 *
 * Tests  tests/cluster/views_test.py
 */
#ifndef CATALOGD_SOURCE_H
#define CATALOGD_SOURCE_H

#include <ev.h>

#include "common/ipc/ipc.h"

struct catalogd;

enum source_event {
	SOURCE_LEFT,	/* cancel all calls to it */
	SOURCE_FOUND,	/* a new one has answered */
	SOURCE_TROUBLE, /* is_down or is_leaderless has been set */
	SOURCE_UNFED,	/* the server runs Consul or an earlier release */
};

/* A state that counts only once it has lasted for a moment. */
struct trouble {
	bool is_lasting;
	ev_timer grace;
};

struct source {
	void (*on_event)(struct catalogd *, enum source_event);
	bool is_running;
	bool is_open; /* calls may be sent */
	struct buf address;
	uint64_t pulse; /* the open call, or 0 */
	bool has_leader;
	struct trouble down;	   /* no server answers */
	struct trouble leaderless; /* the source knows no leader */
	bool is_hopeful;   /* down, but a server has given a sign since */
	struct buf why;	   /* the last failure */
	unsigned failures; /* in a row */
	ev_timer retry;
	ev_timer respite; /* runs after a write that has succeeded in trouble */
	uint64_t servers_news;
	uint64_t writes; /* of `told`, for keys, which count all kinds */
	struct instant chosen, replied;
	struct instant heard;	/* the views show the leader's state of then */
	struct instant overdue; /* the next pulse */
	size_t outdated;   /* views that the new source has yet to confirm */
	size_t users;	   /* views; without any, the pulse ends */
	bool shows_leader; /* in answers */
};

void source_init(
    struct catalogd *, void (*on_event)(struct catalogd *, enum source_event));
/* Choose a source, unless that was done. Calls may follow at once. */
void source_start(struct catalogd *);
void source_turn(struct catalogd *);
/* Call the source, which must be open; otherwise as peer_ask_bytes(). */
uint64_t source_ask(struct catalogd *, enum method, struct slice body,
    struct duration deadline, answer_fn *done, void *arg);
/* The source has replied with this meta. */
void source_hear(struct catalogd *, const struct query_meta *);
/* A call has failed. If the way to the source is to blame, leave the source and
 * return true. */
bool source_blame(struct catalogd *, const struct answer *);
/* Leave a source that lags. */
void source_lags(struct catalogd *);
/* Leave a source that does not know views. */
void source_unfed(struct catalogd *);

/* Returns whether no server, or no leader, has been known for a while. */
bool source_is_troubled(const struct source *);
/* May a stale read be answered from a view? 0: at any age. */
bool source_allows(const struct catalogd *, struct duration max_stale);

#endif
