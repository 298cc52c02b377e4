/*
 * The state of healthd: the pure core (core/), and the files around it, which
 * pass events to it and carry out its effects. main.c joins them in one turn of
 * the event loop.
 *
 *	main.c     the start, and each turn
 *	effects.c  passes each effect of the core to its file
 *	direct.c   receives from catalogd with fewer wake-ups
 *
 * Calls of the API:
 *
 *	on_catalogd.c   their handlers
 *	on_reload.c     reloads the configuration, before the other daemons
 *	registration.c  reads a registration
 *	grant.c         keeps a change within the caller's rights
 *	change_queue.c  carries out changes one at a time
 *	own_change.c    takes one through the files, the table and the catalog
 *	removals.c      remembers removed entries until their files are gone
 *	heartbeat.c     answers the heartbeat of a TTL check once it is saved
 *	waiting.c       delays the answer to a write until the catalog has it
 *	check_results.c  tells when each check last ran, and with what result
 *
 * Calls to the servers:
 *
 *	catalog.c        reads and updates this node in the catalog
 *	central.c        follows the central configuration of proxies
 *	alias_remote.c   follows the services that alias checks name
 *	traffic_marks.c  follows the traffic marks of this agent's instances
 *	reaper.c         asks the leader before a critical service is removed
 *
 * Runs of checks and other programs:
 *
 *	probe.c         starts the runs that the core asks for
 *	probe_run.c     sends one run to a helper, and takes its result
 *	errand.c        the runs that belong to no check
 *	remote_exec.c   runs the jobs of the `exec` command
 *	helper.c        the connection to a helper process
 *	result.c        the results that helpers send
 *	health_types.c  the structs of those messages, and of saved files
 *
 * Faults and outages:
 *
 *	self_check.c     reports the tasks of healthd that fail
 *	script_faults.c  reports scripts that fail
 *	orphans.c        handles checks whose service is missing
 *	unsynced.c       lists what has not reached the catalog
 *	own_health.c     tells dnsd the health of this agent's services
 *
 * The folders:
 *
 *	core/     the decisions
 *	runner/   the helper process that runs scripts
 *	prober/   the helper process that runs checks over the network
 *	saved/    the files in the data directory
 *	watches/  the watches of the configuration
 *	shared/   a server's part in shared services
 */
#ifndef HEALTHD_HEALTHD_H
#define HEALTHD_HEALTHD_H

#include <ev.h>

#include "change_queue.h"
#include "common/daemon/daemon.h"
#include "common/ipc/longpoll.h"
#include "errand.h"
#include "healthd/core/local.h"
#include "healthd/core/sync.h"
#include "healthd/runner/runner.h"
#include "healthd/saved/persist.h"
#include "healthd/saved/resume.h"
#include "healthd/shared/shared.h"
#include "healthd/shared/shared_probes.h"
#include "helper.h"
#include "self_check.h"

/* A call that waits until the set of local services changes. */
struct service_waiter {
	struct service_waiter *next;
	struct call *call;			      /* ours to answer */
	const struct agent_services_request *request; /* lent by the call */
	struct healthd *owner;
};

/* Central configuration. */
struct central {
	bool is_enabled;
	struct table followers; /* owned; one for each proxy */
	size_t new_count;	/* of followers that await their first answer */
	uint64_t service_changes; /* when the followers were last updated */
};

/* The catalog's checks that keep instances of this node out of traffic. */
struct traffic_marks {
	struct arena arena; /* of the checks */
	struct health_check *checks;
	size_t count;
	struct instant until; /* when they are no longer followed */
	struct longpoll poll;
	bool is_awaited; /* callers wait for the answer to this query */
};

struct waiter;
struct watch;

/* The services that checks of configuration files wait for. */
struct orphans {
	struct table awaited; /* of rows in the arena */
	struct arena arena;
};

