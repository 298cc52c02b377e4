/*
 * Remembers for a minute what one machine has removed from another through the
 * plain ID of a shared instance or check.
 *
 * Many programs deregister their ID before they register it. A machine that is
 * new has no replica of its own, so its removal reaches another (replicas.h).
 * Only its registration shows that it was no operator, and the leader then puts
 * that replica back (sharing/undo.c). These notes are not part of the state.
 *
 * Limits  REMOVALS_MAX notes and REMOVALS_BYTES_MAX; the oldest gives way
 * Time    a search visits all notes
 * Tests   tests/catalogd/removals_test.c
 */
#ifndef CATALOGD_CORE_REMOVALS_H
#define CATALOGD_CORE_REMOVALS_H

#include <bsd/sys/queue.h>

#include "common/base/clock.h"
#include "placement.h"

#define REMOVAL_KEPT_S	   60
#define REMOVALS_MAX	   1024
#define REMOVALS_BYTES_MAX (16 * 1024 * 1024)

/* A note about one instance. It has the copy from before the first removal,
 * since a program that removes the check first leaves an instance without one.
 */
struct removal {
	TAILQ_ENTRY(removal) entry;
	struct arena arena;	    /* has all that the members point to */
	struct instant time;	    /* of the last removal */
	struct shared_entry copy;   /* an "adopt" with the given IDs */
	struct noted_check *checks; /* one for each of the copy */
	bool is_gone;	      /* another machine has removed or replaced it */
	struct slice remover; /* the caller that has removed it, or empty */
};

struct removals {
	TAILQ_HEAD(, removal) notes; /* owned; the oldest first */
};

void removals_init(struct removals *);
void removals_clear(struct removals *);
void removals_drop(struct removals *, struct removal *);
/* Drop the notes that are too old. */
void removals_expire(struct removals *, struct instant now);
/* Drop the oldest notes while there are too many. Returns whether it did. */
bool removals_trim(struct removals *);

/* Follow an entry that is about to be applied to this state. */
void removals_foresee(struct removals *, const struct state *, struct arena *,
    const struct shared_entry *, struct instant now);
/* Returns the note about the instance in a row, or NULL. */
struct removal *removals_find(const struct removals *, const struct state *,
    struct arena *, const struct row *);

/* Returns whether an entry removes the noted instance, or a check that it has
 * lost, on purpose: as ID@ADDRESS, or from the instance's own machine. */
bool removal_is_confirmed(const struct removal *, const struct shared_entry *);
/* Returns whether the caller of an entry registers an ID for itself through
 * which it has made this removal. */
bool removal_is_revoked(const struct removal *, const struct state *,
    struct arena *, const struct shared_entry *);
/* Returns the entry that puts back what is still missing. It has no checks if
 * nothing is. It points into the note, which is to be dropped once the entry
 * is proposed. */
struct shared_entry removal_undo(
    struct removal *, const struct state *, struct arena *);

#endif
