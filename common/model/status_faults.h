/*
 * Says what is wrong with an agent and its servers, and what to do about it.
 *
 * Memory  texts and lists are made in the arena
 * Tests   tests/common/status_test.c
 */
#ifndef COMMON_STATUS_FAULTS_H
#define COMMON_STATUS_FAULTS_H

#include "status_types.h"

/* The gravest come first. Programs and the web page know a fault by its kind.
 * Its text is the subject, the words, and the cause after a colon. */
/* clang-format off */
#define STATUS_FAULTS(X)                                                       \
	X(MISSING,     "daemon-missing",     " does not run")                  \
	X(HANGS,       "daemon-hangs",       " hangs")                         \
	X(STARTS,      "daemon-starts",      " is still starting")             \
	X(NO_LEADER,   "no-leader",          "No leader")                      \
	X(UNREACHABLE, "server-unreachable", " cannot be reached")             \
	X(IMPAIRED,    "server-impaired",    " is impaired")                   \
	X(LAGS,        "server-lags",        " lags")                          \
	X(TOLERANCE,   "no-tolerance",       "No further server may fail")     \
	X(ELSEWHERE,   "node-lacks-daemon",  " lacks a daemon")                \
	X(TOO_NEW,     "node-too-new",       " runs a later Consul")           \
	X(BACKUP,      "backup-overdue",     "The backup is overdue")          \
	X(REFUSED,     "reload-refused",     "The last reload was refused")    \
	X(RELEASES,    "releases-differ",    "The daemons are of different releases")
/* clang-format on */

enum status_fault_kind {
#define X(id, kind, words) FAULT_##id,
	STATUS_FAULTS(X)
#undef X
};

/* What the servers are judged by. */
struct status_cluster {
	const struct status_server *servers; /* lent */
	size_t count;
	const struct status_server *leader; /* as this agent knows; or NULL */
	uint64_t expected;		    /* bootstrap_expect */
	uint64_t trailing_max;		    /* entries */
	struct status_backup *backup;	    /* lent; NULL: not known */
};

/* Insert a fault after those that are as grave. */
void status_add_fault(struct agent_status *, struct arena *,
    enum status_fault_kind, struct slice subject, struct slice cause,
    struct slice advice);
void status_add_unknown(struct agent_status *, struct arena *, struct slice);
/* Add the faults of status->daemons. */
void status_judge_daemons(struct agent_status *, struct arena *);
/* Set the leader, or add the fault that says why there is none. */
void status_judge_leader(
    struct agent_status *, struct arena *, const struct status_cluster *);
/* Set status->servers and add their faults. Without a leader they have none of
 * their own, since they are part of its cause. */
void status_judge_servers(
    struct agent_status *, struct arena *, const struct status_cluster *);
/* Set status->backup, and add the fault if it is overdue. */
void status_judge_backup(
    struct agent_status *, struct arena *, const struct status_cluster *);
bool status_server_lags(
    const struct status_cluster *, const struct status_server *);
/* Returns the error of a call without its way and its addresses: "connection
 * refused". */
struct slice status_error_brief(struct slice error);

#endif
