/*
 * The core's timers: a heap of entries, ordered by when they are due. Each
 * entry is embedded in the struct that it belongs to.
 *
 * Ownership  entries are lent by their owner, who clears them before it is
 *            freed
 * Time       the event loop needs a single timer, for agenda_first()
 */
#ifndef HEALTHD_AGENDA_H
#define HEALTHD_AGENDA_H

#include "common/base/clock.h"

enum agenda_kind {
	AGENDA_RUN,    /* run a check, or let its TTL expire */
	AGENDA_OUTPUT, /* push a check's new output */
	AGENDA_HOLD,   /* end the hold of a flapping check */
	AGENDA_REAP,   /* deregister services that are critical for too long */
	AGENDA_DEFERRAL, /* push a row that a limit has held back */
	AGENDA_SYNC,	 /* compare with the catalog */
};

struct agenda_entry {
	struct instant due;
	size_t place; /* in the heap, from 1; 0 if not in it */
	enum agenda_kind kind;
	void *owner; /* lent */
};

struct agenda {
	struct agenda_entry **heap; /* owned; entries lent */
	size_t count;
	size_t capacity;
};

void agenda_deinit(struct agenda *);
/* Add the entry, or change its time. */
void agenda_set(struct agenda *, struct agenda_entry *, struct instant due);
void agenda_clear(struct agenda *, struct agenda_entry *);
bool agenda_has(const struct agenda_entry *);
/* INSTANT_NEVER if the agenda is empty. */
struct instant agenda_first(const struct agenda *);
/* Take out the first entry that is due by `now`; NULL if there is none. */
struct agenda_entry *agenda_next(struct agenda *, struct instant now);

#endif
