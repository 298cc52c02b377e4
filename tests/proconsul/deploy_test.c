/* `deploy` judges states that are hard to bring about in a cluster. */
#include <string.h>

#include "common/model/readers_types.h"
#include "proconsul/deploy/core/deployment.h"
#include "tests/lib/tap.h"

constexpr size_t ROWS_MAX = 8;

static struct arena arena;
static struct deployment d;
static struct survey survey;
static struct check_service_node rows[ROWS_MAX];
static struct check_result results[ROWS_MAX];
static struct slice deploying[ROWS_MAX];
static size_t row_count;

static struct instant
at(int seconds)
{
	return ((struct instant){ SECONDS(1000 + seconds).ns });
}

/* Add an instance with one check, whose last result is an hour old. */
static struct check_service_node *
add(const char *node, const char *id, int64_t port, const char *status)
{
	struct check_service_node *row = &rows[row_count];
	struct health_check *checks = arena_array(&arena, 2, sizeof(*checks));

	checks[0] = (struct health_check){ .check_id = slice_of_text(id),
		.service_id = slice_of_text(id),
		.status = slice_of_text(status) };
	*row = (struct check_service_node){
		.node = arena_alloc(&arena, sizeof(*row->node)),
		.service = arena_alloc(&arena, sizeof(*row->service)),
		.checks = { checks, 1 },
	};
	row->node->node = row->node->address = slice_of_text(node);
	row->service->id = slice_of_text(id);
	row->service->port = port;
	results[row_count++] = (struct check_result){ checks[0].check_id,
		.status = checks[0].status, .age_ms = 3600000 };
	return (row);
}

static void
mark(struct check_service_node *row, const char *reason)
{
	row->checks.items[row->checks.count++] =
	    (struct health_check){ .check_id = SLICE("_service_drain:x"),
		    .service_id = row->service->id,
		    .status = SLICE("critical"),
		    .notes = slice_of_text(reason) };
	row->floor = 0;
}

static const struct survey *
look(int seconds)
{
	survey.results[false].results.items = results;
	survey.results[false].results.count = row_count;
	survey.asked = at(seconds);
	survey_fill(&survey,
	    &(struct survey_rows){ rows, .instance_count = row_count }, &arena);
	return (&survey);
}

/* Begin on the node `a`, which has the instance a1 in this status. */
static void
begin(const char *status)
{
	const struct deploy_plan plan = { 1, .parallel = 1, .min_instances = 1,
		.wait = SECONDS(60), .drain = SECONDS(37),
		.timeout = SECONDS(60) };
	struct slice here = SLICE("a");

	deployment_deinit(&d);
	arena_reset(&arena);
	row_count = 0;
	survey = (struct survey){ SLICE("web"), .deploying.items = deploying,
		.has_results = true };
	add("a", "a1", 80, status);
	deployment_init(&d, &plan, &arena, at(0));
	deployment_choose(&d, look(0), &(struct slice_list){ &here, 1 });
}

static enum deploy_state
turn_at(int seconds)
{
	d.state = DEPLOY_WAITING;
	turn_judge(&d, look(seconds), at(seconds));
	return (d.state);
}

static void
test_operator_holds_no_turn(void)
{
	begin("passing");
	mark(add("b", "b1", 80, "passing"), "leaks");
	CHECK_EQ(turn_at(0), DEPLOY_ENDED);
	CHECK_EQ(d.result, RESULT_NO_TURN);
	add("c", "c1", 80, "passing");
	CHECK_EQ(turn_at(0), DEPLOY_MARKING);
}

static void
test_wait_ends_without_progress(void)
{
	begin("passing");
	add("b", "b1", 80, "critical");
	CHECK_EQ(turn_at(59), DEPLOY_WAITING);
	deploying[survey.deploying.count++] = SLICE("b");
	CHECK_EQ(turn_at(70), DEPLOY_WAITING);
	CHECK_EQ(turn_at(129), DEPLOY_WAITING);
	CHECK_EQ(turn_at(130), DEPLOY_ENDED);
	CHECK_EQ(d.result, RESULT_NO_TURN);
}

static void
test_left_out_may_be_repaired(void)
{
	begin("passing");
	mark(add("b", "b1", 80, "passing"), DEPLOY_REASON "b");
	add("c", "c1", 80, "passing");
	d.plan.parallel = 2;
	CHECK_EQ(turn_at(0), DEPLOY_WAITING);
	deploying[survey.deploying.count++] = SLICE("b");
	CHECK_EQ(turn_at(9), DEPLOY_MARKING);
	survey.deploying.count = 0;
	CHECK_EQ(turn_at(10), DEPLOY_WAITING);
	CHECK_EQ(turn_at(15), DEPLOY_ENDED);
	CHECK_EQ(d.result, RESULT_BLOCKED);
}

static void
test_floor_makes_traffic(void)
{
	begin("critical");
	CHECK_EQ(turn_at(0), DEPLOY_MARKING);
	rows[0].floor = 50;
	CHECK_EQ(turn_at(0), DEPLOY_ENDED);
	add("b", "b1", 80, "critical")->floor = 50;
	CHECK_EQ(turn_at(0), DEPLOY_MARKING);
}

