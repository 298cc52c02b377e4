/*
 * What `proconsul deploy` shares with the daemons: the latest results of
 * checks, and the names by which a deployment is known. type.h explains the
 * rows, docs/use/deploy.md their meaning.
 */
#ifndef COMMON_DEPLOY_TYPES_H
#define COMMON_DEPLOY_TYPES_H

#include "rpc_types.h"

/* The reason of a deployment's traffic mark is this text and the name of a
 * machine: its node, or the address of a shared instance. */
#define DEPLOY_REASON "(deploy) on "
/* The keys of a service's deployments begin with this and its name. */
#define DEPLOY_KEYS "proconsul-deploy/"

/* clang-format off */

/* Asks about the checks of a service: those of shared instances, or else the
 * agent's own. */
#define CHECK_RESULTS_REQUEST(F) \
	F(STR, _, service, "Service", NAME_BYTES_MAX, 0) \
	F(BOOL, _, is_shared, "Shared", 0, 0) \
	F(INC, query_options, options, "", 0, 0)

/* The latest result of a check, before thresholds and damping. Status is empty
 * if healthd has seen none. The age counts from the start of the run, or from
 * the heartbeat. A passing result has no Output.
 *
 * CheckID names one of the agent's own checks. A shared check is known by its
 * CreateIndex in the catalog and the Address of its instance instead. */
#define CHECK_RESULT(F) \
	F(STR, _, check_id, "CheckID", 0, 0) \
	F(STR, _, address, "Address", 0, 0) \
	F(U64, _, create_index, "CreateIndex", 0, 0) \
	F(STR, _, status, "Status", 0, 0) \
	F(STR, _, output, "Output", 0, 0) \
	F(U64, _, age_ms, "AgeMilliseconds", 0, 0)

#define CHECK_RESULTS(F) \
	F(LIST, check_result, results, "Results", 0, JSON_EMPTY_LIST)

#define DEPLOY_TYPES(X) \
	X(check_results_request, CHECK_RESULTS_REQUEST, "CheckResultsRequest") \
	X(check_result, CHECK_RESULT, "CheckResult") \
	X(check_results, CHECK_RESULTS, "CheckResults")

/* clang-format on */

DEPLOY_TYPES(TYPE_DECLARE)

/* Returns the machine that the reason of a deployment's mark names, or an empty
 * text for any other reason. */
struct slice deploy_machine_of(struct slice text);
/* Returns the key that a session holds while the machine deploys the service.
 * For an empty machine, it returns the folder of these keys. */
struct slice deploy_key(
    struct arena *, struct slice service, struct slice machine);

#endif
