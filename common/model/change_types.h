/*
 * The request and the reply of Changes.Read, from which a stream of changes is
 * made. type.h explains the rows.
 *
 * A reader sends the same request again and again, each time with the cursor of
 * the last reply. Any server can continue from a cursor. A request waits only
 * if the reply that gave its cursor was current.
 */
#ifndef COMMON_CHANGE_TYPES_H
#define COMMON_CHANGE_TYPES_H

#include "rpc_types.h"

/* Begins the error for a request that no retry can mend. */
#define CHANGES_INVALID "Invalid request for changes: "

#define CHANGES_HISTORY_BYTES_MAX 64

/* clang-format off */

/*
 * Without a cursor the stream begins with the present state if `initial` is
 * set, else after `index` if `has_index` is set, else `past` changes ago.
 *
 * hidden   for the name of a kind, the prefixes of the names to leave out
 * history  the history to which the cursor or index belongs; empty if unknown
 *
 * With wants_writers, a line has the address and the accessor of its writer.
 * wants_names and is_at_server have the same meaning as in history_types.h.
 */
#define CHANGES_REQUEST(F) \
	F(STR, _, datacenter, "Datacenter", DATACENTER_BYTES_MAX, 0) \
	F(STRS, _, services, "Services", 0, 0) \
	F(STRS, _, nodes, "Nodes", 0, 0) \
	F(STRS, _, keys, "Keys", 0, 0) \
	F(STRS, _, prefixes, "Prefixes", 0, 0) \
	F(STRS, _, kinds, "Kinds", 0, 0) \
	F(MAP_STRS, _, hidden, "Hidden", 0, 0) \
	F(BOOL, _, output, "Output", 0, 0) \
	F(BOOL, _, initial, "Initial", 0, 0) \
	F(BOOL, _, has_index, "HasIndex", 0, 0) \
	F(U64, _, index, "Index", 0, 0) \
	F(U64, _, past, "Past", 0, 0) \
	F(BYTES, _, cursor, "Cursor", 0, 0) \
	F(STR, _, history, "History", CHANGES_HISTORY_BYTES_MAX, 0) \
	F(BOOL, _, wants_names, "WantsNames", 0, WIRE_OMITEMPTY) \
	F(BOOL, _, wants_writers, "WantsWriters", 0, WIRE_OMITEMPTY) \
	F(BOOL, _, is_at_server, "AtServer", 0, WIRE_OMITEMPTY) \
	F(INC, query_options, options, "", 0, 0)

#define CHANGE_LINE(F) \
	F(U64, _, index, "Index", 0, 0) \
	F(STR, _, kind, "Kind", NAME_BYTES_MAX, 0) \
	F(BOOL, _, has_more, "More", 0, 0) /* the write has another line */ \
	F(STR, _, json, "JSON", IPC_JOINED_BYTES_MAX, 0) /* without a newline */

/*
 * reset       the reason, if the reader must forget all that it was told; the
 *             state at meta.index begins in this reply
 * history     the identity of the server's history; empty if it has none
 * is_initial  the lines are a part of the state at meta.index
 * is_partial  more lines with meta.index may follow; all before it are told
 * is_current  nothing is left to tell
 * since       if the stream has just caught up, and the log may have dropped
 *             changes: the time from which it has all, in RFC 3339
 */
#define CHANGES_REPLY(F) \
	F(STR, _, reset, "Reset", 0, 0) \
	F(LIST, change_line, lines, "Lines", 0, 0) \
	F(BYTES, _, cursor, "Cursor", 0, 0) \
	F(STR, _, history, "History", CHANGES_HISTORY_BYTES_MAX, 0) \
	F(BOOL, _, is_initial, "Initial", 0, 0) \
	F(BOOL, _, is_partial, "Partial", 0, 0) \
	F(BOOL, _, is_current, "Current", 0, 0) \
	F(STR, _, since, "Since", NAME_BYTES_MAX, WIRE_OMITEMPTY) \
	F(INC, query_meta, meta, "", 0, 0)

#define CHANGE_TYPES(X) \
	X(changes_request, CHANGES_REQUEST, "ChangesRequest") \
	X(change_line, CHANGE_LINE, "ChangeLine") \
	X(changes_reply, CHANGES_REPLY, "ChangesReply")

CHANGE_TYPES(TYPE_DECLARE)
/* clang-format on */

#endif