/* Returns the state that follows the wait for the callers. */
static enum deploy_state
recount_at(int seconds)
{
	deployment_enter(&d, DEPLOY_DRAINING, at(seconds));
	turn_confirm(&d, look(seconds), at(seconds));
	return (d.state);
}

static void
test_counts_again(void)
{
	struct check_service_node *other;

	begin("passing");
	other = add("b", "b1", 80, "passing");
	deployment_remember(&d, look(0));
	mark(&rows[0], DEPLOY_REASON "a");
	CHECK_EQ(recount_at(0), DEPLOY_RUNNING);
	other->checks.items[0].status = SLICE("critical");
	CHECK_EQ(recount_at(10), DEPLOY_WAITING);
	CHECK_EQ(recount_at(69), DEPLOY_WAITING);
	CHECK_EQ(recount_at(70), DEPLOY_ENDED);
	CHECK_EQ(d.result, RESULT_NO_TURN);
	deployment_remember(&d, look(80)); /* a repair takes no traffic away */
	CHECK_EQ(recount_at(80), DEPLOY_RUNNING);
}

static void
command_end(void)
{
	deployment_remember(&d, look(0));
	deployment_enter(&d, DEPLOY_CHECKING, at(0));
}

static bool
recovers(void)
{
	return (recovery_is_seen(&d, look(10)));
}

static void
test_result_must_follow_command(void)
{
	begin("passing");
	command_end();
	results[0].age_ms = 10000;
	CHECK(!recovers());
	results[0].age_ms = 9999;
	CHECK(recovers());
	rows[0].checks.items[0].status = SLICE("critical"); /* damped */
	CHECK(!recovers());
}

static void
test_old_id_on_old_heartbeat(void)
{
	begin("passing");
	command_end();
	add("a", "a2", 81, "passing");
	results[1].age_ms = 1;
	CHECK(!recovers());
	rows[1].service->port = 80;
	CHECK(recovers());
	rows[1].service->port = 81;
	rows[0].checks.items[0].status = SLICE("critical");
	CHECK(recovers());
}

static void
test_recovered_hides_no_broken(void)
{
	begin("passing");
	add("a", "a2", 81, "critical");
	command_end();
	results[0].age_ms = 1;
	CHECK(recovers());
	results[0].status = rows[0].checks.items[0].status = SLICE("critical");
	results[1].status = rows[1].checks.items[0].status = SLICE("passing");
	results[1].age_ms = 1;
	CHECK(!recovers());
	CHECK(strstr(buf_text(&d.news), "a1 is critical") != nullptr);
}

/* Returns whether a new instance at this port gets the operator's mark. */
static bool
inherits(int64_t port)
{
	const struct earlier *held;

	add("a", "new", port, "passing");
	held = deployment_held_before(&d, &look(0)->instances[row_count - 1]);
	row_count--;
	return (held != nullptr && slice_is(held->reason, "leaks"));
}

static void
test_new_id_inherits_mark(void)
{
	begin("passing");
	command_end();
	CHECK(!inherits(80));
	mark(&rows[0], "leaks");
	command_end();
	CHECK(inherits(80));
	CHECK(inherits(82));
	add("a", "a2", 81, "passing");
	command_end();
	CHECK(inherits(80));
	CHECK(!inherits(81));
	CHECK(!inherits(82));
}

/* Returns whether one reader is late, 10 seconds after the marks were set. */
static bool
is_late(const char *verdict, int age_s, bool is_watcher)
{
	struct reader_shown one = { .row.is_watcher = is_watcher,
		.last_read.seconds = 1000 - age_s,
		.verdict = slice_of_text(verdict) };
	const struct readers_answer answer = { .now.seconds = 1000,
		.readers = { &one, 1 } };

	return (!caller_has_let_go(&d, &answer, &one, at(10)));
}

static void
test_readers_let_go(void)
{
	begin("passing");
	CHECK(!is_late(READER_NEWEST, 0, true));
	CHECK(is_late(READER_UNKNOWN, 0, true));
	CHECK(is_late(READER_BEHIND, 100, true));
	CHECK(is_late(READER_BEHIND, 0, false)); /* it has read a stale copy */
	CHECK(is_late(READER_BEHIND, 37, false));
	CHECK(!is_late(READER_BEHIND, 38, false));
	CHECK(is_late(READER_UNKNOWN, 9, false));
	CHECK(!is_late(READER_UNKNOWN, 8, false));
}

int
main(void)
{
	RUN(test_operator_holds_no_turn);
	RUN(test_wait_ends_without_progress);
	RUN(test_left_out_may_be_repaired);
	RUN(test_floor_makes_traffic);
	RUN(test_counts_again);
	RUN(test_result_must_follow_command);
	RUN(test_old_id_on_old_heartbeat);
	RUN(test_recovered_hides_no_broken);
	RUN(test_new_id_inherits_mark);
	RUN(test_readers_let_go);
	deployment_deinit(&d);
	arena_deinit(&arena);
	return (tap_done());
}
