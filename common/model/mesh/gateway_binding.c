/* Merges the listeners of an API gateway into ports; see gateway_binding.h. */
#include <stdlib.h>
#include <sys/param.h>

#include "entry_tls.h"
#include "gateway_binding.h"
#include "gateway_hosts.h"
#include "gateway_routes.h"

/* --- TLS. --- */

static struct tls_limits
limits_of(const struct config_entry *gateway, const struct gateway_listener *l)
{
	struct tls_limits limits = entry_tls_of_api_listener(gateway, l);

	if (slice_is(limits.least, "TLS_AUTO"))
		limits.least = SLICE("");
	if (slice_is(limits.most, "TLS_AUTO"))
		limits.most = SLICE("");
	return (limits);
}

static void
certificate_add(struct bound_port *port, const struct config_entry *e)
{
	for (size_t i = 0; i < port->certificate_count; i++)
		if (port->certificates[i] == e)
			return;
	port->certificates[port->certificate_count++] = e;
}

static void
certificates_add(const struct gateway_inputs *in, struct bound_port *port,
    const struct gateway_listener_tls *tls)
{
	for (size_t i = 0; i < tls->certificates.count; i++) {
		const struct config_entry *e =
		    gateway_certificate_find(in, &tls->certificates.items[i]);

		if (e != NULL)
			certificate_add(port, e);
	}
}

/* --- Ports. --- */

/* A listener that limits TLS but names no certificate must not serve plain
 * text. */
static bool
wants_tls(const struct gateway_listener *l)
{
	return (l->tls.certificates.count > 0 || l->tls.least.size > 0 ||
		l->tls.most.size > 0 || l->tls.ciphers.count > 0);
}

/* A port has one way to talk to its clients. Choosing among different ones
 * would give some listener weaker protection than it has asked for. */
static bool
listener_fits(const struct config_entry *gateway, const struct bound_port *port,
    const struct gateway_listener *l)
{
	struct tls_limits limits = limits_of(gateway, l);

	if (gateway_listener_is_tcp(l) !=
		gateway_listener_is_tcp(port->listeners[0]) ||
	    wants_tls(l) != port->has_tls)
		return (false);
	return (!port->has_tls ||
		type_equal(&tls_limits_type, &limits, &port->tls));
}

static void
listeners_merge(const struct gateway_inputs *in, struct bound_port *port,
    struct arena *arena)
{
	const struct gateway_listener *first = port->listeners[0];
	bool is_tcp = gateway_listener_is_tcp(first);

	port->protocol =
	    is_tcp ? SLICE("tcp") : arena_lower(arena, first->protocol);
	port->has_tls = wants_tls(first);
	port->tls = limits_of(in->gateway, first);
	port->certificates =
	    arena_array(arena, in->certificates.count, sizeof(void *));
	for (size_t i = 0; i < port->listener_count; i++) {
		const struct gateway_listener *l = port->listeners[i];

		if (!listener_fits(in->gateway, port, l))
			port->state = BOUND_CONFLICT;
		if (!is_tcp && !slice_equal_fold(l->protocol, port->protocol))
			port->protocol = SLICE("http");
		if (l->max_request_headers_kb != NULL)
			port->max_request_headers_kb =
			    MAX(port->max_request_headers_kb,
				l->max_request_headers_kb->value);
		certificates_add(in, port, &l->tls);
	}
	if (port->state == BOUND_OPEN && port->has_tls &&
	    port->certificate_count == 0)
		port->state = BOUND_NO_CERTIFICATE;
}

static void
tcp_bind(const struct gateway_inputs *in, struct bound_port *port,
    const struct config_entry *route)
{
	if ((port->tcp_route = route) == NULL)
		return;
	port->tcp_fault = gateway_tcp_fault(in, route);
	if (port->tcp_fault == GATEWAY_FAULT_NONE)
		port->tcp_service = &route->tcp_services.items[0];
}

static int
listener_compare(const void *left, const void *right)
{
	const struct gateway_listener *a =
	    *(const struct gateway_listener *const *)left;
	const struct gateway_listener *b =
	    *(const struct gateway_listener *const *)right;

	if (a->port != b->port)
		return (a->port < b->port ? -1 : 1);
	return ((a > b) - (a < b));
}

/* Returns the ports with nothing but their numbers and listeners. */
static struct gateway_binding
ports_of(const struct config_entry *gateway, struct arena *arena)
{
	size_t count = gateway->gateway_listeners.count;
	const struct gateway_listener **all =
	    arena_array(arena, count, sizeof(void *));
	struct gateway_binding b = { arena_array(
	    arena, count, sizeof(*b.ports)) };

	for (size_t i = 0; i < count; i++)
		all[i] = &gateway->gateway_listeners.items[i];
	qsort(all, count, sizeof(void *), listener_compare);
	for (size_t i = 0; i < count; i++) {
		if (i == 0 || all[i]->port != all[i - 1]->port)
			b.ports[b.port_count++] =
			    (struct bound_port){ .number = all[i]->port,
				    .listeners = &all[i] };
		b.ports[b.port_count - 1].listener_count++;
	}
	return (b);
}

struct gateway_binding
gateway_binding_make(const struct gateway_inputs *in, struct arena *arena)
{
	const struct gateway_owner *owners;
	struct gateway_binding b;

	if (in->gateway == NULL)
		return ((struct gateway_binding){ 0 });
	b = ports_of(in->gateway, arena);
	owners = gateway_owners_find(in, arena);
	for (size_t i = 0; i < b.port_count; i++) {
		struct bound_port *port = &b.ports[i];
		const struct gateway_listener *first = port->listeners[0];
		ptrdiff_t at = first - in->gateway->gateway_listeners.items;

		listeners_merge(in, port, arena);
		if (port->state != BOUND_OPEN)
			continue;
		if (gateway_listener_is_tcp(first))
			tcp_bind(in, port, owners[at].route);
		else
			gateway_hosts_bind(in, port, arena);
	}
	return (b);
}
