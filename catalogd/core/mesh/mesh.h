/*
 * The tables of the service mesh, and what is computed from them alone.
 * catalogd/connect/ answers the calls, and common/model/mesh/ has the structs.
 *
 * In this folder, an entry is usually a configuration entry, such as
 * service-defaults, and not an entry of the Raft log. An intention allows or
 * denies the connections from one service to another. A discovery chain is the
 * path of a request through the router, splitters and resolver of a service. A
 * virtual address is one that the servers allocate, at which transparent
 * proxies reach a service. A manual address serves the same purpose, but a
 * caller assigns it.
 *
 *	ca.c                 the configuration, roots and keys of the CA
 *	entries.c            the table of configuration entries
 *	entries_plan.c       orders the writes that copy the primary
 *	                     datacenter's entries
 *	entry_deletions.c    when the entries of API gateways were last deleted
 *	entry_key.c          hides the private key of an inline-certificate
 *	chain.c              compiles discovery chains
 *	chain_check.c        refuses an entry that would break a chain
 *	chain_hash.c         hashes the overrides of a chain as Consul does
 *	intentions.c         the table of intentions
 *	intention_entries.c  reads and writes them as service-intentions
 *	virtual_ips.c        the table of virtual addresses
 *	virtual_names.c      decides which services need one
 *	manual_ips.c         manual addresses
 *	federation.c         the lists of mesh gateways that Consul writes
 */
#ifndef CATALOGD_CORE_MESH_H
#define CATALOGD_CORE_MESH_H
#endif
