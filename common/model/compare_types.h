/*
 * Structs of Status.Compare, by which servers compare their states and clocks
 * (catalogd/cluster/server_compare.h). type.h explains the rows.
 */
#ifndef COMMON_COMPARE_TYPES_H
#define COMMON_COMPARE_TYPES_H

#include "common/codec/type.h"

#define COMPARE_DIGESTS_MAX 3

/* clang-format off */

/* Asks the server to compute a digest when it has applied this entry; 0: no. */
#define COMPARE_REQUEST(F) \
	F(U64, _, index, "Index", 0, 0)

/* Digests can be compared if their Index, Term and Format are equal. */
#define STATE_DIGEST(F) \
	F(U64, _, index, "Index", 0, 0) \
	F(U64, _, term, "Term", 0, 0) \
	F(U64, _, format, "Format", 0, 0) \
	F(BYTES, _, parts, "Parts", 1024, 0)

/* Time is that of the wall clock, in seconds since 1970. */
#define COMPARE_REPLY(F) \
	F(STR, _, log_id, "LogID", 16, 0) \
	F(FLOAT, _, time, "Time", 0, 0) \
	F(BOOL, _, has_jumped, "HasJumped", 0, 0) \
	F(LIST, state_digest, digests, "Digests", COMPARE_DIGESTS_MAX, 0)

#define COMPARE_TYPES(X) \
	X(compare_request, COMPARE_REQUEST, "CompareRequest") \
	X(state_digest, STATE_DIGEST, "StateDigest") \
	X(compare_reply, COMPARE_REPLY, "CompareReply")

/* clang-format on */

COMPARE_TYPES(TYPE_DECLARE)

#endif
