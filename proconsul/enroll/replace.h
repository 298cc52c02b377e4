/*
 * Replaces the secrets of an enrolled cluster, and keeps the operator's folder
 * current. "Replacing secrets" in proconsul-enrollment(7) has the protocol.
 *
 *	replace.c        `enroll replace`: its flags, and the order of the work
 *	replace_plan.c   the new secrets, and the files that have them
 *	replace_steps.c  takes all datacenters through the steps
 *	accept.c         `enroll accept`, the one command on each server
 *	refresh.c        `enroll refresh`, and opening the folder
 *
 * State   the plan is in the folder before anything else changes, and the step
 *         is in the cluster. So any run goes on where the last one has stopped
 * Errors  functions that return int print the error and return an exit status
 * Tests   tests/system/enroll/enroll_replace_test.py
 */
#ifndef PROCONSUL_ENROLL_REPLACE_H
#define PROCONSUL_ENROLL_REPLACE_H

#include "enroll.h"

#define PLAN_FILE    INIT_ADMIN "/replacement.json"
#define SECRETS_FILE INIT_ADMIN "/for-servers.json"

/* clang-format off */
#define FOLDER_OPTION(F)                                                       \
	F(TEXT, folder, "dir", "path", "cluster",                              \
	    "The folder that `enroll create` or `init` has written. It "       \
	    "contains the subfolder admin/.", .initial = "\"cluster\"")

/* PLAN_FILE. Trust is the record of the last step, and Former has the CAs that
 * count until then. Key is empty if the CA stays. Secrets belongs to the record's
 * Tokens. OldTokens has the digests of the replaced ones, by accessor ID. */
#define REPLACEMENT(F) \
	F(STRUCT, enroll_trust, trust, "Trust", 0, 0) \
	F(STR, _, key, "Key", 0, 0) \
	F(MAP_STR, _, secrets, "Secrets", 0, 0) \
	F(MAP_STR, _, old_tokens, "OldTokens", 0, 0) \
	F(BOOL, _, changes_key, "GossipKey", 0, 0) \
	F(BOOL, _, is_switched, "Switched", 0, 0) /* the folder may have the new ones */
TYPE_DECLARE(replacement, REPLACEMENT, "Replacement")

/* SECRETS_FILE. */
#define SERVER_SECRETS(F) \
	F(STR, _, ca_cert, "CACert", 0, 0) \
	F(STR, _, ca_key, "CAKey", 0, 0) \
	F(STR, _, dns_token, "DNSToken", 0, 0) \
	F(STR, _, backup_token, "BackupToken", 0, 0)
TYPE_DECLARE(server_secrets, SERVER_SECRETS, "ServerSecrets")
/* clang-format on */

struct replacing {
	struct init folder;
	struct replacement plan;
	bool wants_ca, wants_tokens, wants_key; /* the arguments */
	struct flag_list skipped;
	struct duration timeout; /* 0 for none */
};

/* --- refresh.c --- */

/* Lock the folder, and read its record. After a success, call init_unlock(). */
int folder_open(struct init *, struct run *, const char *path);
/* Read the CA and the management token, and write the files that follow. */
int folder_derive(struct init *);
/* Let run->client lead to a server, and learn from it what the folder lacks. */
int folder_connect(struct init *);

/* --- replace_plan.c --- */

/* Read the plan of an earlier run. */
int plan_read(struct replacing *);
/* Delete a plan that has been finished, as a copy of the folder may have one.
 */
int plan_drop_finished(struct init *);
/* Make new secrets, and save them as the plan. */
int plan_make(struct replacing *);
/* Create the plan's tokens that the cluster lacks. */
int plan_tokens_create(struct replacing *);
/* Returns the record for a step. */
struct enroll_trust plan_record(
    const struct replacement *, enum trust_step, struct arena *);
/* Give the folder the new secrets, and write SECRETS_FILE. */
int plan_switch(struct replacing *);
/* Delete the old tokens, and take the old CA out of the folder. */
int plan_finish(struct replacing *);
/* Note the old secrets as retired, which ends the plan. */
int plan_close(struct replacing *);

/* --- replace_steps.c --- */

/* Returns the datacenters that the folder knows, but that are neither in a list
 * nor skipped. Blanks separate them. */
struct slice datacenters_missing(
    const struct replacing *, struct run *, const struct json *present);
/* Returns INIT_NEEDS_YOU if the time is up. */
int steps_run(struct replacing *);

#endif
