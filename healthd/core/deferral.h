/*
 * Delays the next push of a service or check after a server has refused one
 * because of a rate limit. Changes during the delay are merged into one push.
 * The delay is kept by ID, so registering the service or check again does not
 * end it.
 *
 * Tests  tests/healthd/sync_test.c, tests/system/http/limit_sync_test.py
 */
#ifndef HEALTHD_DEFERRAL_H
#define HEALTHD_DEFERRAL_H

#include "local.h"

struct deferral;

/* Delay the pushes for this ID until `until`. The table is `deferred_services`
 * or `deferred_checks` of the local state. If the ID is delayed already, its
 * time stays as it is. */
void deferral_begin(
    struct local *, struct table *, struct slice id, struct instant until);
void deferral_end(struct local *, struct deferral *);
void deferrals_deinit(struct local *, struct table *);

#endif
