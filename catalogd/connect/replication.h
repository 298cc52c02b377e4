/*
 * On the leader of a secondary datacenter with Connect on, copies the
 * intentions and the configuration entries of the primary one (replica.h).
 *
 * Log     Consul copies configuration entries even with Connect off. We do not,
 *	   because another server may be a release that stops at such an entry
 * Source  docs/consul/connect.md 5.1 and 7, docs/consul/datacenters.md 12
 * Tests   tests/system/mesh/intentions_test.py
 */
#ifndef CATALOGD_CONNECT_REPLICATION_H
#define CATALOGD_CONNECT_REPLICATION_H

struct catalogd;

void connect_replication_open(struct catalogd *);
/* Start afresh if this server has to replicate, and stop otherwise. */
void connect_replication_reset(struct catalogd *);

#endif
