/*
 * The record of who makes a call, and of what was decided about it. dispatch.c
 * fills it in, and judge.c answers from it. All other code uses judge.h.
 */
#ifndef CATALOGD_ACL_TRIAL_H
#define CATALOGD_ACL_TRIAL_H

#include "audit.h"
#include "resolve.h"

/* In the arena of its call. Every call has one if ACLs are on, and none
 * otherwise. */
struct trial {
	struct resolving resolving;
	struct call *call;
	const void *request;
	call_fn *then; /* runs once the call is authorized */
	struct slice secret;
	struct identity *caller; /* a reference, or NULL */
	uint64_t generation;	 /* in which the caller was resolved */
	bool has_changed;
	bool is_authorized; /* false again while the call is judged anew */
	struct right missing;
	struct slice words; /* of the refusal */
	bool is_denied;
	bool sees_shared_sessions;
	struct buf granted; /* struct right, not yet in the audit log */
};

/* Give a call its record. From now on it has only the rights of its caller, and
 * none before that is set. */
struct trial *judge_open(struct catalogd *, struct call *);
/* The call ends: log what is left to log, and release the caller. */
void judge_close(struct call *);
/* Set or replace the caller, and take a reference to it. */
void judge_set_caller(struct trial *, struct identity *);
/* Mark the call as authorized, and log the rights that it has used. */
void judge_admit(struct trial *);

#endif
