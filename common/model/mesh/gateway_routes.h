/*
 * What one route of an API gateway means: the listeners that it is attached to,
 * the hostnames that it has there, and whether its rules are valid. Both the
 * binding (gateway_binding.h) and the conditions (gateway_conditions.h) rest on
 * this.
 *
 * Ownership  results are in the arena, and point into the entries
 * Tests      tests/catalogd/gateway_binding_test.c
 */
#ifndef COMMON_GATEWAY_ROUTES_H
#define COMMON_GATEWAY_ROUTES_H

#include "gateway_binding.h"

/* --- References. Names of entries are matched in any case. --- */

bool gateway_is_route(const struct config_entry *);
/* Returns whether a route has this gateway among its Parents. */
bool gateway_route_names(
    const struct config_entry *route, struct slice gateway);
/* Returns the services that a route names, sorted and each once. */
struct slice_list gateway_route_services(
    const struct config_entry *route, struct arena *);
/* Returns whether `a` takes precedence over `b` if all else is equal. */
bool gateway_route_is_older(
    const struct config_entry *a, const struct config_entry *b);
/* Returns the kind of entry that a listener's reference stands for. */
enum entry_kind gateway_certificate_kind(const struct gateway_reference *);
/* Returns the certificate among the inputs, or NULL. */
const struct config_entry *gateway_certificate_find(
    const struct gateway_inputs *, const struct gateway_reference *);

/* --- Attachment. --- */

bool gateway_listener_is_tcp(const struct gateway_listener *);
/* Returns the listener's hostname, or GATEWAY_ANY_HOST if it has none. */
struct slice gateway_listener_host(const struct gateway_listener *);
/* Returns whether a reference to the listener's gateway attaches the route. The
 * section, the protocol and a hostname must all fit. */
bool gateway_parent_attaches(const struct config_entry *route,
    const struct gateway_reference *parent, const struct gateway_listener *);
/* Returns whether any of its Parents attaches the route to this listener. */
bool gateway_route_is_attached(const struct config_entry *route,
    struct slice gateway, const struct gateway_listener *);
/* Returns the intersections of an http-route's hostnames with a listener's, in
 * lower case, sorted and each once. */
struct slice_list gateway_route_hosts(const struct config_entry *route,
    const struct gateway_listener *, struct arena *);

/* The tcp-route that has the port of a listener. */
struct gateway_owner {
	const struct config_entry *route; /* NULL if none is attached */
	bool is_contested; /* another route is attached to that port */
};

/* Returns an owner for each listener of the gateway, in their order. */
struct gateway_owner *gateway_owners_find(
    const struct gateway_inputs *, struct arena *);

/* --- Faults. Of the inputs, only the services are read. --- */

struct bound_rule gateway_rule_bind(const struct gateway_inputs *,
    const struct config_entry *route, size_t index, struct arena *);
enum gateway_fault gateway_tcp_fault(
    const struct gateway_inputs *, const struct config_entry *route);

#endif
