/*
 * `acl setup` takes a running cluster to ACLs: setup.c has the steps,
 * setup_agent.c visits one agent, and setup_policy.c writes the policies.
 *
 * State    none of its own. A step is done if its policies and tokens exist,
 *          so the command can be repeated, also on another machine
 * Secrets  the management token goes only to the agent of -http-addr. Each
 *          other agent sees nothing but its own token
 * Errors   functions that return int print the error and return an exit status
 * Tests    tests/cluster/acl_setup_test.py
 */
#ifndef PROCONSUL_SETUP_H
#define PROCONSUL_SETUP_H

#include "common/acl/rules.h"
#include "object.h"

struct setup_options {
	struct client_options client;
	struct flag_list nodes;
	const char *sink_file;
	const char *undo;
	bool stays_open, forces;
};

/* A member of this datacenter that has not left. */
struct setup_agent {
	struct setup_agent *next;
	const char *name;
	const char *ip;
	const char *address; /* of its API, if -node gives one */
	bool has_acls;
	bool is_skipped; /* by -node */
	bool has_token;
	/* The rest is known after a visit. */
	bool is_visited;
	bool denies;	  /* its default_policy */
	bool knows_usage; /* all that was used there without a token */
};

struct setup {
	struct run *run; /* lent; after the survey it asks the primary */
	const struct setup_options *options;
	struct setup_agent *agents;
	const char *node, *datacenter; /* of the agent of -http-addr */
	bool denies;		       /* its default_policy */
	bool is_federated;
	const struct json *services, *checks, *tokens;
	struct json *policies;
	struct buf wanted; /* struct rule, for the anonymous token */
};

/* Give the agent its token, and add what was used there to `wanted`. An agent
 * that is out of reach is reported, and is no error. */
int setup_agent_install(struct setup *, struct setup_agent *);
/* Take the token away from the agent, then delete it. */
int setup_agent_remove(struct setup *, struct setup_agent *);
struct setup_agent *setup_agent_find(const struct setup *, const char *name);

/* Append a struct rule to a list. A name of NULL stands for all names. */
void setup_want(struct buf *list, enum resource, const char *name, enum access);
/* Returns the rules of a policy, "" if it does not exist, or NULL after
 * printing an error. */
const char *setup_policy_read(struct setup *, const char *name);
/* Create or change a policy. A datacenter of NULL stands for all. */
int setup_policy_write(struct setup *, const char *name, const char *rules,
    const char *datacenter);
int setup_policy_delete(struct setup *, const char *name);
/* Returns `rules` and a line for each wanted right that they do not grant. */
const char *setup_rules_extend(
    struct run *, const char *rules, const struct buf *wanted);
/* Returns the rules that deny everything on which `rules` are silent. Both
 * functions return NULL after printing an error, and if `rules` is NULL. */
const char *setup_rules_deny_rest(struct run *, const char *rules);

#endif
