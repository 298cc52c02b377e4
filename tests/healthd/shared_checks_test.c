/* The leader's runs of shared checks: batches, opinions and reports. */
#include <time.h>

#include "common/log/log.h"
#include "healthd/core/shared_checks.h"
#include "tests/lib/tap.h"

#define T(text)	 slice_of_text(text)
#define TTL	 ((struct check_type){ .ttl = SECONDS(10) })
#define LONG_TTL ((struct check_type){ .ttl = SECONDS(60) })
#define TCP                   \
	((struct check_type){ \
	    .tcp = T("192.0.2.1:80"), .interval = SECONDS(5) })

static struct shared_checks sc;
static struct instant now;
static struct arena arena;
static struct shared_report report;

/* The catalog has one instance with one check. */
static struct check_type type;
static struct node_service service;
static struct shared_check stored;
static struct shared_instance instance;
static struct shared_batch batch;

static void
tell(const char *status)
{
	stored.check.status = T(status);
	shared_checks_take(&sc, &batch, now);
}

static void
begin(struct check_type definition, const char *status)
{
	static const struct local_config config = { .output_max = 4096,
		.hold_max = SECONDS(60) };

	type = definition;
	service = (struct node_service){
		.id = T("a"), .service = T("web"), .address = T("192.0.2.1")
	};
	stored = (struct shared_check){ .type = &type,
		.check = { .check_id = T("c"),
		    .service_id = T("a"),
		    .indexes.create_index = 7 } };
	instance = (struct shared_instance){
		.id = T("a"), .service = &service, .checks = { &stored, 1 }
	};
	batch =
	    (struct shared_batch){ .round = 1, .instances = { &instance, 1 } };
	shared_checks_init(&sc, &config, 1);
	tell(status);
}

static void
end(void)
{
	shared_checks_deinit(&sc);
	arena_deinit(&arena);
	arena_init(&arena);
}

static struct local_check *
check(void)
{
	return (local_check_find(&sc.local, stored.check.check_id));
}

static bool
shows(const char *status)
{
	return (slice_is(check()->check.status, status));
}

static void
time_pass(int seconds)
{
	for (int i = 0; i < seconds; i++) {
		now = instant_add(now, SECONDS(1));
		local_due(&sc.local, now);
	}
}

static void
heartbeat(enum check_status status)
{
	struct buf why = {};

	CHECK_EQ(
	    shared_checks_heartbeat(&sc, check(), status, T(""), now, &why),
	    ERR_OK);
}

static void
server_lose(void)
{
	shared_checks_take(&sc,
	    &(struct shared_batch){
		.round = batch.round, .has_lost_server = true },
	    now);
}

static bool
is_quiet(void)
{
	return (!shared_checks_report(&sc, &arena, &report));
}

/* Returns whether a report with this status begins. */
static bool
sends(const char *status)
{
	return (!is_quiet() && report.checks.count == 1 &&
		slice_is(report.checks.items[0].status, status));
}

static void
answer(bool is_ok)
{
	if (sc.is_reporting)
		shared_checks_reported(&sc, &report, is_ok, now);
}

/* Wait for the next run, and return a result for it. */
static struct shared_result
run(enum check_status status)
{
	time_pass(5);
	CHECK(check()->run & SHARED_RUN_BIT);
	return ((struct shared_result){ .check_id = T("c"),
	    .run = check()->run,
	    .status = status,
	    .output = T("own") });
}

/* The next run finds nobody, and the other servers have this opinion. */
static void
run_fail(const char *status, bool is_alone)
{
	struct shared_result r = run(CHECK_CRITICAL);

	CHECK(shared_checks_ran(&sc, &r, now));
	shared_checks_confirm(&sc, &r,
	    &(struct shared_opinion){ T(status), T("other"), is_alone }, now);
}

static void
run_answer(enum check_status status)
{
	struct shared_result r = run(status);

	r.has_answer = true;
	CHECK(!shared_checks_ran(&sc, &r, now));
}

