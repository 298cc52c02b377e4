/*
 * Finds the shared instances whose address and port another service has taken.
 *
 * A probe shows that somebody listens, but not who. The next pod at an address
 * listens before it registers, so the instance that has left is passing again by
 * then. Therefore a silence is remembered for TAKEOVER_MEMORY after the next
 * answer. If an instance with another ID arrives at that address and port in
 * this time, the silent one is taken, and the catalog holds it critical. That
 * applies only to an instance that has registered itself.
 *
 * Two living services may share a port. So an instance that has had the port
 * already takes nothing, and a registration or a heartbeat ends a silence.
 *
 * Pure: callers pass in `now`. IDs are the keys of shared_checks.h.
 *
 * Source  docs/use/shared-services.md
 * Tests   tests/healthd/takeover_test.c,
 *         tests/system/sharing/shared_moved_test.py
 */
#ifndef HEALTHD_TAKEOVER_H
#define HEALTHD_TAKEOVER_H

#include "local.h"

#define TAKEOVER_MEMORY SECONDS(600)
/* A program may register before it listens. So after a registration or a
 * heartbeat no silence counts for this time, or until the next answer. */
#define TAKEOVER_START_WAIT SECONDS(60)
/* A program with two services on one port registers them one after the other.
 * So the silent one has this time to follow the newcomer. */
#define TAKEOVER_GRACE SECONDS(1)
#define TAKEOVER_RETRY SECONDS(2) /* of the request for a hold */

/* All zero if there are no instances. */
struct takeovers {
	/* Owns a row for each instance with a port, grouped by address and
	 * port. The row stays for TAKEOVER_MEMORY after a deregistration, so a
	 * program that restarts is no newcomer. */
	struct table by_port;
	struct table by_id;  /* the rows whose instances are in the catalog */
	uint64_t last_index; /* the highest ModifyIndex of an instance so far */
	struct instant due;  /* of the next walk over all rows */
};

void takeovers_clear(struct takeovers *);
/* Ask for a hold of each taken instance, with an EFFECT_REAP. */
void takeovers_review(struct takeovers *, struct local *, struct instant now);

/* Follow a change of the catalog. */
void takeover_note_instance(
    struct takeovers *, const struct shared_instance *, struct instant now);
/* Note a heartbeat for one of an instance's checks. */
void takeover_note_life(
    struct takeovers *, struct slice id, struct instant now);
/* Note the result of a probe, after the check has counted it. */
void takeover_note_result(struct takeovers *, const struct local *,
    const struct local_check *, bool is_answered, struct instant now);
/* Returns the ID of the instance because of which this one is to be held, or an
 * empty text. It is lent until the next change. */
struct slice takeover_find_taker(
    const struct takeovers *, struct slice id, struct instant now);

#endif
