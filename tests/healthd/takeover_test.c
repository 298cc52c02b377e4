/* An instance is held when another service takes its address and port. */
#include "common/log/log.h"
#include "healthd/core/shared_checks.h"
#include "tests/lib/tap.h"

#define T(text) slice_of_text(text)
#define OLD	"192.0.2.1"
#define NEW	"192.0.2.2"
#define REFUSED "dial tcp " OLD ":80: connect: connection refused"
#define TIMEOUT "dial tcp " OLD ":80: i/o timeout"

static struct shared_checks sc;
static struct instant now = { 1 };
static uint64_t last_index, round_number;

/* The instance `orders` at its old address, with a probe and a TTL check. */
static struct check_type probe, ttl = { .ttl = SECONDS(100000) };
static struct node_service service;
static struct shared_check checks[2];
static struct shared_instance orders;

static void
tell(struct shared_instance *one)
{
	shared_checks_take(&sc,
	    &(struct shared_batch){
		.round = round_number, .instances = { one, 1 } },
	    now);
}

static void
arrive_as(const char *id, const char *address, int port)
{
	struct node_service s = { .id = T(id),
		.address = T(address),
		.port = port,
		.indexes.modify_index = ++last_index };

	tell(&(struct shared_instance){
	    .id = s.id, .service = &s, .is_renewed = true });
}

static void
billing_arrives(void)
{
	arrive_as("billing", OLD, 80);
}

static void
leave(const char *id)
{
	tell(&(struct shared_instance){ .id = T(id) });
}

static void
orders_register(void)
{
	service.indexes.modify_index = ++last_index;
	orders.is_renewed = true;
	tell(&orders);
	orders.is_renewed = false;
}

static void
prepare(void)
{
	static const struct local_config config = { .output_max = 4096 };

	shared_checks_deinit(&sc);
	shared_checks_init(&sc, &config, 1);
	round_number++;
	probe =
	    (struct check_type){ .tcp = T(OLD ":80"), .interval = SECONDS(1) };
	service = (struct node_service){
		.id = T("orders"), .address = T(OLD), .port = 80
	};
	for (size_t i = 0; i < COUNT_OF(checks); i++)
		checks[i] =
		    (struct shared_check){ .type = i == 0 ? &probe : &ttl,
			    .check = { .check_id = T(i == 0 ? "probe" : "ttl"),
				.service_id = service.id,
				.status = T("passing"),
				.has_passed = true } };
	orders = (struct shared_instance){ .id = service.id,
		.service = &service,
		.is_own = true,
		.checks = { checks, COUNT_OF(checks) } };
}

static struct shared_result
run(enum check_status status, const char *output)
{
	now = instant_add(now, SECONDS(1));
	local_due(&sc.local, now);
	return ((struct shared_result){ .check_id = T("probe"),
	    .run = local_check_find(&sc.local, T("probe"))->run,
	    .status = status,
	    .output = T(output) });
}

static void
answer(enum check_status status)
{
	struct shared_result r = run(status, "");

	r.has_answer = true;
	CHECK(!shared_checks_ran(&sc, &r, now));
}

static void
fail_with(const char *output, const char *opinion)
{
	struct shared_result r = run(CHECK_CRITICAL, output);

	CHECK(shared_checks_ran(&sc, &r, now));
	shared_checks_confirm(
	    &sc, &r, &(struct shared_opinion){ .status = T(opinion) }, now);
}

/* The program dies, and later somebody listens at its port. */
static void
pause_and_answer(void)
{
	fail_with(REFUSED, "critical");
	answer(CHECK_PASSING);
}

static void
start(void)
{
	orders_register();
	answer(CHECK_PASSING);
}

static void
begin(void)
{
	prepare();
	start();
}

/* Returns whether this turn asks for a hold of `orders`. */
static bool
is_to_hold(void)
{
	struct shared_report request;

	local_effects_clear(&sc.local);
	shared_checks_review(&sc, now);
	if (sc.local.effect_count == 0)
		return (false);
	CHECK_EQ(sc.local.effect_count, 1);
	CHECK(shared_checks_removal(
	    &sc, buf_slice(&sc.local.effects[0].id), now, &request));
	CHECK(request.is_taken && slice_is(request.service_id, "orders"));
	return (true);
}