/* --- Batches. --- */

static void
a_new_round_gives_each_ttl_its_full_time(void)
{
	begin(TTL, "passing");
	time_pass(9);
	batch.round++;
	tell("passing");
	time_pass(9);
	tell("passing");
	CHECK(shows("passing") && is_quiet());
	time_pass(1);
	CHECK(sends("critical"));
	CHECK_EQ(report.round, 2);
	CHECK_EQ(report.checks.items[0].indexes.create_index, 7);
	batch.round++; /* drops that report */
	tell("passing");
	heartbeat(CHECK_WARNING);
	CHECK(sends("warning"));
	end();
}

static void
round_zero_runs_nothing(void)
{
	begin(TTL, "passing");
	batch.round = 0;
	tell("passing");
	CHECK_EQ(sc.local.checks.count + sc.local.services.count, 0);
	end();
}

static void
a_registration_restarts_the_ttl(void)
{
	begin(TTL, "passing");
	time_pass(9);
	instance.is_renewed = true;
	tell("passing");
	time_pass(9);
	CHECK(is_quiet());
	instance.is_renewed = false;
	type.ttl = SECONDS(20);
	tell("passing");
	time_pass(19);
	CHECK(is_quiet());
	time_pass(1);
	CHECK(sends("critical"));
	end();
}

static void
a_lost_server_extends_a_ttl_once(void)
{
	begin(TTL, "passing");
	heartbeat(CHECK_PASSING);
	time_pass(9);
	server_lose();
	time_pass(9);
	server_lose();
	CHECK(shows("passing"));
	time_pass(1);
	CHECK(shows("critical"));
	end();
}

/* Gossip notices the loss of a leader only after the election. */
static void
a_lost_server_extends_a_ttl_before_its_first_heartbeat(void)
{
	begin(TTL, "passing");
	time_pass(9);
	server_lose();
	time_pass(9);
	CHECK(shows("passing"));
	end();
}

static void
turn_after(int seconds)
{
	now = instant_add(now, SECONDS(seconds));
	shared_checks_notice_stall(&sc, now);
	local_due(&sc.local, now);
}

static void
a_stall_extends_a_ttl_once(void)
{
	begin(TTL, "passing");
	for (int i = 0; i < 10; i++)
		turn_after(1);
	CHECK(shows("critical"));
	heartbeat(CHECK_PASSING);
	turn_after(30);
	CHECK(shows("passing"));
	turn_after(30);
	CHECK(shows("critical"));
	end();
}

static void
checks_go_with_the_catalog(void)
{
	struct shared_result r;

	begin(TCP, "passing");
	r = run(CHECK_CRITICAL);
	local_effects_clear(&sc.local);
	instance.checks.count = 0;
	tell("passing");
	CHECK_EQ(sc.local.effect_count, 1);
	CHECK_EQ(sc.local.effects[0].kind, EFFECT_CANCEL);
	CHECK(!shared_checks_ran(&sc, &r, now));
	instance.checks.count = 1;
	tell("passing");
	CHECK(check() != NULL);
	instance = (struct shared_instance){ .id = T("a") };
	tell("passing");
	CHECK_EQ(sc.local.checks.count + sc.local.services.count, 0);
	CHECK(is_quiet());
	end();
}

static void
a_definition_is_judged_again(void)
{
	struct slice command = T("true");

	begin(TCP, "passing");
	type.tcp = T("localhost:80");
	tell("passing");
	CHECK(check() == NULL);
	type = TCP;
	type.interval = SECONDS(0);
	tell("passing");
	CHECK(check() == NULL);
	type = (struct check_type){ .script_args = { &command, 1 },
		.interval = SECONDS(1) };
	tell("passing");
	CHECK(check() == NULL);
	stored.type = NULL;
	tell("critical");
	CHECK(check() == NULL);
	end();
}

