/*
 * Checks of the settings that entries hand on to Envoy. Envoy rejects a whole
 * update for one wrong value, so a write checks them. The agent checks them
 * again, because a restored snapshot may hold anything.
 *
 * Each function takes NULL too. It returns the first mistake, which begins with
 * the name of its field, or an empty text.
 */
#ifndef COMMON_ENTRY_TRAFFIC_H
#define COMMON_ENTRY_TRAFFIC_H

#include "entry_types.h"

struct slice header_changes_mistake(
    const struct header_changes *, struct arena *);
struct slice balancer_mistake(const struct balancer *, struct arena *);
struct slice retries_mistake(
    const struct service_route_destination *, struct arena *);

#endif
