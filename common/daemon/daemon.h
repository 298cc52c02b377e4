/*
 * The main program of all six daemons: the same steps at the start, then one
 * event loop, and one function that runs at the end of each of its turns.
 *
 *	config_load      flags and files, as `consul agent` reads them
 *	certificates     libssl and the files of TLS, where they are used
 *	spec->open       all that needs privileges: ports, keys, files
 *	privsep_drop     user, groups, no_new_privs, Landlock
 *	ipc, workers     the first threads, which are confined too
 *	privsep_lock     seccomp on every thread
 *	spec->start      timers, first requests
 *	loop             spec->turn at the end of every turn, then edges flush
 * Every daemon is started as
 *	NAME -run-dir DIR [flags of `consul agent`]
 *
 * SIGTERM ends it when its work is done (drain.h); SIGINT is ignored, because a
 *terminal sends it to the launcher as well; SIGHUP reloads; SIGUSR1 writes its
 *metrics (metrics.h) to standard error, but makes gossipd leave the cluster. A
 *daemon that has a launcher obeys SIGTERM and SIGUSR1 only from there
 *(signals.h).
 *
 * Exit status:
 *	0	stopped as asked
 *	1	cannot start; the reason is on standard error
 *	64	has left the cluster
 *	65	gives up: the whole agent must end
 *	66	must be restarted, for example because a reload needs privileges
 *		that it has dropped
 */
#ifndef COMMON_DAEMON_H
#define COMMON_DAEMON_H

#include <ev.h>

#include "certificates.h"
#include "common/config/config.h"
#include "common/ipc/ipc.h"
#include "drain.h"
#include "listen.h"
#include "common/base/wiring.h"
#include "worker.h"

#define EXIT_HAS_LEFT 64
#define EXIT_GIVE_UP  65
#define EXIT_RESTART  66

struct daemon_spec;
struct tls;

struct daemon {
	const struct daemon_spec *spec;
	enum daemon_id id;
	struct config *config; /* owned; replaced by a reload */
	/* Owned; NULL unless this daemon uses TLS. It may be replaced in any
	 * turn. */
	struct tls *tls;
	struct certificates certificates;
	struct ev_loop *loop;
	const char *run_dir;
	struct edge
	    *edges[DAEMON_COUNT]; /* by peer; NULL where there is none */
	void *state;		  /* the daemon's own struct */
	struct worker *workers[WORKER_COUNT]; /* if spec->has_workers */
	/* private to daemon.c */
	struct drain drain;
	ev_idle busy; /* see daemon_turn_again() */
	int argc;
	char **argv; /* without -run-dir */
	int exit_status;
	int configuration; /* owned; see configuration.h; -1: no reader */
	bool is_launched;  /* by `proconsul agent` */
	int notify;	   /* owned; see notify_open() */
	char path[128];
	call_fn *handlers[METHOD_COUNT];
};

struct daemon_spec {
	enum daemon_id id;
	size_t state_size; /* zeroed before open */
	bool has_workers;
	void (*open)(struct daemon *); /* fatal() on failure */
	void (*start)(struct daemon *);
	void (*turn)(struct daemon *); /* may be NULL */
	/* Can a reload apply this configuration? If not, returns false and
	 * *why. May be NULL. */
	bool (*check)(
	    const struct daemon *, const struct config *, struct buf *why);
	/* The new configuration is in d->config, the old one still valid. */
	void (*reload)(struct daemon *, const struct config *old);
	/* Called after each turn once the daemon must end; see drain.h. NULL if
	 * it has nothing to finish but its neighbours' calls. */
	enum drain_state (*drain)(struct daemon *);
	void (*stop)(struct daemon *); /* may be NULL; before exit */
	void (*on_peer)(struct daemon *, struct edge *, bool is_up);
	/* METHOD_COUNT handlers, NULL for methods that are not served.
	 * Edge.Monitor and Edge.Reload are served by daemon.c where the daemon
	 * leaves them NULL. */
	call_fn *const *handlers;
	bool (*intercept)(struct daemon *, struct call *, const void *request);
	/* Guards the edges that this daemon binds (ipc_guard.h); NULL if it
	 * binds none. */
	const struct guard_calls *guard;
};

int daemon_main(const struct daemon_spec *, int argc, char **argv);
/* Leave the event loop at once, and exit with this status. */
void daemon_stop(struct daemon *, int status);
/* Begin the next turn without waiting for an event: for work that is done a
 * little in each turn. */
void daemon_turn_again(struct daemon *);
/* Read the configuration again and call spec->reload. If it is invalid, the old
 * one stays, and this returns false and `why` in Consul's words. */
bool daemon_reload(struct daemon *, struct buf *why);
/* RUN_DIR/name; lent until the next call. */
const char *daemon_run_path(struct daemon *, const char *name);

#endif
