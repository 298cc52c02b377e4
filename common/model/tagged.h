/*
 * Chooses among the plain and the tagged addresses of a node or service.
 *
 * An address of a wanted family (lan_ipv6, then lan_ipv4) is preferred to the
 * plain one. With TAGGED_WAN, wan_ipv6, wan_ipv4 and wan take their places.
 *
 * Source  docs/consul/datacenters.md 7, 14
 * Tests   tests/dnsd/build_test.c, tests/system/gossip/datacenters_test.py
 */
#ifndef COMMON_TAGGED_H
#define COMMON_TAGGED_H

#include "rpc_types.h"

#define TAGGED_IPV4 0x1U
#define TAGGED_IPV6 0x2U
#define TAGGED_WAN  0x4U /* for a reader in another datacenter */

struct slice tagged_node(
    struct slice plain, const struct pair_list *tagged, unsigned wanted);
struct service_address tagged_service(
    const struct node_service *, unsigned wanted);

#endif
