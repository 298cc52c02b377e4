/*
 * Finds in the state what API gateways are bound from. Each function watches
 * what it has looked at, and raises an index to that of the last change there.
 * For a missing entry that is the index of its deletion
 * (core/mesh/entry_deletions.h).
 *
 * Ownership  results are in the arena of the view, and lent by the state
 * Time       reads only the entries that a gateway or a route refers to, and
 *            the routes that name the gateway
 */
#ifndef CATALOGD_GATEWAY_SOURCES_H
#define CATALOGD_GATEWAY_SOURCES_H

#include "catalogd/read/view.h"
#include "common/model/mesh/gateway_binding_types.h"

struct catalogd;

struct route_list {
	struct config_entry *items;
	size_t count;
};

/* Returns the entry, or NULL. */
struct config_entry *gateway_sources_gateway(
    struct view *, struct slice name, uint64_t *index);
/* Returns the routes of a kind that name a gateway. The index covers only the
 * routes that have left; the others have their own. */
struct route_list gateway_sources_routes(
    struct view *, enum entry_kind, struct slice gateway, uint64_t *index);
/* Fill in both lists of routes of in->gateway. The index covers them all. */
void gateway_sources_all_routes(
    struct view *, struct gateway_inputs *, uint64_t *index);
/* Fill in the certificates of in->gateway. The index says only when one last
 * came or went. */
void gateway_sources_certificates(
    struct view *, struct gateway_inputs *, uint64_t *index);
struct gateway_target gateway_sources_service(
    struct view *, struct slice name, uint64_t *index);
/* Call this last. If the entries were too many to watch, or the read was cut
 * short, it watches the kinds of chains and certificates instead, and returns
 * true. All that was watched by name is then forgotten. */
bool gateway_sources_watch_widely(struct view *);

/* Wake the reads of the gateways that a changed route names. Accepts NULL. */
void gateway_sources_notify(struct catalogd *, const struct row *entry);

#endif
