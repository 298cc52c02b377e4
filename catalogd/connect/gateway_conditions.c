/* The conditions of gateways and routes; see gateway_conditions.h. */
#include "gateway_conditions.h"

static struct api_condition
condition(const char *type, bool holds, const char *reason, const char *message)
{
	return ((struct api_condition){
	    .type = slice_of_text(type),
	    .status = holds ? SLICE("True") : SLICE("False"),
	    .reason = slice_of_text(reason),
	    .message = slice_of_text(message),
	});
}

static struct api_status
status_new(size_t room, struct arena *arena)
{
	return ((struct api_status){ .conditions.items = arena_array(arena,
					 room, sizeof(struct api_condition)) });
}

static void
status_add(struct api_status *to, struct api_condition c,
    struct api_reference *resource)
{
	c.resource = resource;
	to->conditions.items[to->conditions.count++] = c;
}

/* --- Gateways. --- */

/* Returns the first of a listener's certificates that is missing, or NULL. */
static const struct api_reference *
missing_find(const struct api_inputs *in, const struct api_listener *l)
{
	for (size_t i = 0; i < l->tls.certificates.count; i++)
		if (api_certificate_find(in, &l->tls.certificates.items[i]) ==
		    NULL)
			return (&l->tls.certificates.items[i]);
	return (NULL);
}

