/*
 * Carries the state of a shared check over to its new row when the catalog
 * renames it or its instance.
 *
 * A batch shows a renaming as one check that goes and another that comes. The
 * old row goes first, because batches are sorted by ID and the new ID begins
 * with the old one. The new row may be in a later batch, so the state of each
 * check that goes is kept for RENAMING_WAIT. It is found by the old IDs and the
 * instance's address, so no address inherits the state of another.
 *
 * Source  docs/use/shared-services.md
 * Tests   tests/healthd/shared_checks_test.c
 */
#ifndef HEALTHD_RENAMING_H
#define HEALTHD_RENAMING_H

#include <sys/queue.h>

#include "local.h"

#define RENAMING_WAIT SECONDS(60)
/* Heartbeats wait in catalogd until the new row is here. So no TTL ends within
 * this time after that. */
#define RENAMING_GRACE SECONDS(2)

struct renamings {
	struct table by_key;		/* owns the rows */
	TAILQ_HEAD(, renaming) by_time; /* the same, with the oldest first */
};

void renamings_init(struct renamings *);
/* Forget the states that have waited too long. INSTANT_NEVER frees all. */
void renamings_expire(struct renamings *, struct instant now);
/* Start the TTLs among them again, as for the checks that have a row. */
void renamings_extend(struct renamings *, struct instant now);

/* Keep the state of a check that is about to go. Its service must still have
 * the address with which the check has run. */
void renaming_begin(struct renamings *, const struct local *,
    const struct local_check *, struct instant now);
/* Give a new row the state that it had under its earlier IDs, if there is any.
 * `instance` and `from` describe the row in a batch. */
void renaming_finish(struct renamings *, struct local *, struct local_check *,
    const struct shared_instance *instance, const struct shared_check *from,
    struct instant now);

#endif