static bool
billing_takes_it(void)
{
	CHECK(!is_to_hold());
	billing_arrives();
	CHECK(!is_to_hold());
	now = instant_add(now, TAKEOVER_GRACE);
	return (is_to_hold());
}

static void
a_hold_is_asked_for_until_the_catalog_has_it(void)
{
	begin();
	pause_and_answer();
	CHECK(billing_takes_it());
	CHECK(slice_is(
	    takeover_find_taker(&sc.takeovers, orders.id, now), "billing"));
	CHECK(!is_to_hold());
	now = instant_add(now, TAKEOVER_RETRY);
	CHECK(is_to_hold());
	orders.is_held = true;
	tell(&orders);
	now = instant_add(now, TAKEOVER_RETRY);
	CHECK(!is_to_hold());
	orders.is_held = false; /* an operator has removed the check */
	tell(&orders);
	now = instant_add(now, SECONDS(60));
	CHECK(!is_to_hold());
}

static void
only_an_instance_that_has_registered_itself_is_held(void)
{
	prepare();
	orders.is_own = false;
	start();
	pause_and_answer();
	CHECK(!billing_takes_it());
}

/* Returns whether the removal of `orders` is asked for after these seconds, in
 * which the newcomer answers its probe. */
static bool
is_reaped_after(int seconds)
{
	struct shared_report request;

	local_effects_clear(&sc.local);
	for (int i = 0; i < seconds; i++)
		answer(CHECK_PASSING);
	for (size_t i = 0; i < sc.local.effect_count; i++)
		if (sc.local.effects[i].kind == EFFECT_REAP)
			return (shared_checks_removal(
				    &sc, orders.id, now, &request) &&
				!request.is_taken);
	return (false);
}

static void
a_hold_counts_as_critical_time(void)
{
	prepare();
	probe.deregister_critical_service_after = SECONDS(90);
	orders.is_held = true;
	start();
	CHECK(!is_reaped_after(80));
	orders.is_held = false;
	tell(&orders);
	CHECK(!is_reaped_after(200));
	orders.is_held = true;
	tell(&orders);
	CHECK(!is_reaped_after(80));
	tell(&orders);
	sc.outage = (struct outage){ .begun = now, .machines = 2 };
	CHECK(is_reaped_after(41));
}

static void
a_service_that_shares_the_port_may_register_second(void)
{
	begin();
	pause_and_answer();
	billing_arrives();
	CHECK(!is_to_hold());
	orders_register();
	now = instant_add(now, TAKEOVER_GRACE);
	CHECK(!is_to_hold());
}

static void
a_new_leader_counts_a_silence_at_once(void)
{
	begin();
	round_number++;
	tell(&orders);
	pause_and_answer();
	CHECK(billing_takes_it());
}

static void
a_silence_is_remembered_for_ten_minutes(void)
{
	for (int seconds = 598; seconds <= 599; seconds++) {
		begin();
		fail_with(REFUSED, "critical");
		now = instant_add(now, SECONDS(3600));
		answer(CHECK_PASSING);
		now = instant_add(now, SECONDS(seconds - 1));
		answer(CHECK_PASSING);
		CHECK_EQ(billing_takes_it(), seconds == 598);
	}
}

static void
only_a_newcomer_at_that_port_takes_it(void)
{
	begin();
	billing_arrives();
	pause_and_answer();
	billing_arrives();
	leave("billing");
	now = instant_add(now, SECONDS(300));
	CHECK(!billing_takes_it());
	arrive_as("admin", OLD, 81);
	arrive_as("other", NEW, 80);
	now = instant_add(now, TAKEOVER_GRACE);
	CHECK(!is_to_hold());
	arrive_as("admin", OLD, 80);
	now = instant_add(now, TAKEOVER_GRACE);
	CHECK(is_to_hold());
}

