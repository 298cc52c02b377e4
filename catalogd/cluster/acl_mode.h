/*
 * How far this agent is with ACLs, which it announces in the gossip tag `acls`.
 *
 * An agent with ACLs starts in legacy mode, and leaves it for good (legacy.h):
 *
 *	the leader	  when all servers have ACLs on, and the primary
 *			  datacenter has left legacy mode
 *	any agent	  when a server of its datacenter has left it
 *	any server	  when its state has policies. So a restarted secondary
 *			  datacenter does not wait for the primary, as it does
 *			  in Consul
 *
 * Log     a server with ACLs off may be a release that stops at an ACL entry.
 *	   Unlike Consul's, our leader therefore writes none in legacy mode, and
 *	   adds no such server to Raft afterwards
 * Source  docs/consul/acl.md 8
 * Tests   tests/system/acl/acl_cluster_test.py
 */
#ifndef CATALOGD_ACL_MODE_H
#define CATALOGD_ACL_MODE_H

#include "common/ipc/ipc.h"

struct catalogd;
struct serf_member;

/* The numbers are those of the tag. */
enum acl_mode {
	ACL_MODE_OFF,
	ACL_MODE_ON,
	ACL_MODE_LEGACY,
};

enum acl_mode acl_mode(const struct catalogd *);
/* Without a known tag: ACL_MODE_OFF, but ACL_MODE_ON for a newer Consul. */
enum acl_mode acl_mode_of(const struct serf_member *);
/* Tell gossipd if we have left legacy mode. */
void acl_mode_announce(struct catalogd *);

#endif