static void
an_instance_with_two_ids_is_ignored(void)
{
	begin(TTL, "passing");
	instance.id = T("b");
	tell("passing");
	CHECK_EQ(sc.local.services.count, 1);
	end();
}

static void
a_status_from_the_catalog_is_taken(void)
{
	begin(TTL, "critical");
	time_pass(10);
	CHECK(sends("critical"));
	answer(true);
	tell("passing");
	time_pass(9);
	CHECK(shows("passing") && is_quiet());
	time_pass(1);
	CHECK(sends("critical"));
	end();
}

static void
an_unknown_status_is_overwritten(void)
{
	begin(TTL, "passing");
	tell("unknown");
	CHECK(sends("passing"));
	end();
}

/* A batch and the answer to a report travel on different sockets. */
static void
late_batches_are_no_flapping(void)
{
	begin(TTL, "passing");
	for (int i = 0; i < 2 * DAMPING_FREE_FALLS; i++) {
		tell("critical");
		tell("passing");
	}
	CHECK(shows("passing") && is_quiet());
	end();
}

static void
a_held_check_stays_critical(void)
{
	begin(TTL, "passing");
	for (int i = 0; i <= DAMPING_FREE_FALLS; i++) {
		heartbeat(CHECK_CRITICAL);
		heartbeat(CHECK_PASSING);
	}
	CHECK(sends("critical"));
	answer(true);
	tell("passing");
	CHECK(sends("critical"));
	end();
}

static void
a_new_leader_obeys_the_thresholds(void)
{
	struct check_type patient = TCP;

	patient.failures_before_critical = patient.success_before_passing = 2;
	begin(patient, "passing");
	run_answer(CHECK_CRITICAL);
	CHECK(shows("passing"));
	run_answer(CHECK_CRITICAL);
	CHECK(shows("critical"));
	batch.round++;
	stored.check.output = T("own");
	tell("critical");
	run_answer(CHECK_PASSING);
	CHECK(shows("critical"));
	batch.round++;
	stored.check.output = T(""); /* it has never run */
	tell("critical");
	run_answer(CHECK_PASSING);
	CHECK(shows("passing"));
	end();
}

static void
a_critical_instance_is_offered_for_removal(void)
{
	struct check_type mortal = TTL;

	mortal.deregister_critical_service_after = SECONDS(60);
	begin(mortal, "critical");
	time_pass(70);
	CHECK_EQ(sc.local.effect_count, 0);
	time_pass(30);
	CHECK(sc.local.effect_count == 1 &&
	      sc.local.effects[0].kind == EFFECT_REAP);
	end();
}

/* --- Replicas and the pace of heartbeats. --- */

/* Send a heartbeat now, and one more after each of these numbers of seconds. */
static void
heartbeats(const char *gaps)
{
	heartbeat(CHECK_PASSING);
	for (; *gaps != '\0'; gaps++) {
		time_pass(*gaps - '0');
		heartbeat(CHECK_PASSING);
	}
}

/* Returns the seconds until the check is critical. */
static int
life(void)
{
	int seconds = 0;

	for (; !shows("critical") && seconds < 1000; seconds++)
		time_pass(1);
	return (seconds);
}

static void
replica_tell(const char *status)
{
	instance.is_replica = true;
	tell(status);
}

static void
a_new_address_runs_probes_at_once(void)
{
	struct check_type rare = TCP;

	rare.interval = SECONDS(3600);
	begin(rare, "passing");
	replica_tell("passing");
	local_due(&sc.local, now);
	CHECK_EQ(check()->run, 0);
	service.address = T("192.0.2.2");
	stored.check.indexes.create_index++;
	tell("critical");
	local_due(&sc.local, now);
	CHECK(check()->run != 0);
	end();
}

static void
a_replica_keeps_its_whole_ttl(void)
{
	begin(LONG_TTL, "passing");
	heartbeats("33");
	time_pass(2);
	replica_tell("passing");
	CHECK_EQ(life(), 58);
	end();
}

