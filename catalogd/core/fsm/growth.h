/*
 * Decides whether a log entry fits into the quota of the state.
 *
 * Far below the quota, the growth is estimated from the size of the entry. Near
 * the quota, the entry is applied to a copy of the state. That shows exactly
 * what it adds, whatever its type.
 *
 * Ordinary data is admitted until the state has reached the quota. Above the
 * quota lies a reserve, and the claim of a row (enum claim) says how much of it
 * the row may use. Three quarters are for the write that crosses the quota, and
 * for what keeps services running: registrations of members, the output of
 * checks, maintenance, floors, sessions, locks and logins. Intentions that deny
 * may take an eighth more. The last eighth is for operators, so that they can
 * still deny a caller and replace its token after it has filled the state.
 *
 * Writes that add nothing are admitted at any size.
 *
 * Tests  tests/catalogd/growth_test.c
 */
#ifndef CATALOGD_GROWTH_H
#define CATALOGD_GROWTH_H

#include "fsm.h"

/* The circumstances in which one write is judged. */
struct headroom {
	size_t quota;
	size_t pending;	    /* bytes that writes in flight may still add */
	bool has_others;    /* there are writes in flight */
	bool is_operator;   /* the caller has acl:write or operator:write */
	bool is_for_member; /* it is a registration on a member's node */
};

/* Returns the quota with its reserve. */
size_t growth_ceiling(size_t quota);

/* Returns whether this entry may be proposed, and in `charge` how much it may
 * add. `request` is what the entry encodes. The state does not change. */
bool growth_admits(const struct state *, const struct headroom *,
    struct slice entry, const void *request, size_t *charge);

/* Cut the output of a registration's checks to its stored length if the reserve
 * cannot hold more, so that their status is still admitted. The list of checks
 * is changed. */
void growth_cut_outputs(const struct state *, const struct headroom *,
    struct register_request *, struct arena *);

#endif
