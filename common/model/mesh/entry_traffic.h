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

/* A larger ring takes Envoy long to build, at each change of an instance. */
#define RING_SIZE_LEAST_MAX 65536
#define SNI_BYTES_MAX	    255
#define HEADER_CHANGES_MAX  1000 /* Envoy's limit for Add and Set */

struct slice header_changes_mistake(
    const struct header_changes *, struct arena *);
struct slice balancer_mistake(const struct balancer *, struct arena *);
struct slice retries_mistake(
    const struct service_route_destination *, struct arena *);

/* This takes no NULL. In the filter of an http-route, any % may occur. */
struct slice header_filter_mistake(
    const struct gateway_header_filter *, struct arena *);

/* These are in entry_check_envoy.c, and take no NULL. */
struct slice route_mistake(const struct service_route *, struct arena *);
struct slice permissions_mistake(
    const struct intention *, bool takes_patterns, struct arena *);
/* Returns the pattern by which a route matches its methods. */
struct slice route_methods_join(struct slice_list, struct arena *);
bool text_is_line(struct slice); /* it has no CR, LF or NUL */

#endif