/* Returns the seconds in which two heartbeats are missed, or 0. */
static int64_t
two_missed(void)
{
	return (beat_two_missed(&check()->beat, type.ttl).ns / SECONDS(1).ns);
}

static int64_t
two_missed_after(struct check_type definition, const char *gaps)
{
	int64_t seconds;

	begin(definition, "passing");
	heartbeats(gaps);
	seconds = two_missed();
	end();
	return (seconds);
}

static void
the_longest_gap_is_the_pace(void)
{
	CHECK_EQ(two_missed_after(LONG_TTL, "1911111111"), 2 * 9 + 2);
}

static void
an_unknown_or_slow_pace_leaves_the_ttl(void)
{
	CHECK_EQ(two_missed_after(LONG_TTL, ""), 0);
	CHECK_EQ(two_missed_after(LONG_TTL, "3"), 0);
	CHECK_EQ(two_missed_after(LONG_TTL, "000001"), 0);
	CHECK_EQ(two_missed_after(TTL, "77"), 0);
}

static void
an_old_gap_is_forgotten(void)
{
	begin(LONG_TTL, "passing");
	heartbeats("9");
	for (int i = 0; i < 2 * BEAT_PERIOD_TTLS * 60 + 5; i++)
		heartbeats("1");
	CHECK_EQ(two_missed(), 2 * 1 + 2);
	end();
}

/* Returns whether the instance is offered for removal after these hours. */
static bool
is_reaped_after(int hours)
{
	bool is_reaped = false;

	local_effects_clear(&sc.local);
	now = instant_add(now, SECONDS(hours * INT64_C(3600)));
	local_due(&sc.local, now);
	for (size_t i = 0; i < sc.local.effect_count; i++) {
		const struct effect *e = &sc.local.effects[i];

		is_reaped |= e->kind == EFFECT_REAP &&
			     slice_equal(buf_slice(&e->id), instance.id);
	}
	return (is_reaped);
}

static void
a_replica_is_removed_after_72_hours(void)
{
	begin(TTL, "passing");
	time_pass(10);
	CHECK(!is_reaped_after(100));
	heartbeats("");
	time_pass(10);
	CHECK(!is_reaped_after(40));
	replica_tell("critical");
	CHECK(!is_reaped_after(31));
	CHECK(is_reaped_after(2));
	heartbeat(CHECK_PASSING);
	CHECK(!is_reaped_after(1));
	end();
}

static void
a_replica_keeps_its_own_time_for_removal(void)
{
	struct check_type mortal = TTL;
	struct shared_check both[2];

	mortal.deregister_critical_service_after = SECONDS(3 * 3600);
	begin(mortal, "passing");
	replica_tell("passing");
	time_pass(10);
	CHECK(!is_reaped_after(2));
	CHECK(is_reaped_after(2));
	end();
	mortal.deregister_critical_service_after = SECONDS(100 * 3600);
	begin(TTL, "passing");
	replica_tell("passing");
	both[0] = both[1] = stored;
	both[1].check.check_id = T("d");
	both[1].type = &mortal;
	instance.checks.items = both;
	instance.checks.count = 2;
	tell("passing");
	time_pass(10);
	CHECK(!is_reaped_after(99));
	CHECK(is_reaped_after(2));
	end();
}

static void
a_heartbeat_reaches_only_its_own_row(void)
{
	struct shared_update update = { .check_id = T("c"), .create_index = 7 };

	begin(TTL, "passing");
	CHECK(shared_checks_find(&sc, &update) == check());
	stored.check.indexes.create_index++;
	tell("passing");
	CHECK(shared_checks_find(&sc, &update) == NULL);
	update.create_index = 0; /* from the catalogd of an earlier release */
	CHECK(shared_checks_find(&sc, &update) != NULL);
	end();
}

/* Returns the CPU time for each check of an instance that comes, is told again
 * and goes. */
