/*
 * The tasks of the leader, and the state that only a leader needs.
 *
 *	reconcile.c      registers the members of the gossip pool in the catalog
 *	rounds.c         compares all members with all nodes, in short steps
 *	inquiry.c        checks that a failure is not that of our own gossip
 *	missing.c        tells gossipd when healthd or raftd is missing
 *	clones.c         keeps out members that have the ID of another
 *	floors.c         reports the services whose floor holds
 *	deployments.c    reports the instances that a deployment has left out
 *	bootstrap.c      starts a new cluster
 *	peers.c          adds and removes servers in Raft, as quorum.h decides
 *	autopilot_run.c  carries out what autopilot.h decides
 *	autopilot_ask.c  collects the state of all servers for that
 *	dropped.c        remembers the servers that autopilot has dropped
 *	replica.c        copies objects from the primary datacenter
 *	primary.c        checks that the primary has not lost its data
 *	sessions.c       ends sessions that were not renewed in time
 *	tombstones.c     removes old tombstones of deleted keys
 *
 * catalogd/leadership.c starts and stops these tasks, and those of the other
 * features, such as acl/upkeep.c.
 *
 * Source  docs/consul/semantics.md 3, 4 and 6
 */
#ifndef CATALOGD_LEADER_H
#define CATALOGD_LEADER_H

#include <ev.h>
#include <sys/queue.h>

#include "catalogd/acl/upkeep.h"
#include "catalogd/cluster/members.h"
#include "catalogd/core/store/tree.h"
#include "clones.h"
#include "common/base/clock.h"
#include "common/model/rpc_types.h"
#include "dropped.h"
#include "inquiry.h"
#include "missing.h"
#include "rounds.h"

struct catalogd;
struct check_results_request;

#define TOMBSTONE_STEPS_MAX 64

struct tombstone_step {
	struct instant expires;
	uint64_t index; /* of the last tombstone */
};

/* The changes to Raft's servers, of which one runs at a time. */
struct peers {
	bool is_busy;
	bool is_due;	/* members have changed meanwhile: check again */
	ev_timer retry; /* asks doubted servers again */
};

/* Finds the services whose floor holds. */
struct floor_watch {
	ev_timer pause;
	bool is_due; /* a change since the last count may concern a floor */
	bool is_outdated; /* our role or the whole state has changed since */
	bool is_counting;
	bool has_counted;	   /* since this server leads */
	struct slice_list holding; /* names of services, at the last count */
	struct slice_list down;	   /* those without a healthy instance */
	struct arena arena;	   /* of those */
};

struct leader {
	bool is_leading;
	bool is_announced;	/* the event for all agents was sent */
	struct members members; /* also on followers and clients */
	struct missing missing; /* likewise */
	struct clones clones;	/* likewise */
	struct dropped dropped; /* also on followers */
	ev_timer reconcile;
	size_t open_count; /* writes of reconcile.c that have no result yet */
	bool
	    has_failed; /* one of them, since the last round over all members */
	bool is_moving_in; /* a snapshot of a newer Consul is being restored */
	struct rounds rounds;
	struct inquiries inquiries;
	struct tree restarting; /* names of nodes; owns its links */
	ev_timer restarts;	/* runs while there are such nodes */
	struct peers peers;
	int session_timer_count;
	int overdue_count; /* of those, for sessions that we failed to end */
	struct tree session_timers;			  /* by UUID */
	struct tombstone_step steps[TOMBSTONE_STEPS_MAX]; /* oldest first */
	size_t step_count;
	ev_timer reap;
	ev_timer limits; /* runs while there are limits that will expire */
	struct floor_watch floors;
	ev_timer deployments; /* runs until the next look at them */
	struct acl_upkeep acl;
};

/* --- catalogd/leadership.c --- */
void leader_init(struct catalogd *);
/* Start or stop the tasks if our role has changed. */
void leader_update(struct catalogd *);
/* Start the tasks of ACLs afresh, or stop them, as role and mode demand. */
void leader_acls_reset(struct catalogd *);
/* The same for all copying from the primary datacenter. Called when the role,
 * the ACL mode, the replication token or the whole state changes. */
void leader_replication_reset(struct catalogd *);
/* Called after an entry was applied, and after a snapshot replaced the
 * state. */
void leader_changes(struct catalogd *);
void leader_restored(struct catalogd *);
/* A member has joined or changed. */
void leader_member(struct catalogd *, const struct serf_member *);
/* gossipd has connected, and will report its members. */
void leader_gossipd_up(struct catalogd *);

/* --- reconcile.c --- */
void reconcile_member(struct catalogd *, const struct serf_member *);
/* Make serfHealth critical for a member whose failure is confirmed. */
void reconcile_failure(struct catalogd *, const struct serf_member *);
/* Serf.Absent. */
void on_absent(struct daemon *, struct call *, const struct serf_names *);
/* Look at a node of the catalog, and follow its restart if it has one. If
 * `may_reap`, deregister it, unless it restarts or a user has registered it. */
void reconcile_node(struct catalogd *, struct slice name, bool may_reap);
/* End the fault of failing writes if a whole round has had none. */
void reconcile_review(const struct leader *);
/* Returns the seconds for which restored nodes may still join, or 0. */
uint64_t reconcile_grace_left(const struct catalogd *);
void reconcile_init(struct catalogd *);

/* --- floors.c --- */
/* Note that `new` has replaced `old`. One of them may be NULL. */
void floors_note_change(
    struct catalogd *, const struct row *old, const struct row *new);
/* Bring the condition and the metric up to date, within about a second. */
void floors_follow(struct catalogd *);
/* The same after our role or the whole state has changed. */
void floors_reset(struct catalogd *);
enum floor_verdict { REMOVAL_ALLOWED, REMOVAL_HELD, REMOVAL_UNJUDGED };
/* Returns whether a floor lets an instance go that is critical for too long. */
enum floor_verdict floors_judge_removal(
    const struct catalogd *, const struct deregister_request *, struct arena *);
/* Catalog.FloorHolds. */
void on_floor_holds(
    struct daemon *, struct call *, const struct deregister_request *);

/* --- deployments.c --- */
/* Note a row that has been written or removed. */
void deployments_note_row(struct catalogd *, const struct row *);
/* Bring the condition up to date, within two seconds. */
void deployments_review(struct catalogd *);
/* Health.SharedResults. */
void on_shared_results(
    struct daemon *, struct call *, const struct check_results_request *);

/* --- peers.c --- */
/* On the leader, add and remove servers in Raft until they match the gossip
 * pool. */
void peers_check(struct catalogd *);
/* Send raftd the address of this member, or of all servers. */
void peers_address(struct catalogd *, const struct serf_member *);
void peers_addresses(struct catalogd *);
/* Give gossipd the ID of the Raft log, once raftd has told its state. */
void peers_announce_log(struct catalogd *);
void peers_init(struct catalogd *);

/* --- sessions.c --- */
void sessions_start(struct catalogd *); /* restarts all timers at full length */
void sessions_stop(struct catalogd *);
void session_timer_reset(struct catalogd *, const struct session *);
void session_timer_clear(struct catalogd *, const struct session *);

/* --- tombstones.c --- */
void tombstones_start(struct catalogd *);
void tombstones_stop(struct catalogd *);
/* Note, on any server, that tombstones up to this index go in 15 minutes. */
void tombstones_hint(struct catalogd *, uint64_t index);

/* If we lead the primary datacenter, write the entries of
 * config_entries.bootstrap that do not exist (connect/on_entries.c). */
void leader_bootstrap_entries(struct catalogd *);

#endif
