/*
 * The decisions of healthd, without any input or output. Start with local.h.
 *
 * The local table has this agent's own services and checks. A push is a request
 * that brings a change of it to the catalog. A shared instance belongs to the
 * cluster instead of one agent, and the leader runs its checks.
 *
 * The local table:
 *
 *	local.c          the table, and the effects of its changes
 *	local_service.c  registers and deregisters services
 *	local_check.c    registers checks, and sets their status
 *	local_run.c      starts due checks, expires TTLs, and takes results
 *	local_reload.c   applies the definitions of configuration files
 *	table.c          the sorted array of its rows
 *	agenda.c         its timers
 *
 * Definitions:
 *
 *	definition.c  validates them, and fills in defaults
 *	sidecar.c     makes a second service of `sidecar_service`
 *	defaults.c    merges the central configuration into a proxy
 *	expose.c      sends exposed checks through the proxy
 *
 * Checks:
 *
 *	check.c        the rules for one check
 *	alias.c        checks that follow another service
 *	beat.c         measures the usual time between heartbeats
 *	damping.c      keeps a flapping check critical for a while
 *	target.c       finds the host and port that a check aims at
 *	destination.c  decides to which addresses it may connect
 *	probe_text.c   words the results of probes as Consul does
 *	tail.c         keeps the end of an output
 *	denial.c       recognizes a script that was denied access
 *	absence.c      judges whether a failing instance is gone
 *
 * Agreement with the catalog:
 *
 *	sync.c        compares the table with the catalog
 *	sync_push.c   pushes changes
 *	sync_doubt.c  notices pushes that may have overtaken each other
 *	sync_parts.h  what these three files share
 *	deferral.c    delays a push after a rate limit has refused one
 *
 * Shared instances:
 *
 *	shareable.c      decides what a server may give to the cluster
 *	shared_checks.c  their checks, as the leader runs them
 *	shares.c         divides the prober's capacity among their services
 *	takeover.c       finds instances whose port another service has taken
 *	outage.c         notices that many heartbeats have stopped together
 *	id_owner.c       decides whether an ID means the caller's local entry
 */
#ifndef HEALTHD_CORE_H
#define HEALTHD_CORE_H
#endif
