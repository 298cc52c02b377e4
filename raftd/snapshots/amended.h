/*
 * The records of a snapshot that catalogd amends when it is restored into a
 * cluster with enrollment (catalogd/core/restore/restore_machines.h).
 *
 * A file of records cannot say that an earlier one is void. So raftd sets these
 * records aside, lets catalogd load them after all others, and stores in their
 * place what Raft.AmendSnapshot returns. Servers of any release can load that.
 *
 * Shared services change rows of nearly all kinds
 * (catalogd/core/restore/restore_shared.h). With them, or with virtual
 * addresses (catalogd/core/restore/restore_virtual_ips.h), Raft.AmendSnapshot
 * returns the whole file anew.
 *
 * Tests  tests/system/enroll/enroll_restore_test.py
 */
#ifndef RAFTD_AMENDED_H
#define RAFTD_AMENDED_H

#include "common/model/fsm_kinds.h"

static inline bool
record_is_amended(uint8_t type)
{
	return (type == FSM_ACL_LEGACY || type == FSM_TOKEN ||
		type == FSM_POLICY || type == FSM_ROLE ||
		type == FSM_JOIN_TOKEN || type == FSM_MACHINE ||
		type == FSM_TRUST);
}

#endif
