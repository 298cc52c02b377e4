/*
 * The decisions of `proconsul deploy`. A deployment passes through the states
 * below, and each has one function that judges what the servers say.
 *
 * A machine is a node with an agent, or the address of a shared instance. A mark
 * keeps an instance out of traffic. It is a traffic mark, or maintenance mode
 * where the agent lacks those. An instance is left out if it has the mark of a
 * deployment that no longer runs.
 *
 *	survey.c      turns the rows of the catalog into instances
 *	deployment.c  chooses this machine's instances, and ends a deployment
 *	turn.c        decides whether they may leave traffic now
 *	callers.c     decides whether the callers have let go of them
 *	recovery.c    decides whether the new version works
 *
 * Pure: callers pass in the time, and do what the new state asks for.
 *
 * Source  docs/use/deploy.md
 * Tests   tests/proconsul/deploy_test.c
 */
#ifndef PROCONSUL_DEPLOYMENT_H
#define PROCONSUL_DEPLOYMENT_H

#include "common/base/arena.h"
#include "common/base/clock.h"
#include "common/model/deploy_types.h"

struct listed_traffic_mark;
struct reader_shown;
struct readers_answer;

enum deploy_state {
	DEPLOY_WAITING,	  /* for the turn */
	DEPLOY_MARKING,	  /* it has come, and the marks are to be set */
	DEPLOY_DRAINING,  /* until the callers have let go */
	DEPLOY_RUNNING,	  /* the command */
	DEPLOY_CHECKING,  /* until the checks pass */
	DEPLOY_RETURNING, /* the marks are to be removed */
	DEPLOY_ENDED,
};

/* How a deployment ends. The position is the exit status. */
/* clang-format off */
#define DEPLOY_RESULTS(X) \
	X(DEPLOYED,       "deployed") \
	X(ERROR,          "error") \
	X(NO_TURN,        "no-turn") \
	X(BLOCKED,        "blocked") \
	X(COMMAND_FAILED, "command-failed") \
	X(CHECKS_FAILED,  "checks-failed") \
	X(UNFINISHED,     "unfinished")

#define X(id, word) RESULT_##id,
enum deploy_result { DEPLOY_RESULTS(X) };
#undef X
/* clang-format on */

enum instance_mark { MARK_NONE, MARK_DEPLOYMENT, MARK_OPERATOR };

struct instance {
	struct slice service, node, machine, address;
	int64_t port;
	struct slice id;   /* by which a mark is set on its node */
	struct slice name; /* its ID, or ID@ADDRESS if it is shared */
	bool is_shared;
	bool is_registered; /* otherwise only a deployment's mark is left */
	enum instance_mark mark;
	bool is_in_maintenance; /* the mark is maintenance mode */
	/* The check that shows an operator's traffic mark, or nullptr. */
	const struct health_check *hold;
	bool gets_traffic; /* some callers are given it */
	bool serves;	   /* all callers are, also those in the mesh */
	/* The checks of the instance, and then those of its sidecars. They lack
	 * the marks and the checks of the node. */
	const struct health_check **checks;
	size_t own_check_count, check_count;
};

/* What the servers say about one service. */
struct survey {
	struct slice service;
	struct instance *instances;
	size_t count;
	struct slice_list deploying; /* the machines on which other runs are */
	/* The results of this agent's checks and of the shared ones, if they are
	 * known, and a time before they were asked for. */
	bool has_results;
	struct check_results results[2]; /* by `is_shared` */
	struct instant asked;
};

/* An instance on this machine, as it was when the turn came. */
struct earlier {
	struct slice service, machine, name;
	struct slice address; /* empty if it was not registered */
	int64_t port;
	bool is_chosen;
	bool was_left_out;
	bool had_traffic;
	bool was_held; /* by an operator's traffic mark, with this reason */
	struct slice reason;
	bool must_return; /* it worked, or was left out */
};

struct deploy_plan {
	size_t service_count;
	struct slice id; /* of the only instance to deploy, or empty */
	uint64_t parallel, min_instances;
	struct duration wait, drain, grace, timeout;
	bool has_fixed_wait;
	struct duration fixed_wait;
};

