/*
 * What other servers have told this agent of their state, and the stamps of
 * answers that came from them.
 *
 * For each bucket we remember the entry that a ticket has named, and raise the
 * bucket on our generation page when a ticket names another. So httpd may send
 * a cached answer to a default read if its stamps have outlived a Views.Check
 * that began after the read.
 *
 * Tests  tests/catalogd/told_test.c
 */
#ifndef CATALOGD_TOLD_H
#define CATALOGD_TOLD_H

#include "followed.h"
#include "ledger.h"

struct told {
	uint64_t history, rules;
	uint64_t floor;	    /* the last entry that any server has shown */
	uint64_t confirmed; /* the last one that the leader has shown */
	uint64_t resets;    /* how often all of this was forgotten */
	uint64_t writes[REALM_COUNT]; /* that have passed through this agent */
	/* So many of these lie at or before that entry. */
	uint64_t checked[REALM_COUNT], checked_at[REALM_COUNT];
	uint64_t changed[GENPAGE_BUCKETS];
};

/* Take in a ticket. `is_leaders`: it answers a read that may not be stale. */
void told_hear(struct catalogd *, const struct view_ticket *, bool is_leaders);
/* The servers have another state than the one that was told. */
void told_reset(struct catalogd *);
/* Returns the last change that was told for the buckets of a ticket. */
uint64_t told_changed(const struct catalogd *, const struct view_ticket *);
/* Stamp the answer that a ticket was for. */
void told_stamp(struct catalogd *, struct call *, const struct view_ticket *);
/* A call of this method is about to be answered. If it was a write, later reads
 * must show it. */
void told_write(struct catalogd *, enum method);
/* Returns whether the entry of a write is unknown, and the leader could tell.
 */
bool told_has_unchecked_writes(const struct catalogd *, enum realm);

/* --- For calls that are forwarded. --- */

/* Ask for a ticket, if one is of use. Returns whether the call was marked. */
bool told_ask(struct catalogd *, struct call *, const void *request);
/* Answer a marked call or a Views.Check with the reply of another server. */
void told_answer(struct catalogd *, struct call *, const void *request,
    const struct answer *);

#endif
