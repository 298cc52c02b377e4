/*
 * A call of the API that changes a service or a check at a server, on its way
 * to the leader or to the agent's own table. Only the files shared_*.c use it.
 */
#ifndef HEALTHD_SHARED_CHANGE_H
#define HEALTHD_SHARED_CHANGE_H

#include "grant.h"
#include "healthd.h"
#include "healthd/core/claim.h"
#include "locate.h"

/* The parts that all such requests have. The ID is that of the service or check
 * that is registered or changed, or that of the service that gets a check. */
struct subject {
	bool is_check;
	struct slice id;
	struct slice token;
	const struct agent_sender *sender; /* lent by the request */
	struct grant grant;
};

/* It is in the arena of its call. */
struct change {
	struct healthd *healthd; /* lent */
	struct call *call;
	const void *request;
	own_change_fn *own;
	struct subject subject;
	/* The claim that counts, now that the token's rights are known. */
	enum claim_kind claim;
	bool may_write_own; /* the token may write the entry of that claim */
	bool replaces_own;  /* the agent's service goes if the leader agrees */
	struct shared_caller caller;
	enum method method; /* these two are the request to the leader */
	struct slice body;
	unsigned tries;
};

/* --- shared_calls.c --- */
struct subject subject_of(
    const struct healthd *, struct call *, const void *request);
/* Returns the caller as the leader knows it. */
struct shared_caller caller_of(
    const struct healthd *, const struct agent_sender *, struct arena *);
/* Returns whether a leader's error says that it cannot share services. */
bool sharing_is_unsupported(struct slice error);
/* Find the caller's claim. Returns false if it has answered the call with a
 * question about the token. */
MUST_CHECK bool change_claim(struct change *);
/* Ask the leader for an entry. If its subject is not the cluster's, this ends
 * with change_keep(). */
void change_apply(struct change *, struct shared_entry);
/* Carry out the change in the agent's own table. */
void change_keep(struct change *);
/* Call this after waiting for an answer. Returns true if the agent's entry is
 * moving or has moved meanwhile, and the call has been started again. */
bool change_restarts(struct change *);

/* --- shared_register.c --- */
/* Decide whether a new instance is shared, and register it. */
void change_register(struct change *);
/* Locate the address of an instance for its caller, as locate() does. The
 * prober is asked only for a local caller or a name, so `done` may run at once.
 */
void instance_locate(struct healthd *, const struct agent_sender *,
    struct slice address, locate_fn *done, void *arg);
/* Returns whether the caller has registered itself. */
bool location_is_callers(const struct location *);

#endif