struct healthd {
	struct daemon *daemon; /* lent */
	struct local local;
	struct sync sync;
	struct self_check self_check;
	struct persist persist;
	struct change_queue changes;
	struct table removals[2];	/* owned; of services, and of checks */
	size_t waiting_heartbeat_count; /* of those that wait for the disk */
	struct orphans orphans;
	struct resume resume;
	struct central central;
	struct traffic_marks traffic_marks;
	struct shared shared;
	struct shared_probes shared_probes;
	struct runner_ends ends;
	struct buf script_user;		     /* its name, for messages */
	struct helper *scripts;		     /* owned; the runner */
	struct helper *probes[PROBER_COUNT]; /* owned; the probers */
	/* The last runs that PROBER_SUSPECTS got: of own checks, and of shared
	 * ones. */
	uint64_t suspects_sent[2];
	struct waiter *waiters; /* owned; calls that wait for the catalog */
	ev_timer leader_timer;	/* runs while there are waiters */
	struct service_waiter *service_waiters; /* owned */
	uint64_t born;		   /* start time; differs between processes */
	struct table aliases;	   /* owned; of services on other nodes */
	struct errand *errands;	   /* owned; runs other than checks */
	unsigned errand_counts[2]; /* of jobs and handlers, and of locate() */
	uint64_t last_errand;
	unsigned job_count;	  /* running jobs of remote execution */
	struct watch *watches;	  /* owned */
	struct arena watch_arena; /* of the plans of watches */
	/* Owned; CONSUL_HTTP_TOKEN. NULL if not set, empty once it is wiped. */
	char *watch_token;
	bool has_watches_begun;
	bool has_new_tokens; /* catalogd has, since the last comparison */
	ev_timer timer;	     /* until the first entry of the agenda */
};

/* --- catalog.c: requests to the catalog. --- */
void catalog_compare(struct healthd *);
void catalog_push(struct healthd *);

/* --- effects.c --- */
/* Carry out the effects that the core has listed so far. */
void effects_do(struct healthd *);

/* --- heartbeat.c: heartbeats that wait for the disk. --- */
/* Save the state that a call has given a TTL check, and answer the call. */
void heartbeat_save(struct healthd *, struct call *, const struct local_check *,
    enum check_status);

/* --- orphans.c: checks of configuration files whose service is missing. --- */
/* Leave out those whose service has a damaged file, or all of them. */
void orphans_drop(const struct healthd *, struct definitions *, bool drops_all,
    struct arena *);
/* Register those whose damaged service is back. */
void orphans_follow(
    struct healthd *, const struct definitions *, struct instant now);

/* --- probe.c: running checks in the helpers. --- */
void probe_open(struct healthd *);
void probe_do(struct healthd *, const struct effect *);

/* --- reaper.c: removing services that are critical for too long. --- */
void reaper_do(struct healthd *, const struct effect *);

/* --- alias_remote.c: aliases of services on other nodes. --- */
void alias_remote_watch(struct healthd *); /* after checks have changed */

/* --- central.c: the defaults of proxies. --- */
void central_follow(struct healthd *); /* after services have changed */

/* --- traffic_marks.c: instances that are out of traffic. --- */
/* Keep h->traffic_marks up to date for a while. This may set is_awaited. */
void traffic_marks_use(struct healthd *);

/* --- on_catalogd.c: requests from catalogd. --- */
extern call_fn *const healthd_handlers[METHOD_COUNT];
/* Answer the calls that wait for a change of services, if there was one. */
void service_waiters_answer(struct healthd *);

/* --- on_reload.c: a reload of the whole agent. --- */
void on_reload(struct daemon *, struct call *, const struct agent_caller *);

/* --- check_results.c: the latest run or heartbeat of each check. --- */
struct check_results_request;
void on_check_results(
    struct daemon *, struct call *, const struct check_results_request *);

/* --- own_health.c: the health of our services, for DNS in an outage. --- */
void on_own_health(struct daemon *, struct call *, const struct empty *);

/* --- unshared.c: instances that this server cannot share. --- */
/* Log the new ones, and raise or clear their condition. */
void unshared_review(struct healthd *);
void on_unshared(struct daemon *, struct call *, const struct text *);

/* --- unsynced.c: what has not reached the catalog. --- */
void on_why_sync(struct daemon *, struct call *, const struct agent_caller *);

/* --- waiting.c: API writes that wait for the catalog. --- */
void waiters_init(struct healthd *);
/* Answer the call once the catalog has all changes made so far, or can't be
 * reached. */
void call_wait(struct healthd *, struct call *);
/* The same, with a Note of AGENT_NEEDS that lasts as long as the call. */
void call_wait_with(struct healthd *, struct call *, struct slice note);
void waiters_answer(struct healthd *);

#endif
