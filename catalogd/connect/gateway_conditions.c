/* The conditions of gateways and routes; see gateway_conditions.h. */
#include "gateway_conditions.h"

static struct gateway_condition
condition(const char *type, bool holds, const char *reason, const char *message)
{
	return ((struct gateway_condition){
	    .type = slice_of_text(type),
	    .status = holds ? SLICE("True") : SLICE("False"),
	    .reason = slice_of_text(reason),
	    .message = slice_of_text(message),
	});
}

static struct gateway_status
status_new(size_t room, struct arena *arena)
{
	return ((struct gateway_status){
	    .conditions.items =
		arena_array(arena, room, sizeof(struct gateway_condition)) });
}

static void
status_add(struct gateway_status *to, struct gateway_condition c,
    struct gateway_reference *resource)
{
	c.resource = resource;
	to->conditions.items[to->conditions.count++] = c;
}

/* --- Gateways. --- */

/* Returns the first of a listener's certificates that is missing, or NULL. */
static const struct gateway_reference *
missing_find(const struct gateway_inputs *in, const struct gateway_listener *l)
{
	for (size_t i = 0; i < l->tls.certificates.count; i++)
		if (gateway_certificate_find(
			in, &l->tls.certificates.items[i]) == NULL)
			return (&l->tls.certificates.items[i]);
	return (NULL);
}

static bool
has_conflict(const struct bound_port *port)
{
	for (size_t i = 0; i < port->chain_count; i++)
		if (port->chains[i].state == BOUND_CONFLICT)
			return (true);
	return (port->left_out_count > 0);
}

static struct gateway_condition
gateway_accepted(
    const struct gateway_inputs *in, const struct gateway_binding *b)
{
	const struct config_entry *gateway = in->gateway;

	for (size_t i = 0; i < gateway->gateway_listeners.count; i++)
		if (missing_find(in, &gateway->gateway_listeners.items[i]) !=
		    NULL)
			return (
			    condition("Accepted", false, "InvalidCertificates",
				"gateway references invalid certificates"));
	for (size_t i = 0; i < b->port_count; i++) {
		if (has_conflict(&b->ports[i]))
			return (
			    condition("Accepted", false, "ListenersNotValid",
				"listeners that share a port are in conflict"));
		if (b->ports[i].state == BOUND_NO_CERTIFICATE)
			return (
			    condition("Accepted", false, "InvalidCertificates",
				"a listener with TLS has no certificate"));
	}
	return (condition("Accepted", true, "Accepted", "gateway is valid"));
}

static struct gateway_condition
unresolved(struct slice message)
{
	struct gateway_condition c =
	    condition("ResolvedRefs", false, "InvalidCertificateRef", "");

	c.message = message;
	return (c);
}

static struct gateway_condition
listener_resolved(const struct gateway_listener *l,
    const struct gateway_reference *missing, const struct bound_port *port,
    struct arena *arena)
{
	const struct bound_chain *chain = gateway_port_chain(port, l);
	const char *effect = "";

	if (port->state == BOUND_NO_CERTIFICATE)
		effect = ", so the port is closed";
	if (missing != NULL)
		return (
		    unresolved(arena_printf(arena, "%.*s \"%.*s\" not found%s",
			SLICE_ARGS(
			    entry_kind_name(gateway_certificate_kind(missing))),
			SLICE_ARGS(missing->name), effect)));
	if (!gateway_listener_wants_tls(l) || l->tls.certificates.count > 0 ||
	    (chain != NULL && chain->certificate_count > 0 &&
		!chain->is_borrowing))
		return (condition(
		    "ResolvedRefs", true, "ResolvedRefs", "resolved refs"));
	if (chain != NULL && chain->is_borrowing)
		effect = ", so it shows the certificate of another hostname";
	return (unresolved(arena_printf(arena,
	    "the listener has TLS settings but no certificate%s", effect)));
}

static struct gateway_condition
listener_conflicted(const struct gateway_listener *l,
    const struct bound_port *port, const struct gateway_owner *owner,
    struct arena *arena)
{
	const struct bound_chain *chain = gateway_port_chain(port, l);
	struct gateway_condition c =
	    condition("Conflicted", true, "ProtocolConflict", "");

	if (gateway_port_leaves_out(port, l))
		c.message = arena_printf(arena,
		    "the listener is left out, because it is for %s, and "
		    "another listener uses its port for %s",
		    gateway_listener_kind(l),
		    gateway_listener_kind(port->listeners[0]));
	else if (chain != NULL && chain->state == BOUND_CONFLICT)
		c.message = arena_printf(arena,
		    "the listeners that share this port and hostname have "
		    "different TLS settings, so %s",
		    port->state == BOUND_OPEN ? "none of them is served"
					      : "the port is closed");
	if (c.message.size > 0)
		return (c);
	if (owner->is_contested)
		return (condition("Conflicted", true, "RouteConflict",
		    "a TCP port can have only one route, so the oldest route "
		    "is used"));
	return (condition("Conflicted", false, "NoConflict",
	    "listener has no route conflicts"));
}