struct deployment {
	struct deploy_plan plan;
	struct arena *arena; /* lent; for all that lasts */
	enum deploy_state state;
	struct instant since; /* the start of the state */
	enum deploy_result result;
	/* What the state waits for, or why the deployment has ended; owned. */
	struct buf news;
	struct buf output; /* owned; of the check that the news names */
	struct slice_list machines; /* ours, usually one */
	struct earlier *earlier;
	size_t earlier_count;
	uint64_t deploying_hash;       /* changes when others make progress */
	struct instant left_out_since; /* INSTANT_NEVER if none is */
	struct instant first_yield;    /* INSTANT_NEVER until a turn is lost */
};

/* --- survey.c --- */

/* The answers about one service. `sidecars` has the rows of the mesh. */
struct survey_rows {
	const struct check_service_node *instances, *sidecars;
	size_t instance_count, sidecar_count;
	const struct listed_traffic_mark *marks; /* of all services */
	size_t mark_count;
};

/* Set the instances of a survey. They point into the rows. */
void survey_fill(struct survey *, const struct survey_rows *, struct arena *);
/* Returns whether a result is that of this check of the instance. */
bool instance_has_result(const struct instance *, const struct health_check *,
    const struct check_result *);
/* Returns whether one of the instance's own checks has this status. */
bool instance_has_status(const struct instance *, const char *status);

/* --- deployment.c. `surveys` always has one survey for each service. --- */

void deployment_init(struct deployment *, const struct deploy_plan *,
    struct arena *, struct instant now);
void deployment_deinit(struct deployment *);
void deployment_enter(struct deployment *, enum deploy_state, struct instant);
/* End the deployment. The news stay, and say why. */
void deployment_end(struct deployment *, enum deploy_result);
/* Empty the news, and return them for the caller to fill. */
struct buf *deployment_news(struct deployment *);
const char *deploy_result_word(enum deploy_result);
/* Choose the machines to deploy among those that are `here`, or the one that has
 * the plan's ID. Ends the deployment if a service has no such instance. */
void deployment_choose(struct deployment *, const struct survey *surveys,
    const struct slice_list *here);
/* Remember this machine's instances, before they are marked. */
void deployment_remember(struct deployment *, const struct survey *surveys);
/* Returns what is remembered of an instance, or nullptr if it is new. */
const struct earlier *deployment_earlier(
    const struct deployment *, const struct instance *);
/* Returns the earlier instance whose operator's mark a new one must get, or
 * nullptr. */
const struct earlier *deployment_held_before(
    const struct deployment *, const struct instance *);
/* Returns whether the instance is one of those that are deployed. */
bool deployment_owns(const struct deployment *, const struct instance *);
/* Returns whether all of these have a mark. */
bool deployment_is_out(const struct deployment *, const struct survey *surveys);

/* --- turn.c --- */

/* In DEPLOY_WAITING: go on to DEPLOY_MARKING if the turn has come, or end if it
 * cannot come. Only surveys that were made under the locks may lead to marks. */
void turn_judge(
    struct deployment *, const struct survey *surveys, struct instant now);
/* In DEPLOY_DRAINING, once the callers have let go: go on to DEPLOY_RUNNING if
 * enough other instances are still in traffic. Otherwise go back to
 * DEPLOY_WAITING, or end, and the marks are to be removed. */
void turn_confirm(
    struct deployment *, const struct survey *surveys, struct instant now);
/* Append what to do about an instance that is left out. */
void turn_put_cure(struct buf *, const struct instance *);

/* --- callers.c --- */

/* In DEPLOY_DRAINING: returns whether a reader has stopped using the instances.
 * The answer that lists it was asked for at `asked`. */
bool caller_has_let_go(const struct deployment *, const struct readers_answer *,
    const struct reader_shown *, struct instant asked);

/* --- recovery.c --- */

/* In DEPLOY_CHECKING: go on to DEPLOY_RETURNING if the new version works, or end
 * if the time is up. */
void recovery_judge(
    struct deployment *, const struct survey *surveys, struct instant now);
/* Returns whether the new version works. If not, the news say why. */
bool recovery_is_seen(struct deployment *, const struct survey *surveys);
bool recovery_is_late(const struct deployment *, struct instant now);

#endif
