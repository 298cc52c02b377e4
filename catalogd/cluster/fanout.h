/*
 * Asks several servers at once, decodes their replies, and counts the answers
 * that are missing. The user chooses the servers, and may ask further ones at
 * any time.
 *
 * Order      no callback runs before fanout_ask() has returned. So after its
 *	      first calls the user must itself check whether it has made any
 * Ownership  the struct and its arena must stay until `left` is 0. Then
 *	      `on_progress` may free them
 * Tests      tests/system/status/top_test.py
 */
#ifndef CATALOGD_FANOUT_H
#define CATALOGD_FANOUT_H

#include "common/ipc/ipc.h"

struct catalogd;

/* Takes the answer of one server. `reply` is in the arena of the fanout. It is
 * NULL if the call has failed, or if the reply is malformed. */
typedef void fanout_fn(void *arg, const void *reply, const struct answer *);

struct fanout {
	struct catalogd *owner; /* lent */
	struct arena *arena;	/* lent; for the calls and their replies */
	/* Runs after each `on_answer`, when `left` has gone down. */
	void (*on_progress)(void *arg);
	void *arg;
	size_t left; /* answers that are missing */
};

struct fanout_call {
	enum method method;
	const void *request; /* of the method's type */
	const struct type *reply_type;
	struct duration deadline;
	fanout_fn *on_answer;
};

/* Ask the server at `address` ("ip:port"). `arg` is for `on_answer`. */
void fanout_ask(struct fanout *, struct slice address,
    const struct fanout_call *, void *arg);
/* The same for our own raftd, which needs no connection. */
void fanout_ask_raftd(struct fanout *, const struct fanout_call *, void *arg);
/* Returns, for an operator, why a server has given no reply. The text is a
 * constant or in the arena. */
struct slice fanout_failure(const struct fanout *, const struct answer *);

#endif
