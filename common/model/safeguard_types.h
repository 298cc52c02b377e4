/*
 * Safeguards: limits on the calls of a token or an agent, and floors of the
 * health of services. Consul has neither. type.h explains the rows,
 * proconsul-limit(1) and proconsul-protect(1) their meaning.
 */
#ifndef COMMON_SAFEGUARD_TYPES_H
#define COMMON_SAFEGUARD_TYPES_H

#include "rpc_types.h"

/* The kinds. The first two are limits, and the third is a floor. */
#define SAFEGUARD_TOKEN	  SLICE("token")
#define SAFEGUARD_NODE	  SLICE("node")
#define SAFEGUARD_SERVICE SLICE("service")

#define SAFEGUARD_NO_RATE (-1.0)

/* Errors begin with these words, by which httpd knows their status. */
#define SAFEGUARD_BAD_LIMIT "Invalid limit: "
#define SAFEGUARD_BAD_FLOOR "Invalid floor: "
#define SAFEGUARD_UNKNOWN   "No such "

/* clang-format off */

/* Name is a token's accessor, an agent's node, or a service. A limit has rates,
 * in calls a second, and Expires. A floor has only Percent. */
#define SAFEGUARD(F) \
	F(STR, _, kind, "Kind", NAME_BYTES_MAX, 0) \
	F(STR, _, name, "Name", NAME_BYTES_MAX, 0) \
	F(FLOAT, _, read_rate, "ReadRate", 0, 0) \
	F(FLOAT, _, write_rate, "WriteRate", 0, 0) \
	F(TIME_PTR, _, expires, "Expires", 0, JSON_OMITEMPTY) \
	F(U64, _, percent, "Percent", 0, JSON_OMITEMPTY)

/* The log entry; catalogd/core/catalog/safeguard.h has the operations. */
#define SAFEGUARD_ENTRY(F) \
	F(STR, _, op, "Op", NAME_BYTES_MAX, 0) \
	F(STRUCT, safeguard, safeguard, "Safeguard", 0, 0)

/* Removes the safeguard unless Set is true. The leader computes Expires. */
#define SAFEGUARD_REQUEST(F) \
	F(STR, _, datacenter, "Datacenter", DATACENTER_BYTES_MAX, 0) \
	F(BOOL, _, is_set, "Set", 0, 0) \
	F(STRUCT, safeguard, safeguard, "Safeguard", 0, 0) \
	F(DURATION, _, lifetime, "For", 0, 0) \
	F(INC, write_request, write, "", 0, 0)

#define INDEXED_SAFEGUARDS(F) \
	F(LIST, safeguard, safeguards, "Safeguards", 0, 0) \
	F(INC, query_meta, meta, "", 0, 0)

#define SAFEGUARD_TYPES(X) \
	X(safeguard, SAFEGUARD, "Safeguard") \
	X(safeguard_entry, SAFEGUARD_ENTRY, "SafeguardEntry") \
	X(safeguard_request, SAFEGUARD_REQUEST, "SafeguardRequest") \
	X(indexed_safeguards, INDEXED_SAFEGUARDS, "IndexedSafeguards")

/* clang-format on */

SAFEGUARD_TYPES(TYPE_DECLARE)

static inline bool
safeguard_is_floor(const struct safeguard *g)
{
	return (slice_equal(g->kind, SAFEGUARD_SERVICE));
}

#endif