static struct api_condition
gateway_accepted(const struct api_inputs *in, const struct api_binding *b)
{
	const struct config_entry *gateway = in->gateway;

	for (size_t i = 0; i < gateway->api_listeners.count; i++)
		if (missing_find(in, &gateway->api_listeners.items[i]) != NULL)
			return (
			    condition("Accepted", false, "InvalidCertificates",
				"gateway references invalid certificates"));
	for (size_t i = 0; i < b->port_count; i++) {
		if (b->ports[i].state == BOUND_CONFLICT)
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

static struct api_condition
listener_resolved(const struct api_listener *l,
    const struct api_reference *missing, const struct bound_port *port,
    struct arena *arena)
{
	struct api_condition c =
	    condition("ResolvedRefs", true, "ResolvedRefs", "resolved refs");

	if (port->state == BOUND_NO_CERTIFICATE &&
	    l->tls.certificates.count == 0)
		return (
		    condition("ResolvedRefs", false, "InvalidCertificateRef",
			"the listener has TLS settings but no certificate, so "
			"the port is closed"));
	if (missing == NULL)
		return (c);
	c = condition("ResolvedRefs", false, "InvalidCertificateRef", "");
	c.message = arena_printf(arena, "%.*s \"%.*s\" not found%s",
	    SLICE_ARGS(entry_kind_name(api_certificate_kind(missing))),
	    SLICE_ARGS(missing->name),
	    port->state == BOUND_NO_CERTIFICATE ? ", so the port is closed"
						: "");
	return (c);
}

static struct api_condition
listener_conflicted(
    const struct bound_port *port, const struct api_owner *owner)
{
	if (port->state == BOUND_CONFLICT)
		return (condition("Conflicted", true, "ProtocolConflict",
		    "the listeners that share this port have different "
		    "protocols or TLS settings, so the port is closed"));
	if (owner->is_contested)
		return (condition("Conflicted", true, "RouteConflict",
		    "a TCP port can have only one route, so the oldest route "
		    "is used"));
	return (condition("Conflicted", false, "NoConflict",
	    "listener has no route conflicts"));
}

struct api_status
api_gateway_conditions(const struct api_inputs *in, struct arena *arena)
{
	const struct config_entry *gateway = in->gateway;
	const struct api_binding b = api_bind(in, arena);
	const struct api_owner *owners = api_owners_find(in, arena);
	struct api_status status =
	    status_new(1 + 2 * gateway->api_listeners.count, arena);

	status_add(&status, gateway_accepted(in, &b), NULL);
	for (size_t i = 0; i < gateway->api_listeners.count; i++) {
		const struct api_listener *l = &gateway->api_listeners.items[i];
		struct api_reference *own = arena_alloc(arena, sizeof(*own));
		const struct bound_port *port = b.ports;

		while (port->number != l->port)
			port++;
		*own = (struct api_reference){ gateway->kind, gateway->name,
			l->name };
		status_add(&status,
		    listener_resolved(l, missing_find(in, l), port, arena),
		    own);
		status_add(&status, listener_conflicted(port, &owners[i]), own);
	}
	return (status);
}

/* --- Routes. --- */

/* `effect` says what clients get. */
static struct api_condition
route_refused(enum api_fault fault, struct slice service, struct slice effect,
    struct arena *arena)
{
	static const char *const causes[] = {
		[API_FAULT_CHAIN] = "has no valid discovery chain",
		[API_FAULT_NOT_HTTP] = "needs the protocol http, http2 or grpc",
		[API_FAULT_ROUTED] =
		    ("has a service-router or a service-splitter, so it "
		     "requires an http-route"),
	};
	struct api_condition c =
	    condition("Accepted", false, "InvalidDiscoveryChain", "");

	if (fault == API_FAULT_NO_SERVICE) {
		c.reason = SLICE("NoUpstreamServicesTargeted");
		c.message = arena_printf(
		    arena, "%.*s: no service is specified", SLICE_ARGS(effect));
	} else {
		c.message = arena_printf(arena, "%.*s: service \"%.*s\" %s",
		    SLICE_ARGS(effect), SLICE_ARGS(service), causes[fault]);
	}
	return (c);
}

static struct api_condition
route_accepted(const struct api_inputs *in, const struct config_entry *route,
    struct arena *arena)
{
	for (size_t i = 0; i < route->rules.count; i++) {
		struct bound_rule rule = api_rule_bind(in, route, i, arena);

		if (rule.fault != API_FAULT_NONE)
			return (route_refused(rule.fault, rule.culprit,
			    arena_printf(arena, "Rules[%zu] answers 500", i),
			    arena));
	}
	if (route->rules.count == 0 && route->tcp_services.count == 0)
		return (route_refused(API_FAULT_NO_SERVICE, SLICE(""),
		    SLICE("route cannot forward any traffic"), arena));
	if (route->tcp_services.count > 0 &&
	    api_tcp_fault(in, route) != API_FAULT_NONE)
		return (route_refused(api_tcp_fault(in, route),
		    route->tcp_services.items[0].name,
		    SLICE("route cannot forward any traffic"), arena));
	return (condition("Accepted", true, "Accepted", "route is valid"));
}

static struct api_condition
route_bound(const struct config_entry *route,
    const struct api_reference *reference, const struct api_parent *parent)
{
	const char *why = "no listener of the gateway matches the route's "
			  "SectionName, protocol and hostname";
	bool is_tcp = entry_kind_of(route->kind) == ENTRY_TCP_ROUTE;

	if (parent->gateway == NULL)
		return (condition("Bound", false, "GatewayNotFound",
		    "gateway was not found"));
	for (size_t i = 0; i < parent->gateway->api_listeners.count; i++) {
		if (!api_parent_attaches(route, reference,
			&parent->gateway->api_listeners.items[i]))
			continue;
		if (!is_tcp ||
		    !api_route_is_older(parent->owners[i].route, route))
			return (condition("Bound", true, "Bound",
			    "successfully bound route"));
		why = "an older tcp-route already uses the listener's port";
	}
	return (condition("Bound", false, "FailedToBind", why));
}

struct api_status
api_route_conditions(const struct api_inputs *in,
    const struct config_entry *route, const struct api_parent *parents,
    struct arena *arena)
{
	struct api_status status = status_new(1 + route->parents.count, arena);

	status_add(&status, route_accepted(in, route, arena), NULL);
	for (size_t i = 0; i < route->parents.count; i++) {
		struct api_reference *reference = &route->parents.items[i];

		status_add(&status, route_bound(route, reference, &parents[i]),
		    reference);
	}
	return (status);
}