static double
cost_of_a_check(size_t count)
{
	struct shared_check *all;
	clock_t begun;

	begin(TTL, "passing");
	all = arena_array(&arena, count, sizeof(*all));
	for (size_t i = 0; i < count; i++) {
		all[i] = stored;
		all[i].check.check_id = arena_printf(&arena, "%05zu", i);
	}
	instance.checks.items = all;
	instance.checks.count = count;
	begun = clock();
	tell("passing");
	tell("passing");
	CHECK_EQ(sc.local.checks.count, count);
	instance = (struct shared_instance){ .id = instance.id };
	tell("passing");
	begun = clock() - begun;
	end();
	return ((double)begun / (double)count);
}

/* A search of all checks for each would make a check 20 times as costly. */
static void
many_checks_cost_no_more_each(void)
{
	CHECK(cost_of_a_check(10000) < 8 * cost_of_a_check(500));
}

/* --- Opinions. --- */

static void
one_good_opinion_is_enough(void)
{
	begin(TCP, "critical");
	run_fail("passing", false);
	CHECK(shows("passing") && slice_is(check()->check.output, "other"));
	run_fail("critical", false);
	CHECK(shows("critical") && slice_is(check()->check.output, "own"));
	end();
}

static void
a_shortage_never_fails_a_check(void)
{
	begin(TCP, "passing");
	for (int i = 0; i < 100; i++) {
		struct shared_result r = run(CHECK_CRITICAL);

		r.end = i % 2 == 0 ? RUN_STARVED : RUN_AGAIN;
		CHECK(!shared_checks_ran(&sc, &r, now));
	}
	CHECK(shows("passing"));
	end();
}

static void
the_longest_timeout_is_no_hang(void)
{
	struct check_type patient = TCP;
	struct shared_result r;

	patient.timeout = NANOSECONDS(INT64_MAX);
	begin(patient, "passing");
	r = run(CHECK_CRITICAL);
	CHECK(shared_checks_ran(&sc, &r, now));
	time_pass(60);
	for (size_t i = 0; i < sc.local.effect_count; i++)
		CHECK(sc.local.effects[i].kind != EFFECT_HANGS);
	end();
}

static void
a_failure_without_opinions_counts_late(void)
{
	begin(TCP, "passing");
	run_fail("", false);
	run_fail("", false);
	run_answer(CHECK_PASSING);
	run_fail("", false);
	run_fail("passing", false);
	for (int i = 0; i < 3; i++)
		run_fail("", false);
	CHECK(shows("passing"));
	run_fail("", false);
	CHECK(shows("critical"));
	end();
}

static void
a_sole_server_needs_no_opinion(void)
{
	begin(TCP, "passing");
	run_fail("", true);
	CHECK(sends("critical"));
	end();
}

static void
a_run_lasts_until_its_opinion(void)
{
	const struct shared_opinion bad = { .status = T("critical") };
	struct shared_result r;

	begin(TCP, "passing");
	r = run(CHECK_CRITICAL);
	local_effects_clear(&sc.local);
	time_pass(30);
	CHECK(shared_checks_ran(&sc, &r, now));
	time_pass(30);
	CHECK_EQ(sc.local.effect_count, 0);
	batch.round++;
	tell("passing");
	time_pass(5);
	shared_checks_confirm(&sc, &r, &bad, now);
	CHECK(shows("passing") && is_quiet());
	end();
}

/* --- Reports. --- */

static void
only_changes_are_reported(void)
{
	begin(TTL, "passing");
	heartbeat(CHECK_PASSING);
	CHECK(is_quiet());
	heartbeat(CHECK_WARNING);
	tell("passing"); /* is older than the heartbeat */
	CHECK(sends("warning"));
	tell("warning");
	answer(true);
	CHECK(is_quiet());
	end();
}

