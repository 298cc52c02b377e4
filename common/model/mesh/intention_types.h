/*
 * Requests and replies about intentions; type.h explains the rows. The
 * intention itself is in rpc_types.h, because transactions hold it too.
 *
 * Source  docs/consul/connect.md 7 and 8
 */
#ifndef COMMON_INTENTION_TYPES_H
#define COMMON_INTENTION_TYPES_H

#include "common/model/rpc_types.h"

#define INTENTION_NOT_FOUND "Intention not found"
#define INTENTION_NAMES_MAX 256 /* in one Intention.Match */

/* clang-format off */

/* A source or a destination. Either part may be the wildcard "*". Only a newer
 * Consul names a partition, which may be empty. */
#define INTENTION_END(F) \
	F(STR, _, namespace, "Namespace", NAME_BYTES_MAX, 0) \
	F(STR, _, name, "Name", NAME_BYTES_MAX, 0) \
	F(STR, _, partition, "Partition", NAME_BYTES_MAX, JSON_SKIP | WIRE_OMITEMPTY)

#define INTENTION_MATCH(F) \
	F(STR, _, by, "Type", NAME_BYTES_MAX, 0) \
	F(LIST, intention_end, ends, "Entries", INTENTION_NAMES_MAX, 0)

#define INTENTION_CHECK(F) \
	F(STR, _, source_ns, "SourceNS", NAME_BYTES_MAX, 0) \
	F(STR, _, source_name, "SourceName", NAME_BYTES_MAX, 0) \
	F(STR, _, destination_ns, "DestinationNS", NAME_BYTES_MAX, 0) \
	F(STR, _, destination_name, "DestinationName", NAME_BYTES_MAX, 0) \
	F(STR, _, source_type, "SourceType", NAME_BYTES_MAX, 0)

/* The agents of a newer Consul ask for an intention by its ends. */
#define INTENTION_EXACT(F) \
	F(STR, _, source_ns, "SourceNS", NAME_BYTES_MAX, 0) \
	F(STR, _, source_name, "SourceName", NAME_BYTES_MAX, 0) \
	F(STR, _, source_peer, "SourcePeer", NAME_BYTES_MAX, 0) \
	F(STR, _, destination_ns, "DestinationNS", NAME_BYTES_MAX, 0) \
	F(STR, _, destination_name, "DestinationName", NAME_BYTES_MAX, 0)

#define INTENTION_QUERY(F) \
	F(STR, _, datacenter, "Datacenter", DATACENTER_BYTES_MAX, 0) \
	F(STR, _, id, "IntentionID", NAME_BYTES_MAX, 0) \
	F(PTR, intention_match, match, "Match", 0, 0) \
	F(PTR, intention_check, check, "Check", 0, 0) \
	F(PTR, intention_exact, exact, "Exact", 0, JSON_SKIP | WIRE_OMITEMPTY) \
	F(INC, query_options, options, "", 0, 0)

#define INDEXED_INTENTIONS(F) \
	F(LIST, intention, intentions, "Intentions", 0, 0) \
	F(INC, query_meta, meta, "", 0, 0)

/* One list for each name of the request, the highest precedence first. */
#define INTENTION_MATCHES(F) \
	F(LISTS, intention, matches, "Matches", 0, 0) \
	F(INC, query_meta, meta, "", 0, 0)

#define INTENTION_VERDICT(F) \
	F(BOOL, _, is_allowed, "Allowed", 0, 0)

/* Agent.MayServe asks whether a token may act as a service. */
#define SERVICE_CLAIM(F) \
	F(STR, _, name, "Name", NAME_BYTES_MAX, 0) \
	F(STR, _, token, "Token", TOKEN_BYTES_MAX, 0)

#define INTENTION_TYPES(X) \
	X(intention_end, INTENTION_END, "IntentionMatchEntry") \
	X(intention_exact, INTENTION_EXACT, "IntentionQueryExact") \
	X(intention_match, INTENTION_MATCH, "IntentionQueryMatch") \
	X(intention_check, INTENTION_CHECK, "IntentionQueryCheck") \
	X(intention_query, INTENTION_QUERY, "IntentionQueryRequest") \
	X(indexed_intentions, INDEXED_INTENTIONS, "IndexedIntentions") \
	X(intention_matches, INTENTION_MATCHES, "IndexedIntentionMatches") \
	X(intention_verdict, INTENTION_VERDICT, "IntentionQueryCheckResponse") \
	X(service_claim, SERVICE_CLAIM, "ServiceClaim")

/* clang-format on */

INTENTION_TYPES(TYPE_DECLARE)

/* Returns the source or the destination of an intention or of a check. */
#define INTENTION_END_OF(object, side) \
	((struct intention_end){ (object)->side##_ns, (object)->side##_name })

/* Returns whether an operation names its intention by the ends, not by ID. The
 * leader turns "upsert" and "delete-exact" into operations of Consul 1.8.7. */
bool intention_op_is_exact(struct slice op);
bool intention_allows(const struct intention *);
/* Returns whether the intention applies to connections from this source. As in
 * Consul, case matters here, although it does not for destinations. */
bool intention_covers(const struct intention *, struct intention_end source);
/* Returns "ALLOW default/web => default/db (ID: ..., Precedence: 9)". */
struct slice intention_describe(const struct intention *, struct arena *);

#endif
