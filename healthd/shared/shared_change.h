/*
 * A call of the API that changes a service or a check, on its way to the leader
 * or to the agent's own table.
 * shared_calls.c and shared_register.c choose the way.
 *
 * An ID may name a shared instance and an entry of the agent's own table.
 * core/id_owner.h says which of the two comes first. An entry that the token
 * may not write never does, so no team can block the IDs of another. If the
 * leader does not know the ID, the call is handled as without sharing, so the
 * errors keep their status and their first words.
 *
 * Tests  tests/system/sharing/shared_callers_test.py
 */
#ifndef HEALTHD_SHARED_CHANGE_H
#define HEALTHD_SHARED_CHANGE_H

#include "healthd/core/id_owner.h"
#include "shared_caller.h"

/* It is in the arena of its call. */
struct change {
	struct healthd *healthd; /* lent */
	struct call *call;
	const void *request;
	call_fn *restart;	/* handles the call anew */
	struct subject subject; /* zero for the maintenance of the node */
	bool may_be_shared;	/* if not, the owner does not matter */
	/* The owner that counts, now that the token's rights are known. */
	enum id_owner_kind owner;
	bool may_write_own; /* the token may write the agent's entry */
	bool replaces_own;  /* the agent's service goes if the leader agrees */
	struct shared_caller caller;
	enum method method; /* these two are the request to the leader */
	struct slice body;
	unsigned tries;
	/* The rest is for the agent's own table. */
	const struct shared_list *copy; /* that it replaces, or NULL */
	struct slice hint; /* ends the answer if the table lacks the ID too */
	bool has_taken_effect; /* before its turn */
	bool has_removed;      /* it has taken its entry out of the table */
	uint64_t departures;   /* of struct shared_move, when it was queued */
	struct queued_change queued;
	struct persist_wait wait;
};

/* Find the owner of the ID. Returns false if it has answered the call with a
 * question about the token. */
[[nodiscard]] bool change_claim(struct change *);
/* Send a request to the leader. If its subject is not the cluster's, this ends
 * with change_keep(). */
void change_send(struct change *, enum method, const void *request);
/* The same for a log entry, to which it adds the caller. */
void change_apply(struct change *, struct shared_entry);
/* Carry out the change in the agent's own table. */
void change_keep(struct change *);
/* Call this after waiting for an answer. Returns true if the agent's entry is
 * moving or has moved meanwhile, and the call has been started again. */
bool change_restarts(struct change *);

/* --- shared_hint.c --- */
/* Look for other machines' instances with the ID, which the leader does not
 * know for this caller. Then call `done`. */
void change_hint(struct change *, void (*done)(struct change *));

/* --- shared_register.c --- */
/* Decide whether a new instance is shared, and register it. */
void change_register(struct change *);

#endif
