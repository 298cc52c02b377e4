/*
 * Finds out how the cluster is, for `status`, `why`, `top` and the metrics.
 * condition_table.h lists the faults and warnings that these files report.
 *
 * Making a status:
 *
 *	survey.c       how the cluster is, as this agent sees it
 *	round.c        asks all servers of the datacenter
 *	telling.c      adds the parts that take time, and delivers the status
 *	gauges.c       the gauges that take work to find
 *
 * Agents and datacenters:
 *
 *	failures.c     members that have failed, or keep failing
 *	warned.c       the warnings that clients tell by gossip
 *	clients.c      clients whose settings differ from the server's
 *	links.c        servers that a follower cannot reach
 *	datacenters.c  datacenters whose servers have all failed
 *	backup.c       the last good backup
 *	auto_reload.c  reloads the agent when its files have changed
 *
 * What the servers store:
 *
 *	services.c     counts the services, and those that are down
 *	flaps.c        checks that keep failing and recovering
 *	copies.c       instances that are registered at several servers
 *	mesh.c         the troubles of gateways, routes and defaults
 *	mistakes.c     denials and binding rules that do not work
 *
 * Other questions:
 *
 *	why.c          how this agent serves DNS
 *	unshared.c     the instances that the servers cannot share
 *	served.c       the proxies without an agent that this server configures
 *	served_all.c   asks all servers about those
 *	top.c          sums up the load of all servers
 */
#ifndef CATALOGD_STATUS_STATUS_H
#define CATALOGD_STATUS_STATUS_H
#endif
