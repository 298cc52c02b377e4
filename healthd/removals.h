/*
 * Takes deregistered services and checks out of the table before their files
 * are deleted, and remembers them until that has succeeded. So a registration
 * that waited before the call does not bring its entry back, and a caller who
 * got an error can repeat the call, although the table lacks the ID.
 *
 * Tests  tests/system/catalog/frozen_checks_test.py
 */
#ifndef HEALTHD_REMOVALS_H
#define HEALTHD_REMOVALS_H

#include "healthd/core/local.h"

struct healthd;

struct removal {
	struct row row;	      /* must be first; holds the ID */
	struct arena arena;   /* of the ID and the name */
	struct slice name;    /* of its service, by which rights go */
	struct instant asked; /* when the call began */
};

/* In all functions, `is_check` says whether the ID is that of a check. */

/* Removes an entry of the agent's table, which must be there. */
void removals_add(
    struct healthd *, bool is_check, struct slice id, struct instant asked);
/* Returns NULL if no removal of this ID is unsaved. */
const struct removal *removals_find(
    const struct healthd *, bool is_check, struct slice id);
/* Forgets a removal that is saved, unless a later call has asked for it. */
void removals_end(
    struct healthd *, bool is_check, struct slice id, struct instant asked);
/* Call this when a registration has entered the table. It removes the entries
 * that were deregistered after that call began. */
void removals_follow(struct healthd *, struct instant registered);

#endif
