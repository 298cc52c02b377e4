/*
 * Decides whether DNS gives an instance of a service, and with which address,
 * port and weight. dnsd answers by these rules, and `proconsul why` explains by
 * them.
 *
 * Source  docs/consul/dns.md 3; Consul dns.go, agent/translate_addr.go
 * Tests   tests/dnsd/build_test.c
 */
#ifndef COMMON_DNS_INSTANCE_H
#define COMMON_DNS_INSTANCE_H

#include "dns_name.h"
#include "rpc_types.h"

/* What the choice of an address depends on. All texts are lent. */
struct dns_reader {
	uint16_t type;
	struct slice asked;	 /* in wire form */
	struct slice datacenter; /* that is asked about */
	struct slice port;	 /* the name that is asked for; may be empty */
	struct slice home;	 /* the datacenter of the agent */
	bool translates_wan_addresses;
};

struct dns_target {
	struct slice text; /* lent by the instance; empty if it has none */
	uint8_t ip[16];
	size_t ip_size;	 /* 4 or 16; 0 if the text is no IP address */
	bool is_by_node; /* the name of the node resolves to the IP address */
};

/* Does a check with this status keep its instance out of answers? */
bool instance_is_failed_by(struct slice status, bool only_passing);
bool instance_is_healthy(const struct check_service_node *, bool only_passing);
uint16_t instance_weight(const struct check_service_node *);

/* Parse an IP address as Go's net.ParseIP does. Returns its size, 4 or 16, or 0
 * if the text is none. */
size_t instance_parse_ip(struct slice text, uint8_t *out);
struct slice instance_node_address(
    const struct dns_reader *, const struct node *);
/* Returns the first port with this name in any case, or NULL. */
const struct service_port *instance_named_port(
    const struct node_service *, struct slice name);
/* Returns whether a service has the named port. All have the empty name. */
bool instance_has_port(const struct node_service *, struct slice name);
uint16_t instance_port(const struct dns_reader *, const struct node_service *);
/* Returns the address of the service, or else that of its node. */
struct dns_target instance_target(
    const struct dns_reader *, const struct check_service_node *);

#endif
