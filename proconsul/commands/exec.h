/*
 * `exec`: hands a command to many agents through the KV store.
 *
 *	PREFIX/SESSION/job		what is to be run (JSON)
 *	PREFIX/SESSION/NODE/ack		a node has accepted the job
 *	PREFIX/SESSION/NODE/out/NNNNN	a piece of its output; empty: heartbeat
 *	PREFIX/SESSION/NODE/exit	its exit status, in decimal
 *
 * One session holds all keys, which are deleted with it. The event `_rexec`
 * tells the agents where the job is. exec.c makes the job, exec_wait.c collects
 * the answers.
 *
 * Source  hashicorp/consul/command/exec, as observed; docs/consul/cli.md 3
 */
#ifndef PROCONSUL_EXEC_H
#define PROCONSUL_EXEC_H

#include "common/base/clock.h"
#include "proconsul/lib/command.h"

#define EXEC_JOB "job"

/* clang-format off */
#define EXEC_OPTIONS(F)                                                        \
	F(TEXT, node, "node", "string", "",                                    \
	    "Run the command only on nodes whose name matches this regular "   \
	    "expression.")                                                     \
	F(TEXT, prefix, "prefix", "string", "_rexec",                          \
	    "Prefix in the KV store under which the job and its results are "  \
	    "stored.",                                                         \
	    .initial = "_rexec")                                               \
	F(TEXT, service, "service", "string", "",                              \
	    "Run the command only on nodes with a service whose name matches " \
	    "this regular expression.")                                        \
	F(BOOL, uses_shell, "shell", "", true,                                 \
	    "Run the command through the shell that is set in the agent's "    \
	    "environment.",                                                    \
	    .initial = "true")                                                 \
	F(TEXT, tag, "tag", "string", "",                                      \
	    "Run the command only on nodes where a tag of the service "        \
	    "matches this regular expression. Requires -service.")             \
	F(BOOL, is_verbose, "verbose", "", false,                              \
	    "Print verbose progress messages.")                                \
	F(DURATION, wait, "wait", "duration", SECONDS(2),                      \
	    "Stop waiting for results when no node has responded for this "    \
	    "long.",                                                           \
	    .initial = "2s")                                                   \
	F(DURATION, replication_wait, "wait-repl", "duration",                 \
	    MILLISECONDS(200),                                                 \
	    "How long to wait for the job to replicate to all servers before " \
	    "the event is fired.",                                             \
	    .initial = "200ms")
OPTIONS_STRUCT(exec_options, EXEC_OPTIONS);
/* clang-format on */

struct exec {
	struct run *run; /* lent */
	const struct exec_options *options;
	struct buf script;   /* owned; from standard input */
	const char *command; /* "" where there is a script or arguments */
	const char *
	    local_datacenter; /* set if the job is for another one, else NULL */
	const char *local_node;
	const char *session; /* NULL: none */
	int signals;
	bool is_stopped;
	struct call *renewal; /* owned; of the session, NULL: none under way */
	struct arena renewal_arena;
	struct instant renew_at; /* NEVER once one has failed */
	unsigned acked, exited, failed;
};

/* PREFIX/SESSION, and a name below it unless that is empty. */
const char *exec_path(const struct exec *, struct arena *, const char *name);
/* Wait for a call (NULL: none) until a time, renewing the session meanwhile;
 * returns when something has happened. Signals set is_stopped. */
void exec_pause(struct exec *, const struct call *, struct instant until);

/* --- exec_wait.c --- */
/* Print the nodes' answers until no more come; returns the exit status. */
int exec_wait(struct exec *);

#endif
