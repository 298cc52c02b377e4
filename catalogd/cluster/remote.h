/*
 * Calls to other datacenters, through the servers that router.h chooses.
 *
 * Twice   if a server fails, the call goes to the next one, provided that it
 *	   is a read, or certainly had no effect. Consul gives the error to the
 *	   user
 * Loops   each request gets an extra field, which Consul skips. Our servers do
 *	   not send a request with that field across the WAN again
 * Source  docs/consul/datacenters.md 5, 6, 14
 * Tests   tests/system/gossip/datacenters_test.py, wan_faults_test.py
 */
#ifndef CATALOGD_REMOTE_H
#define CATALOGD_REMOTE_H

#include "router.h"

/* The caller zeroes it and sets the members up to `arg`. */
struct remote {
	struct catalogd *owner; /* lent */
	struct arena *arena;	/* lent */
	struct instant deadline;
	struct slice datacenter;
	enum method method;
	/* Called once, never before remote_ask() returns. Every failure is
	 * ERR_REFUSED, with the text for the user. */
	answer_fn *done;
	void *arg;
	struct slice address; /* of the server that was asked last */
	/* private to remote.c */
	LIST_ENTRY(remote) entry;
	struct wan_server *server; /* lent; NULL if it has left the pool */
	struct slice body;
	struct slice why; /* the last failure */
	uint64_t ask;
	unsigned tries;
	ev_timer refusal;
};

/* `request` is of the method's type, and is copied. */
void remote_ask(struct remote *, const void *request);
/* Give up, unless the answer has come. `done` is not called. */
void remote_cancel(struct remote *);
/* Answer a call with the reply of another datacenter. */
void remote_forward(struct catalogd *, struct call *, struct slice datacenter);

/* The server is down: send its repeatable calls to another one. */
void remote_move(struct wan_server *);
/* The server is about to be freed. Its calls go on, because a server that
 * leaves still answers them. */
void remote_detach(struct wan_server *);

#endif
