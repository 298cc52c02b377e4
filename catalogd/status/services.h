/*
 * Counts the services of the catalog, and those that are down, for the status.
 * A server counts in its own state, and in a worker if the catalog is large. A
 * client asks a server.
 *
 * As in the web UI, a sidecar is no service of its own, and its checks count as
 * those of its instance.
 *
 * Time   a count is given up after two seconds, so that no status waits longer
 * Tests  tests/catalogd/services_test.c,
 *        tests/system/status/status_services_test.py
 */
#ifndef CATALOGD_STATUS_SERVICES_H
#define CATALOGD_STATUS_SERVICES_H

#include "common/model/status_types.h"

#define SERVICES_NAMED_MAX 50 /* in the metrics */

struct catalogd;
struct identity;

/* The count is lent for the call; NULL if there is none. */
typedef void services_fn(void *arg, struct status_services *);

/* Count what `reader` may see, and add the warnings of flaps.h, mesh.h and
 * mistakes.h; NULL sees all. Takes the reference. `done` is called exactly once,
 * perhaps before this returns. */
void services_count(
    struct catalogd *, struct identity *reader, services_fn *done, void *arg);
/* Count only the services that are down, for the metrics, and add the warnings
 * of flaps.h. This sees all, names up to SERVICES_NAMED_MAX, and may take a
 * minute. Its work grows with the critical checks and the recent changes, and
 * not with the catalog. */
void services_count_down(struct catalogd *, services_fn *done, void *arg);
/* Like services_count(), at the server with this address and for a token. */
void services_ask(struct catalogd *, struct slice address, struct slice token,
    services_fn *done, void *arg);

#endif
