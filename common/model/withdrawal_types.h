/*
 * Withdrawals: marks that keep instances out of traffic, which Consul does not
 * have. type.h explains the rows, docs/use/maintenance.md their meaning.
 */
#ifndef COMMON_WITHDRAWAL_TYPES_H
#define COMMON_WITHDRAWAL_TYPES_H

#include "rpc_types.h"

#define WITHDRAWAL_CHECK      "_service_drain:" /* and the instance's ID */
#define WITHDRAWAL_REASON_MAX 1024
#define WITHDRAWAL_ID_MAX     (NAME_BYTES_MAX - (sizeof(WITHDRAWAL_CHECK) - 1))

/* Errors have these words, by which httpd knows their status. */
#define WITHDRAWAL_UNKNOWN    "Unknown service ID"
#define WITHDRAWAL_OF_SIDECAR "is out of traffic as the sidecar of"

/* clang-format off */

/* Accessor and Description are those of the author's token, Address is that of
 * its HTTP client, ClaimedAddress is from X-Forwarded-For, and Agent took the
 * request. Output is that of the check. Expires is set only while the instance
 * is missing from the catalog. BoundTo is the name ID@ADDRESS of a shared
 * instance, if the withdrawal was made by that name and stays with it. */
#define WITHDRAWAL(F) \
	F(STR, _, node, "Node", NAME_BYTES_MAX, 0) \
	F(STR, _, service_id, "ServiceID", NAME_BYTES_MAX, 0) \
	F(STR, _, service_name, "ServiceName", NAME_BYTES_MAX, 0) \
	F(STR, _, reason, "Reason", WITHDRAWAL_REASON_MAX, 0) \
	F(TIME, _, time, "Time", 0, 0) \
	F(STR, _, accessor, "Accessor", 0, JSON_OMITEMPTY) \
	F(STR, _, description, "Description", 0, JSON_OMITEMPTY) \
	F(STR, _, address, "Address", 0, 0) \
	F(STR, _, agent, "Agent", NAME_BYTES_MAX, 0) \
	F(STR, _, output, "Output", 0, 0) \
	F(TIME_PTR, _, expires, "Expires", 0, JSON_OMITEMPTY) \
	F(STR, _, claimed, "ClaimedAddress", NAME_BYTES_MAX, WIRE_OMITEMPTY | JSON_OMITEMPTY) \
	F(STR, _, bound_to, "BoundTo", NAME_BYTES_MAX, WIRE_OMITEMPTY | JSON_OMITEMPTY)

/* The log entry; catalogd/core/catalog/withdrawal.h has the operations. */
#define WITHDRAWAL_ENTRY(F) \
	F(STR, _, op, "Op", NAME_BYTES_MAX, 0) \
	F(STRUCT, withdrawal, withdrawal, "Withdrawal", 0, 0)

#define WITHDRAW_REQUEST(F) \
	F(STR, _, datacenter, "Datacenter", DATACENTER_BYTES_MAX, 0) \
	F(STR, _, node, "Node", NAME_BYTES_MAX, 0) \
	F(STR, _, service_id, "ServiceID", WITHDRAWAL_ID_MAX, 0) \
	F(BOOL, _, is_enabled, "Enable", 0, 0) \
	F(STR, _, reason, "Reason", WITHDRAWAL_REASON_MAX, 0) \
	F(STR, _, agent, "Agent", NAME_BYTES_MAX, 0) \
	F(INC, write_request, write, "", 0, 0)

#define LISTED_WITHDRAWAL(F) \
	F(INC, withdrawal, withdrawal, "", 0, 0) \
	F(BOOL, _, is_registered, "Registered", 0, 0)

#define INDEXED_WITHDRAWALS(F) \
	F(LIST, listed_withdrawal, withdrawals, "Withdrawals", 0, 0) \
	F(INC, query_meta, meta, "", 0, 0)

#define WITHDRAWAL_TYPES(X) \
	X(withdrawal, WITHDRAWAL, "Withdrawal") \
	X(withdrawal_entry, WITHDRAWAL_ENTRY, "WithdrawalEntry") \
	X(withdraw_request, WITHDRAW_REQUEST, "WithdrawRequest") \
	X(listed_withdrawal, LISTED_WITHDRAWAL, "ListedWithdrawal") \
	X(indexed_withdrawals, INDEXED_WITHDRAWALS, "IndexedWithdrawals")

/* clang-format on */

WITHDRAWAL_TYPES(TYPE_DECLARE)

/* Returns whether a check has the ID of those that show a withdrawal. Like the
 * catalog, this ignores case. */
static inline bool
withdrawal_is_check(struct slice id)
{
	const struct slice prefix = SLICE(WITHDRAWAL_CHECK);

	return (id.size > prefix.size &&
		slice_equal_fold(slice_head(id, prefix.size), prefix));
}

#endif
