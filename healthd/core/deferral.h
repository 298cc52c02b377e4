/*
 * Deferrals: a server has refused the push of a service or a check because of a
 * limit, so that row waits for a moment. Its changes meanwhile merge into one
 * push. A deferral belongs to the ID, and so outlasts a new registration.
 *
 * Tests  tests/healthd/sync_test.c, tests/cluster/limit_sync_test.py
 */
#ifndef HEALTHD_DEFERRAL_H
#define HEALTHD_DEFERRAL_H

#include "local.h"

struct deferral;

/* The table is the `deferred_services` or `deferred_checks` of the local state.
 * A deferral that exists is not prolonged. */
void deferral_begin(
    struct local *, struct table *, struct slice id, struct instant until);
void deferral_end(struct local *, struct deferral *);
void deferrals_deinit(struct local *, struct table *);

#endif
