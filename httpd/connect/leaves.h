/*
 * The leaf certificates of Connect that this agent hands out, with their keys.
 *
 * A worker makes each key, which stays in memory; the servers see only a
 * signing request. A few leaves are signed at a time and the others wait in a
 * queue, so that a crowd on one agent stays within the servers' rate limit.
 *
 * Renewal  at a random moment between 60 and 90 % of the lifetime, and within
 *          30 seconds after the authority changes its key. A leaf that nobody
 *          has asked for since it was signed is dropped instead
 * Time     the lifetime counts from the arrival of a certificate, so our clock
 *          may differ from that of the servers. But a leaf that is not valid by
 *          our clock is renewed early (common/tls/renewal.h)
 * Errors   while renewals fail, the old certificate serves until it expires
 * Bounds   AGENT_CACHE_ENTRIES_MAX, besides the leaves that requests wait for
 * Source   docs/consul/connect.md 3
 * Tests    tests/system/mesh/leaf_test.py
 */
#ifndef HTTPD_LEAVES_H
#define HTTPD_LEAVES_H

#include "httpd/ask/reply.h"

struct leaf;
struct leaves;

struct leaf_name {
	struct slice service;
	struct slice datacenter;
	struct slice token;
	struct slice_list dns_names; /* of an ingress gateway */
	/* One leaf serves all tokens, which the caller must have had judged. It
	 * is signed with the token of the last waiter. If that is refused, the
	 * waiters get the error, and a valid leaf stays. */
	bool is_shared;
};

struct leaf_cert {
	struct reply *reply; /* an issued_cert with its key, or NULL; lent */
	uint64_t index;
	struct duration age;
};

struct leaf_waiter {
	LIST_ENTRY(leaf_waiter) link;
	bool is_waiting;
	/* Called once, with the next certificate or else an error. It must not
	 * call functions of this file. */
	void (*wake)(void *arg, struct reply *, struct slice error);
	void *arg;
};

/* Returns NULL if Connect and xDS are off. Loads libcrypto, so it must be
 * called before privsep_drop(). */
struct leaves *leaves_new(struct httpd *);
/* Returns the valid certificate of this name, if there is one. */
struct leaf_cert leaves_get(struct leaves *, const struct leaf_name *);
/* Wait for the next certificate of this name, which may be its first. */
void leaves_wait(
    struct leaves *, const struct leaf_name *, struct leaf_waiter *);
void leaves_cancel(struct leaf_waiter *);

#endif
