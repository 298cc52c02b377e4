/*
 * Structs of Internal.InferredUpstreams, which lists the services that
 * intentions let a transparent proxy call. type.h explains the rows.
 */
#ifndef COMMON_INFERRED_TYPES_H
#define COMMON_INFERRED_TYPES_H

#include "chain_types.h"

/* clang-format off */

/* Service is the caller. Listed names its upstreams without a local port, which
 * the reply has whatever the intentions say. */
#define INFERRED_QUERY(F) \
	F(STR, _, datacenter, "Datacenter", DATACENTER_BYTES_MAX, 0) \
	F(STR, _, service, "Service", NAME_BYTES_MAX, 0) \
	F(STRS, _, listed, "Listed", 0, 0) \
	F(INC, query_options, options, "", 0, 0)

/* Defaults has the name of the upstream, and the caller's central settings for
 * it. Direct has the addresses of instances with DialedDirectly. */
#define INFERRED_UPSTREAM(F) \
	F(STRUCT, upstream_defaults, defaults, "Defaults", 0, 0) \
	F(STRS, _, addresses, "Addresses", 0, 0) \
	F(STRS, _, direct, "Direct", 0, 0)

/* A service with a Destination. Its addresses are as they were written. */
#define INFERRED_DESTINATION(F) \
	F(STR, _, name, "Name", 0, 0) \
	F(STR, _, protocol, "Protocol", 0, 0) \
	F(STRS, _, addresses, "Addresses", 0, 0) \
	F(INT, _, port, "Port", 0, 0)

/* Upstreams and its lists are sorted. Their addresses are in canonical form,
 * and none occurs twice. Destinations has the oldest entry first. ReservedBits
 * is the prefix length of the block of virtual addresses. */
#define INFERRED_UPSTREAMS(F) \
	F(LIST, inferred_upstream, upstreams, "Upstreams", 0, 0) \
	F(LIST, inferred_destination, destinations, "Destinations", 0, WIRE_OMITEMPTY) \
	F(U64, _, reserved_bits, "ReservedBits", 0, 0) \
	F(INC, query_meta, meta, "", 0, 0)

#define INFERRED_TYPES(X) \
	X(inferred_query, INFERRED_QUERY, "InferredQuery") \
	X(inferred_upstream, INFERRED_UPSTREAM, "InferredUpstream") \
	X(inferred_destination, INFERRED_DESTINATION, "InferredDestination") \
	X(inferred_upstreams, INFERRED_UPSTREAMS, "InferredUpstreams")

/* clang-format on */

INFERRED_TYPES(TYPE_DECLARE)

#endif
