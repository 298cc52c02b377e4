/*
 * Saves the services and checks that the API registered in the data directory,
 * so that they survive a restart. The files are the same as Consul's, byte for
 * byte, but Consul has none for the state that a registration gives a TTL
 * check.
 *
 * A file is written under a temporary name, synced and renamed, so that a crash
 * leaves the old or the new one. Only the states of TTL checks and the defaults
 * of proxies are not synced. With -dev nothing is written.
 *
 * Errors  ERR_IO, with the system's error text in `why`, for the caller of the
 *         API. Consul reports it too, but keeps half of the registration
 * Source  docs/consul/config.md 6; Consul agent/agent.go, persistService and
 *         others
 */
#ifndef HEALTHD_PERSIST_H
#define HEALTHD_PERSIST_H

#include <limits.h>

#include "healthd/core/local.h"
#include "persist_damage.h"

struct persist {
	/* A copy, since a reload frees the configuration. It is "" where
	 * nothing is saved. */
	char data_dir[PATH_MAX];
	int services; /* folders; -1 where nothing is saved */
	int checks;
	int states;
	int defaults;
	struct damages damages;
	int failing; /* the folder whose last change has failed, or -1 */
	struct instant test_at; /* when to try that folder again */
};

/* `folders` has a descriptor for each of saved_folders, or -1 if that kind is
 * not saved. `data_dir` is only for messages. */
void persist_init(struct persist *, const char *data_dir,
    const int folders[SAVED_KIND_COUNT]);
/* Load the saved definitions into the tables. Those of configuration files
 * must be there already: they win, and their saved copies are deleted. */
void persist_load(struct persist *, struct local *, struct instant now);
/* Load the states of TTL checks, once all checks are in the tables. */
void persist_load_states(struct persist *, struct local *, struct instant now);
/* Read the damaged files again, which may have been repaired or deleted. */
void persist_retry(struct persist *, struct local *, struct instant now);
/* Follow up on damaged files (persist_damage.h). Call it after loading, and in
 * each turn between the effects and the pushes. Returns true if it may have
 * changed checks. */
bool persist_review(struct persist *, struct local *, struct instant now);

/* Try a folder again that has failed, so that the duty of saving recovers even
 * if nothing is registered. Call it every few seconds. */
void persist_test(struct persist *, struct instant now);

/* Save a registration, all of it or nothing. Call it before local_arrive(). */
MUST_CHECK enum err persist_arrivals(
    struct persist *, const struct arrivals *, struct buf *why);
/* Save one check, such as maintenance mode. */
MUST_CHECK enum err persist_check(
    struct persist *, struct local_check *, struct buf *why);
/* Save the state of a TTL check. */
MUST_CHECK enum err persist_state(
    struct persist *, const struct local_check *, struct buf *why);
/* Save the states that registrations and the start have changed, and delete
 * those that are still held. Failures are logged. */
void persist_ttls(struct persist *, struct local *, struct instant now);
/* Delete the saved copy, if there is one. The effects of the deregistration
 * delete related files (persist_do). */
MUST_CHECK enum err persist_drop_service(
    struct persist *, struct slice id, struct buf *why);
MUST_CHECK enum err persist_drop_check(
    struct persist *, struct slice id, struct buf *why);
/* Save or delete the defaults of a proxy. Failures are only logged, since the
 * servers have the original. */
void persist_defaults(struct persist *, const struct local_service *);
void persist_drop_defaults(struct persist *, struct slice id);
/* Delete the file that the effect names, if it is an EFFECT_DROP_*. Failures
 * are logged. */
void persist_do(struct persist *, const struct effect *);

#endif
