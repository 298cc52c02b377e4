/*
 * On the leader of a secondary datacenter, copies the policies, the roles and,
 * with enable_token_replication, the global tokens of the primary one.
 *
 * Each kind is copied in rounds of its own: wait until the primary's list
 * changes, compare it with our state in a worker, delete what is gone, then
 * read and write what differs. A round that is cut short does no harm, because
 * the next one starts from the state as it is then.
 *
 * Order   lists come from the primary's leader. Consul takes them from any
 *	   server, so one that lags behind can bring back a deleted token
 * Source  docs/consul/acl.md 7.3
 * Tests   tests/cluster/acl_datacenters_test.py
 */
#ifndef CATALOGD_ACL_REPLICATION_H
#define CATALOGD_ACL_REPLICATION_H

#include "common/ipc/ipc.h"

struct catalogd;

struct replication {
	struct replica
	    *replicas[ACL_KIND_COUNT]; /* owned; NULL if not copied */
	struct wire_time last_success, last_error;
};

/* Start afresh if this server has to replicate, and stop otherwise. Called when
 * the role, the ACL mode, the replication token or the whole state changes. */
void replication_reset(struct catalogd *);
void on_acl_replication_status(struct daemon *, struct call *, const void *);

#endif
