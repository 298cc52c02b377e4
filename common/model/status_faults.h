/*
 * Says what is wrong with an agent and its servers, and what to do about it.
 *
 * Memory  texts and lists are made in the arena
 * Tests   tests/common/status_test.c
 */
#ifndef COMMON_STATUS_FAULTS_H
#define COMMON_STATUS_FAULTS_H

#include "condition_table.h"
#include "status_types.h"

#define STATUS_NOTICE_S (30 * 24 * 3600) /* before a certificate expires */

enum severity { SEVERITY_CRITICAL, SEVERITY_DEGRADED, SEVERITY_WARNING };

struct condition_row {
	const char *kind;
	enum severity severity;
	const char *words;
	const char *advice;
};

extern const struct condition_row condition_rows[FAULT_COUNT];

/* The values in use at one server, of the keys that servers compare. */
struct server_settings {
	struct slice name;
	const struct status_setting *items; /* lent */
	size_t count; /* 0 if the server has not told them */
	bool is_self;
};

/* What others know of a server that has not answered this agent. */
enum server_seen {
	SEEN_BY_NOBODY,
	SEEN_IN_GOSSIP, /* its raftd may be dead all the same */
	SEEN_WORKING,	/* by another server */
};

/* What the servers are judged by. */
struct status_cluster {
	const struct status_server *servers; /* lent */
	size_t count;
	const struct status_server *leader; /* as this agent knows; or NULL */
	uint64_t expected;		    /* bootstrap_expect */
	uint64_t trailing_max;		    /* entries */
	struct status_backup *backup;	    /* lent; NULL: not known */
	/* Lent; what the servers have raised. This agent's own conditions have
	 * no subject, and are left to status_add_daemons(). */
	const struct status_fault *raised;
	size_t raised_count;
	const struct server_settings *settings; /* lent */
	size_t settings_count;
	size_t older_count; /* have answered, but cannot raise any */
	struct slice
	    counter; /* address of one that counts services, or empty */
	const struct status_proof *proof; /* lent; NULL: the leader gave none */
	struct slice_list consul_clients; /* lent; as told to a client */
	const enum server_seen *seen; /* lent; one for each server, or NULL */
	/* Lent; the servers that have not answered, but seem to be running. */
	const struct status_server *missed;
	size_t missed_count;
};

/* Returns a fault with the words and the advice of its row, and no text. */
struct status_fault status_fault_of(
    enum status_fault_kind, struct slice subject, struct slice cause);
/* Returns the row of a fault; FAULT_COUNT if it is of a later release. */
enum status_fault_kind status_fault_kind(const struct status_fault *);
/* Returns whether all these kinds (trouble_tag.h) are minor for the cluster,
 * which means that they cannot make the catalog wrong. An unknown kind can. */
bool status_kinds_are_minor(struct slice kinds);
/* Give a fault its text, and insert it among the faults or the warnings, after
 * those that are as grave. A fault that is there already is left out. */
void status_add(struct agent_status *, struct arena *, struct status_fault);
/* The same for a row. Without `advice` the fault gets that of the row. */
void status_add_fault(struct agent_status *, struct arena *,
    enum status_fault_kind, struct slice subject, struct slice cause,
    struct slice advice);
/* Returns how long before its end a certificate of this lifetime gets a warning.
 * That is at most STATUS_NOTICE_S. */
int64_t status_notice_seconds(int64_t lifetime_s);
/* Returns how many faults and warnings are of a kind. */
size_t status_count(const struct agent_status *, enum status_fault_kind);
void status_add_unknown(struct agent_status *, struct arena *, struct slice);
/* Add the faults of status->daemons. */
void status_judge_daemons(struct agent_status *, struct arena *);
/* Set the leader, or add the fault that says why there is none. */
void status_judge_leader(
    struct agent_status *, struct arena *, const struct status_cluster *);
/* Set status->servers and add their faults. Without a leader they have only
 * those that they have raised, since the others are part of its cause. */
void status_judge_servers(
    struct agent_status *, struct arena *, const struct status_cluster *);
/* Say which evidence of committed and stored writes is missing, unless a fault
 * of status_judge_servers() explains that. */
void status_judge_proof(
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