static void
a_change_during_a_report_follows_it(void)
{
	begin(TTL, "passing");
	heartbeat(CHECK_WARNING);
	CHECK(sends("warning"));
	heartbeat(CHECK_PASSING);
	CHECK(is_quiet());
	answer(true);
	CHECK(sends("passing"));
	end();
}

static void
a_write_that_overtakes_an_answer_is_not_missed(void)
{
	begin(TTL, "critical");
	heartbeat(CHECK_PASSING);
	CHECK(sends("passing"));
	tell("critical"); /* may be newer than the report */
	answer(true);
	CHECK(sends("passing"));
	end();
}

static void
a_failed_report_is_repeated_after_a_pause(void)
{
	begin(TTL, "passing");
	heartbeat(CHECK_WARNING);
	CHECK(sends("warning"));
	answer(false);
	CHECK(is_quiet());
	time_pass(1);
	CHECK(sends("warning"));
	end();
}

static void
a_later_check_with_the_id_begins_anew(void)
{
	begin(TTL, "passing");
	heartbeat(CHECK_WARNING);
	CHECK(sends("warning"));
	stored.check.indexes.create_index = 9;
	tell("critical");
	CHECK(shows("critical"));
	heartbeat(CHECK_PASSING);
	answer(true);
	CHECK(sends("passing"));
	CHECK_EQ(report.checks.items[0].indexes.create_index, 9);
	end();
}

static void
a_report_has_a_limit(void)
{
	begin(TTL, "passing");
	for (int i = 0; i < SHARED_REPORT_MAX; i++) {
		instance.id = service.id = arena_printf(&arena, "%d", i);
		stored.check.check_id = stored.check.service_id = service.id;
		tell("passing");
	}
	time_pass(10);
	CHECK(!is_quiet());
	CHECK_EQ(report.checks.count, SHARED_REPORT_MAX);
	answer(true);
	CHECK(sends("critical"));
	end();
}

int
main(void)
{
	log_set_level(LOG_LEVEL_NONE);
	RUN(a_new_round_gives_each_ttl_its_full_time);
	RUN(round_zero_runs_nothing);
	RUN(a_registration_restarts_the_ttl);
	RUN(a_lost_server_extends_a_ttl_once);
	RUN(a_lost_server_extends_a_ttl_before_its_first_heartbeat);
	RUN(a_stall_extends_a_ttl_once);
	RUN(checks_go_with_the_catalog);
	RUN(a_definition_is_judged_again);
	RUN(an_instance_with_two_ids_is_ignored);
	RUN(a_status_from_the_catalog_is_taken);
	RUN(an_unknown_status_is_overwritten);
	RUN(late_batches_are_no_flapping);
	RUN(a_held_check_stays_critical);
	RUN(a_new_leader_obeys_the_thresholds);
	RUN(a_critical_instance_is_offered_for_removal);
	RUN(a_new_address_runs_probes_at_once);
	RUN(a_replica_keeps_its_whole_ttl);
	RUN(the_longest_gap_is_the_pace);
	RUN(an_unknown_or_slow_pace_leaves_the_ttl);
	RUN(an_old_gap_is_forgotten);
	RUN(a_replica_is_removed_after_72_hours);
	RUN(a_replica_keeps_its_own_time_for_removal);
	RUN(a_heartbeat_reaches_only_its_own_row);
	RUN(many_checks_cost_no_more_each);
	RUN(one_good_opinion_is_enough);
	RUN(a_shortage_never_fails_a_check);
	RUN(the_longest_timeout_is_no_hang);
	RUN(a_failure_without_opinions_counts_late);
	RUN(a_sole_server_needs_no_opinion);
	RUN(a_run_lasts_until_its_opinion);
	RUN(only_changes_are_reported);
	RUN(a_change_during_a_report_follows_it);
	RUN(a_write_that_overtakes_an_answer_is_not_missed);
	RUN(a_failed_report_is_repeated_after_a_pause);
	RUN(a_later_check_with_the_id_begins_anew);
	RUN(a_report_has_a_limit);
	return (tap_done());
}
