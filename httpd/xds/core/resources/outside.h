/*
 * Destinations outside the catalog: the Destination of service-defaults.
 *
 * Each address of a destination has a cluster at the caller's sidecar, and one
 * at the terminating gateway. Both have the same name, which is also the SNI
 * between the two. The sidecar knows a call by its port, and then by its IP
 * address, its TLS name or its Host header.
 */
#ifndef HTTPD_XDS_RESOURCES_OUTSIDE_H
#define HTTPD_XDS_RESOURCES_OUTSIDE_H

#include "parts.h"

/* How a sidecar recognizes the calls to an address. */
enum outside_match { MATCH_IP, MATCH_TLS_NAME, MATCH_HOST };

/* One address of a destination. */
struct outside_host {
	const struct inferred_destination *of;
	struct slice address; /* canonical, or in lower case */
	struct slice cluster;
	enum outside_match match;
	bool is_served; /* otherwise calls to it fail */
};

/* The hosts that share a port. */
struct outside_port {
	int64_t number;
	TYPE_MEMBER_LIST(outside_host, hosts)
};

struct outside_ports {
	struct outside_port *items; /* sorted by number */
	size_t count;
};

/* Returns the name of the cluster for an address of a destination. Returns an
 * empty text, after a warning, if the address cannot have one. A sidecar and a
 * gateway agree on that if both call this for all addresses in their order. */
struct slice outside_cluster_name(
    struct build *, struct slice service, struct slice address);

/* --- For a sidecar. --- */

/* Returns the hosts of the reply's destinations, on at most so many ports. If
 * two have the same address and port, the older destination gets the calls. */
struct outside_ports outside_choose(
    struct build *, const struct inferred_upstreams *, size_t ports_max);
/* Emit the clusters and routes of the hosts. Requests for other hosts go to the
 * cluster `others`, or get the status 404 if that is empty. */
void outside_emit(struct build *, const struct reuse *, struct outside_ports,
    struct slice others);
bool outside_has_match(const struct outside_port *, enum outside_match);
/* Let a listener read the TLS name on those ports where it needs that. */
void outside_put_inspector(
    struct build *, struct tree *listener, struct outside_ports);
/* Add the filter of a host to its filter chain. */
void outside_put_forward(
    struct build *, struct tree *chain, const struct outside_host *);
/* Add the filter chains for the port's host names. */
void outside_put_names(
    struct build *, struct tree *listener, const struct outside_port *);

#endif