struct gateway_status
api_gateway_conditions(const struct gateway_inputs *in, struct arena *arena)
{
	const struct config_entry *gateway = in->gateway;
	const struct gateway_binding b = gateway_binding_make(in, arena);
	const struct gateway_owner *owners = gateway_owners_find(in, arena);
	struct gateway_status status =
	    status_new(1 + 2 * gateway->gateway_listeners.count, arena);

	status_add(&status, gateway_accepted(in, &b), NULL);
	for (size_t i = 0; i < gateway->gateway_listeners.count; i++) {
		const struct gateway_listener *l =
		    &gateway->gateway_listeners.items[i];
		struct gateway_reference *own =
		    arena_alloc(arena, sizeof(*own));
		const struct bound_port *port = b.ports;

		while (port->number != l->port)
			port++;
		*own = (struct gateway_reference){ gateway->kind, gateway->name,
			l->name };
		status_add(&status,
		    listener_resolved(l, missing_find(in, l), port, arena),
		    own);
		status_add(&status,
		    listener_conflicted(l, port, &owners[i], arena), own);
	}
	return (status);
}

/* --- Routes. --- */

/* `effect` says what clients get. */
static struct gateway_condition
route_refused(enum gateway_fault fault, struct slice service,
    struct slice effect, struct arena *arena)
{
	static const char *const causes[] = {
		[GATEWAY_FAULT_CHAIN] = "has no valid discovery chain",
		[GATEWAY_FAULT_NOT_HTTP] =
		    "needs the protocol http, http2 or grpc",
		[GATEWAY_FAULT_ROUTED] =
		    ("has a service-router or a service-splitter, so it "
		     "requires an http-route"),
	};
	struct gateway_condition c =
	    condition("Accepted", false, "InvalidDiscoveryChain", "");

	if (fault == GATEWAY_FAULT_NO_SERVICE) {
		c.reason = SLICE("NoUpstreamServicesTargeted");
		c.message = arena_printf(
		    arena, "%.*s: no service is specified", SLICE_ARGS(effect));
	} else {
		c.message = arena_printf(arena, "%.*s: service \"%.*s\" %s",
		    SLICE_ARGS(effect), SLICE_ARGS(service), causes[fault]);
	}
	return (c);
}

static struct gateway_condition
route_accepted(const struct gateway_inputs *in,
    const struct config_entry *route, struct arena *arena)
{
	for (size_t i = 0; i < route->rules.count; i++) {
		struct bound_rule rule = gateway_rule_bind(in, route, i, arena);

		if (rule.fault != GATEWAY_FAULT_NONE)
			return (route_refused(rule.fault, rule.culprit,
			    arena_printf(arena, "Rules[%zu] answers 500", i),
			    arena));
		for (size_t at = 0; at < rule.backend_count; at++) {
			const struct bound_backend *it = &rule.backends[at];

			if (it->fault != GATEWAY_FAULT_NONE)
				return (
				    route_refused(it->fault, it->service->name,
					arena_printf(arena,
					    "Rules[%zu] answers 500 for a "
					    "share of its requests",
					    i),
					arena));
		}
	}
	if (route->rules.count == 0 && route->tcp_services.count == 0)
		return (route_refused(GATEWAY_FAULT_NO_SERVICE, SLICE(""),
		    SLICE("route cannot forward any traffic"), arena));
	if (route->tcp_services.count > 0 &&
	    gateway_tcp_fault(in, route) != GATEWAY_FAULT_NONE)
		return (route_refused(gateway_tcp_fault(in, route),
		    route->tcp_services.items[0].name,
		    SLICE("route cannot forward any traffic"), arena));
	return (condition("Accepted", true, "Accepted", "route is valid"));
}

static struct gateway_condition
route_bound(const struct config_entry *route,
    const struct gateway_reference *reference,
    const struct gateway_parent *parent)
{
	const char *why = "no listener of the gateway matches the route's "
			  "SectionName, protocol and hostname";
	bool is_tcp = entry_kind_of(route->kind) == ENTRY_TCP_ROUTE;

	if (parent->gateway == NULL)
		return (condition("Bound", false, "GatewayNotFound",
		    "gateway was not found"));
	for (size_t i = 0; i < parent->gateway->gateway_listeners.count; i++) {
		if (!gateway_parent_attaches(route, reference,
			&parent->gateway->gateway_listeners.items[i]))
			continue;
		if (!is_tcp ||
		    !gateway_route_is_older(parent->owners[i].route, route))
			return (condition("Bound", true, "Bound",
			    "successfully bound route"));
		why = "an older tcp-route already uses the listener's port";
	}
	return (condition("Bound", false, "FailedToBind", why));
}

struct gateway_status
gateway_route_conditions(const struct gateway_inputs *in,
    const struct config_entry *route, const struct gateway_parent *parents,
    struct arena *arena)
{
	struct gateway_status status =
	    status_new(1 + route->parents.count, arena);

	status_add(&status, route_accepted(in, route, arena), NULL);
	for (size_t i = 0; i < route->parents.count; i++) {
		struct gateway_reference *reference = &route->parents.items[i];

		status_add(&status, route_bound(route, reference, &parents[i]),
		    reference);
	}
	return (status);
}