static void
the_service_that_had_the_port_before_may_take_it_back(void)
{
	prepare();
	billing_arrives();
	leave("billing");
	start();
	pause_and_answer();
	CHECK(billing_takes_it());
}

static void
an_instance_that_a_new_leader_learns_late_is_no_newcomer(void)
{
	begin();
	pause_and_answer();
	last_index -= 2;
	CHECK(!billing_takes_it());
}

static void
an_error_or_a_blind_leader_is_no_silence(void)
{
	begin();
	answer(CHECK_CRITICAL);
	fail_with(REFUSED, "passing");
	fail_with(REFUSED, "");
	CHECK(!billing_takes_it());
}

static void
a_timeout_counts_only_once_the_check_is_critical(void)
{
	for (int timeouts = 2; timeouts <= 3; timeouts++) {
		prepare();
		probe.failures_before_critical = 3;
		start();
		for (int i = 0; i < timeouts; i++)
			fail_with(TIMEOUT, "critical");
		CHECK_EQ(billing_takes_it(), timeouts == 3);
	}
}

static void
a_refusal_counts_below_the_threshold(void)
{
	prepare();
	probe.failures_before_critical = 3;
	start();
	pause_and_answer();
	CHECK(billing_takes_it());
}

static void
other_hosts_and_checks_that_never_passed_show_nothing(void)
{
	for (int is_foreign = 0; is_foreign <= 1; is_foreign++) {
		prepare();
		if (is_foreign)
			probe.tcp = T("192.0.2.9:80");
		checks[0].check.has_passed = is_foreign;
		start();
		now = instant_add(now, TAKEOVER_START_WAIT);
		pause_and_answer();
		CHECK(!billing_takes_it());
	}
}

static void
a_heartbeat_ends_a_silence(void)
{
	struct buf why = {};

	begin();
	pause_and_answer();
	CHECK_EQ(
	    shared_checks_heartbeat(&sc, local_check_find(&sc.local, T("ttl")),
		CHECK_PASSING, T(""), now, &why),
	    ERR_OK);
	CHECK(!billing_takes_it());
}

static void
a_program_may_register_a_minute_before_it_listens(void)
{
	for (int seconds = 59; seconds <= 60; seconds++) {
		begin();
		fail_with(REFUSED, "critical");
		orders_register();
		now = instant_add(now, SECONDS(seconds - 1));
		fail_with(REFUSED, "critical");
		CHECK_EQ(billing_takes_it(), seconds == 60);
	}
}

static void
rows_go_with_their_instances_and_the_round(void)
{
	begin();
	arrive_as("admin", OLD, 81);
	leave("admin");
	now = instant_add(now, TAKEOVER_MEMORY);
	CHECK(!is_to_hold());
	CHECK_EQ(sc.takeovers.by_port.count, 1);
	pause_and_answer();
	round_number++;
	tell(&orders);
	CHECK(!billing_takes_it());
}

int
main(void)
{
	log_set_level(LOG_LEVEL_NONE);
	shared_checks_init(&sc, &(struct local_config){}, 1);
	RUN(a_hold_is_asked_for_until_the_catalog_has_it);
	RUN(only_an_instance_that_has_registered_itself_is_held);
	RUN(a_hold_counts_as_critical_time);
	RUN(a_service_that_shares_the_port_may_register_second);
	RUN(a_new_leader_counts_a_silence_at_once);
	RUN(a_silence_is_remembered_for_ten_minutes);
	RUN(only_a_newcomer_at_that_port_takes_it);
	RUN(the_service_that_had_the_port_before_may_take_it_back);
	RUN(an_instance_that_a_new_leader_learns_late_is_no_newcomer);
	RUN(an_error_or_a_blind_leader_is_no_silence);
	RUN(a_timeout_counts_only_once_the_check_is_critical);
	RUN(a_refusal_counts_below_the_threshold);
	RUN(other_hosts_and_checks_that_never_passed_show_nothing);
	RUN(a_heartbeat_ends_a_silence);
	RUN(a_program_may_register_a_minute_before_it_listens);
	RUN(rows_go_with_their_instances_and_the_round);
	shared_checks_deinit(&sc);
	return (tap_done());
}
