/*
 * Binds routes to the listeners of an API gateway. The result says which ports
 * are open, and where each request or connection goes. Envoy's resources are
 * made from it, and the conditions of the entries follow the same rules.
 *
 * All functions are pure. They accept any entries that the checks of single
 * entries have passed, whatever these refer to.
 *
 * Ownership  results are in the arena, and point into the inputs
 * Time       n log n in the matches of the routes, where a match counts once
 *            for each hostname and listener that its route is attached by
 * Threads    any
 * Source     Gateway API 1.5: Listener, HTTPRouteSpec and HTTPRouteRule
 * Tests      tests/catalogd/gateway_binding_test.c
 */
#ifndef COMMON_GATEWAY_BINDING_H
#define COMMON_GATEWAY_BINDING_H

#include "gateway_binding_types.h"

#define GATEWAY_ANY_HOST SLICE("*")

/* Why a rule or a service's share of it answers 500, or why a tcp-route closes
 * its connections. */
enum gateway_fault {
	GATEWAY_FAULT_NONE,
	GATEWAY_FAULT_NO_SERVICE, /* it names none */
	GATEWAY_FAULT_CHAIN,	  /* a discovery chain does not compile */
	GATEWAY_FAULT_NOT_HTTP,	  /* a protocol is not http, http2 or grpc */
	GATEWAY_FAULT_ROUTED, /* a tcp-route would bypass a router or a splitter */
};

struct bound_backend {
	const struct gateway_http_service *service;
	uint32_t weight; /* above 0; those of a rule add up to a uint32_t */
	enum gateway_fault fault; /* with a fault, its share answers 500 */
};

/* One rule of an http-route. All its matches share this struct.
 *
 * Services with a weight of zero are left out, unless all have it; then each
 * has 1. A service may occur twice, with other filters. A rule has a fault only
 * if none of its services is valid, and then it has no backends. Its matches
 * keep their places, and answer 500. */
struct bound_rule {
	const struct config_entry *route;
	const struct gateway_rule *written;
	size_t index; /* in the route's Rules */
	struct bound_backend *backends;
	size_t backend_count;
	enum gateway_fault fault;
	struct slice culprit; /* the service that has this fault, if any */
};

enum bound_path { BOUND_EXACT, BOUND_PREFIX, BOUND_REGEX };

/* One match of a rule. A rule without matches has one that takes all requests.
 *
 * A prefix matches whole segments, and has no "/" at its end. So "/v2" takes
 * /v2, /v2/ and /v2/x but not /v2x, and the empty prefix takes every path. */
struct bound_match {
	const struct bound_rule *rule;
	const struct gateway_match
	    *written; /* never NULL; for all but the path */
	enum bound_path path_kind;
	struct slice path;
};

/* The requests for one hostname. A request belongs to the first host of its
 * port whose name covers it. It takes the first of that host's matches that
 * fits, then the first of `wider`, of `wider->wider` and so on, or gets 404.
 *
 * A route is listed under the intersections of its hostnames with the
 * listener's. `wider` never leads to the hosts of a listener with another
 * hostname, because a request belongs only to the most specific listener. For
 * that reason each listener's hostname is a host, even without matches.
 *
 * Order  exact paths; then prefixes and regular expressions, the longest first;
 *        a method; the most headers; the most query parameters; the route with
 *        the lowest CreateIndex; its name; the order within the route */
struct bound_host {
	struct slice name; /* in lower case: "a.b", "*.b" or GATEWAY_ANY_HOST */
	const struct bound_match **matches;
	size_t match_count;
	const struct bound_host *wider; /* NULL, or a host that has matches */
};

enum bound_state {
	BOUND_OPEN,
	BOUND_NO_CERTIFICATE, /* none of its listeners' certificates exists */
	BOUND_CONFLICT,	      /* its listeners differ in their TLS settings */
};

/* The filter chain of one hostname on a port with TLS. Envoy chooses it by the
 * name that the caller asks for (SNI). The listeners with that hostname share
 * the chain, and all chains share the hosts of their port.
 *
 * Envoy gets only the open chains. Callers of another one reach a wildcard's
 * chain or the default, and get 404. So do the callers of a listener whose own
 * certificates are all missing. */
struct bound_chain {
	struct slice hostname; /* in lower case, or GATEWAY_ANY_HOST */
	enum bound_state state;
	struct tls_limits tls; /* with the defaults of the gateway's own TLS */
	const struct config_entry **certificates; /* that exist; each once */
	size_t certificate_count;
	/* A listener names no certificate, and the others have none that exists.
	 * The chain then has those of the default chain. */
	bool is_borrowing;
	bool limits_headers; /* a listener has MaxRequestHeadersKB */
};

/* The listeners that have one port. Only an open port has hosts or a route.
 *
 * A port serves HTTPS, plain HTTP or TCP. If its listeners disagree, those with
 * a certificate that exists come first, and then HTTP comes before TCP. The
 * listeners of the other kinds are left out, as if they had not been written. */
struct bound_port {
	int64_t number;
	enum bound_state state;
	const struct gateway_listener **listeners; /* in the entry's order */
	size_t listener_count;			   /* at least 1 */
	const struct gateway_listener **left_out;
	size_t left_out_count;
	/* "tcp", "http", "http2" or "grpc"; "http" for a mix of the last three.
	 */
	struct slice protocol;
	int64_t max_request_headers_kb; /* the largest that is given, or 0 */

	/* For TLS, in the order of the listeners. The default chain takes callers
	 * with an unknown SNI or none. It is the one for GATEWAY_ANY_HOST, or else
	 * the first with a certificate. Without it, the port is closed. */
	struct bound_chain *chains;
	size_t chain_count;
	const struct bound_chain *default_chain;

	/* For HTTP. Exact names come first, then the longest wildcards. */
	struct bound_host *hosts;
	size_t host_count;

	/* For TCP: the oldest route that names one of the listeners, or NULL.
	 * It keeps the port even with a fault, and then has no service. */
	const struct config_entry *tcp_route;
	const struct gateway_tcp_service *tcp_service;
	enum gateway_fault tcp_fault;
};

struct gateway_binding {
	struct bound_port *ports; /* by rising number */
	size_t port_count;
};

/* Bind a gateway. Without a gateway's entry the result has no ports. */
struct gateway_binding gateway_binding_make(
    const struct gateway_inputs *, struct arena *);
/* Returns whether a listener has certificates, or limits versions or ciphers. */
bool gateway_listener_wants_tls(const struct gateway_listener *);
/* Returns a listener's limits with the gateway's defaults, without TLS_AUTO. */
struct tls_limits gateway_listener_limits(
    const struct config_entry *gateway, const struct gateway_listener *);
/* Returns whether one of the certificates that a listener names exists. */
bool gateway_listener_has_certificate(
    const struct gateway_inputs *, const struct gateway_listener *);
/* Returns "HTTPS", "plain HTTP" or "TCP". */
const char *gateway_listener_kind(const struct gateway_listener *);
/* Returns whether one of a port's listeners is left out. */
bool gateway_port_leaves_out(
    const struct bound_port *, const struct gateway_listener *);
/* Returns the chain for a listener's hostname, or NULL. */
struct bound_chain *gateway_port_chain(
    const struct bound_port *, const struct gateway_listener *);

#endif
