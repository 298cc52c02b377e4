/* Anti-entropy against a catalog that applies pushes late and out of order. */
#include "common/log/log.h"
#include "healthd/core/sync.h"
#include "tests/lib/tap.h"

#define SERVICE SLICE("a")
#define TTL	SLICE("service:a")
#define LATE	"deadline passed"
#define LEFT                                                               \
	"the server does not answer: ::3 may or may not have applied the " \
	"request"

/* The catalog has at most one service, with one check. */
struct catalog {
	struct node node;
	struct node_service *service;
	struct health_check *check;
};

/* A request on its way, which may outlive its push. */
struct packet {
	struct push *push;
	enum push_kind kind;
	struct register_request request;
};

static struct local local;
static struct sync sync_state;
static struct instant now;
static struct arena arena;
static struct catalog catalog;

/* --- The servers. --- */

static struct packet
packet_next(void)
{
	struct packet p = { .push = sync_next(&sync_state, &local) };

	if (p.push == NULL)
		return (p);
	p.kind = p.push->kind;
	type_copy(
	    &register_request_type, &p.push->registration, &arena, &p.request);
	return (p);
}

static void
apply(struct packet p)
{
	if (p.kind == PUSH_NODE)
		catalog.node.address = p.request.address;
	if (p.kind == PUSH_SERVICE_GONE || p.request.service != NULL)
		catalog.service = p.request.service;
	if (p.kind == PUSH_SERVICE_GONE || p.kind == PUSH_CHECK_GONE ||
	    p.request.check != NULL)
		catalog.check = p.request.check;
}

static void
answer(struct packet p, const char *error)
{
	sync_pushed(&sync_state, &local, p.push, error[0] == '\0',
	    slice_of_text(error), now);
}

static void
push_all(void)
{
	struct packet p;

	while ((p = packet_next()).push != NULL) {
		apply(p);
		answer(p, "");
	}
}

static void
compare_with(struct catalog read)
{
	struct node_service_list services = { .node = &read.node };
	struct indexed_health_checks checks = {};

	services.services.items = read.service;
	services.services.count = read.service != NULL;
	checks.health_checks.items = read.check;
	checks.health_checks.count = read.check != NULL;
	sync_compare(&sync_state, &local, &services, &checks, now);
}

/* Let time pass without a fault. Returns the number of comparisons. */
static int
run_for(int seconds)
{
	int count = 0;

	push_all();
	for (int i = 0; i < seconds * 10; i++) {
		now = instant_add(now, MILLISECONDS(100));
		if (!local_due(&local, now) || !sync_begin(&sync_state))
			continue;
		compare_with(catalog);
		push_all();
		count++;
	}
	return (count);
}

static bool
is_catalog_right(void)
{
	const struct local_service *s = local_service_find(&local, SERVICE);
	const struct local_check *c = local_check_find(&local, TTL);

	if ((s == NULL) != (catalog.service == NULL) ||
	    (c == NULL) != (catalog.check == NULL))
		return (false);
	if (c != NULL && !slice_equal(c->check.status, catalog.check->status))
		return (false);
	return ((s == NULL || s->service.port == catalog.service->port) &&
		slice_equal(sync_state.node.address, catalog.node.address));
}

/* --- Changes at the agent. --- */

static void
service_move(void)
{
	static uint16_t port;
	struct service_definition d = {
		.name = SERVICE, .port = ++port, .check.ttl = SECONDS(9000)
	};
	struct service_registration r = { .definition = &d,
		.source = SOURCE_API };
	struct buf why = {};

	CHECK_EQ(local_register_service(&local, &r, now, &why), ERR_OK);
}

static void
service_remove(void)
{
	local_deregister_service(&local, SERVICE);
}

static void
check_flip(void)
{
	bool is_up =
	    slice_is(local_check_find(&local, TTL)->check.status, "passing");
	struct buf why = {};

	CHECK_EQ(
	    local_update_ttl(&local, TTL,
		is_up ? CHECK_CRITICAL : CHECK_PASSING, SLICE(""), now, &why),
	    ERR_OK);
}

static void
check_remove(void)
{
	local_deregister_check(&local, TTL);
}

static void
node_move(void)
{
	struct sync_node node = sync_state.node;

	node.address =
	    slice_is(node.address, "::1") ? SLICE("::2") : SLICE("::1");
	sync_node_set(&sync_state, &node);
}

static const struct {
	void (*older)(void), (*newer)(void);
} races[] = {
	{ check_flip, check_flip },
	{ check_flip, check_remove },
	{ check_flip, service_move },
	{ check_flip, service_remove },
	{ check_remove, service_move },
	{ service_move, service_move },
	{ service_move, service_remove },
	{ service_remove, service_move },
	{ node_move, node_move },
};

static void
begin(uint64_t seed)
{
	static const struct local_config config = { .node = SLICE("n1"),
		.output_max = 4096 };
	static const struct sync_node node = { .name = SLICE("n1"),
		.address = SLICE("::1") };

	local_init(&local, &config, seed);
	sync_init(&sync_state, &node);
	arena_init(&arena);
	now = (struct instant){ SECONDS(1000).ns };
	catalog = (struct catalog){};
	service_move();
	sync_hasten(&sync_state, &local, now);
	CHECK_EQ(run_for(1), 1);
}

static void
end(void)
{
	CHECK(is_catalog_right());
	local_deinit(&local);
	arena_deinit(&arena);
}

static struct packet
packet_after(void (*change)(void))
{
	change();
	return (packet_next());
}

/* --- Cases. --- */

static void
test_an_overtaken_push_is_undone_by_one_comparison(void)
{
	for (size_t i = 0; i < COUNT_OF(races); i++) {
		struct packet old;

		begin(i);
		old = packet_after(races[i].older);
		races[i].newer();
		CHECK_EQ(run_for(5), 0);
		apply(old);
		answer(old, "");
		CHECK(!is_catalog_right());
		CHECK_EQ(run_for(2), 1);
		CHECK_EQ(run_for(50), 0);
		end();
	}
}

static void
lost_push_deliver(size_t race, const char *error, int delay)
{
	struct packet old;

	begin(race);
	old = packet_after(races[race].older);
	answer(old, error);
	races[race].newer();
	run_for(delay);
	apply(old);
	CHECK(!is_catalog_right());
	run_for(2 + delay / 8);
	end();
}

static void
test_a_lost_push_is_undone_whenever_it_arrives(void)
{
	for (size_t i = 0; i < COUNT_OF(races); i++)
		for (int delay = 1; delay < 300; delay *= 4)
			lost_push_deliver(i, LATE, delay);
	lost_push_deliver(0, "rpc error making call: EOF", 5);
	lost_push_deliver(0, "rpc error making call: " LATE, 5);
	lost_push_deliver(0, "rpc error making call: i/o deadline reached", 5);
	lost_push_deliver(0, err_text(ERR_PEER_GONE), 5);
}

static void
test_a_push_follows_the_client_to_its_next_server(void)
{
	for (size_t i = 0; i < COUNT_OF(races); i++) {
		struct packet old;

		begin(i);
		old = packet_after(races[i].older);
		answer(old, LEFT);
		push_all();
		CHECK(is_catalog_right());
		CHECK_EQ(run_for(40), 0);
		races[i].newer();
		push_all();
		apply(old);
		CHECK(!is_catalog_right());
		run_for(7);
		end();
		lost_push_deliver(i, LEFT, 5);
	}
}

static void
test_an_outdated_push_does_not_follow(void)
{
	struct packet old, newer;

	begin(1);
	old = packet_after(check_flip);
	newer = packet_after(check_flip);
	answer(old, LEFT);
	CHECK(packet_next().push == NULL);
	apply(newer);
	answer(newer, "");
	apply(old);
	run_for(2);
	end();
}

static void
test_answers_in_order_are_no_proof(void)
{
	struct packet old, newer;

	begin(1);
	old = packet_after(check_flip);
	newer = packet_after(check_flip);
	apply(newer);
	apply(old);
	answer(old, "");
	CHECK(sync_begin(&sync_state));
	compare_with(catalog);
	answer(newer, "");
	CHECK_EQ(run_for(30), 1);
	end();
}

/* Links that recover at the same moment deliver their pushes in any order. */
static void
test_an_overlap_with_a_stalled_push_is_checked_soon(void)
{
	for (int seconds = 1; seconds <= 3; seconds += 2) {
		struct packet old, newer;

		begin(1);
		old = packet_after(check_flip);
		newer = packet_after(check_flip);
		apply(newer);
		apply(old);
		old.push->took = SECONDS(seconds);
		answer(old, "");
		answer(newer, "");
		CHECK_EQ(run_for(2), seconds == 3);
		CHECK_EQ(run_for(30), seconds == 1);
		end();
	}
}

/* The check returns to the status that the comparison has read. */
static void
test_a_comparison_that_has_missed_a_push(void)
{
	for (int is_answered = 0; is_answered < 2; is_answered++) {
		struct catalog read;
		struct packet old;

		begin(1);
		old = packet_after(check_flip);
		CHECK(sync_begin(&sync_state));
		read = catalog;
		apply(old);
		if (is_answered)
			answer(old, "");
		check_flip();
		compare_with(read);
		if (!is_answered)
			answer(old, "");
		run_for(2);
		end();
	}
}

static void
compare_at_server(struct catalog read, struct query_meta meta)
{
	CHECK(sync_begin(&sync_state));
	sync_note_freshness(&sync_state, &meta);
	compare_with(read);
}

/* The second change returns to what a follower without the first still has. */
static void
test_a_follower_does_not_settle_a_failed_push(void)
{
	static void (*const flips[])(void) = { check_flip, node_move };

	for (size_t i = 0; i < COUNT_OF(flips); i++) {
		struct catalog old;

		begin(i);
		old = catalog;
		flips[i]();
		push_all();
		answer(packet_after(flips[i]), "No cluster leader");
		compare_at_server(
		    old, (struct query_meta){ .known_leader = true });
		CHECK(!is_catalog_right());
		CHECK_EQ(run_for(2), 1);
		end();
	}
}

static void
test_the_leader_settles_a_failed_push(void)
{
	struct packet failed;

	begin(1);
	failed = packet_after(check_flip);
	apply(failed);
	answer(failed, "leadership lost while committing log");
	compare_at_server(catalog, (struct query_meta){ .known_leader = true });
	CHECK(packet_next().push == NULL);
	now = instant_add(now, SECONDS(1));
	CHECK(local_due(&local, now) && sync_begin(&sync_state));
	CHECK(sync_state.doubt.needs_leader);
	compare_with(catalog);
	CHECK(packet_next().push == NULL);
	CHECK_EQ(run_for(50), 0);
	end();
}

/* A restarted healthd has the same rows, and none of them is pushed yet. */
static void
test_only_an_outdated_first_comparison_is_repeated(void)
{
	const struct {
		struct query_meta meta;
		int repetitions;
	} rows[] = {
		{ { .known_leader = true, .last_contact = SECONDS(1) }, 0 },
		{ { .known_leader = true, .last_contact = SECONDS(3) }, 1 },
		{ { .known_leader = false }, 1 },
	};

	for (size_t i = 0; i < COUNT_OF(rows); i++) {
		begin(i);
		sync_state.has_compared = sync_state.is_node_in_sync = false;
		local_check_find(&local, TTL)->mark.is_in_sync = false;
		compare_at_server(catalog, rows[i].meta);
		CHECK(packet_next().push == NULL);
		CHECK_EQ(run_for(50), rows[i].repetitions);
		end();
	}
}

static void
test_an_idle_agent_believes_an_outdated_answer(void)
{
	begin(1);
	compare_at_server(
	    catalog, (struct query_meta){ .known_leader = false });
	CHECK(packet_next().push == NULL);
	CHECK_EQ(run_for(50), 0);
	end();
}

static void
test_harmless_pushes_cost_no_comparison(void)
{
	static const char *const errors[] = { "", "Permission denied",
		"Invalid service address",
		"rpc error getting client: dial tcp: i/o timeout" };

	for (size_t i = 0; i < COUNT_OF(errors); i++) {
		struct packet old;

		begin(i);
		old = packet_after(check_flip);
		check_flip();
		answer(old, errors[i]);
		CHECK_EQ(run_for(14), 0);
		end();
	}
	begin(1);
	answer(packet_after(check_flip), LATE); /* and nothing changes */
	CHECK_EQ(run_for(70), 1);
	end();
}

static void
test_the_doubt_ends(void)
{
	begin(1);
	answer(packet_after(check_flip), LATE);
	check_flip();
	CHECK(run_for(340) <= 32);
	CHECK(run_for(600) <= 10);
	end();
}

/* A hundredth of 10,000 agents stays within its share of 400 a second. */
static void
test_a_large_cluster_spreads_its_comparisons(void)
{
	struct pair members = { SLICE("members"), SLICE("10000") };
	struct stats_section lan = { .name = SLICE("serf_lan"),
		.values = { .items = &members, .count = 1 } };
	const struct stats stats = { .sections = {
					 .items = &lan, .count = 1 } };
	int count = 0;

	for (uint64_t agent = 0; agent < 100; agent++) {
		begin(agent);
		sync_cluster_set(&sync_state, &stats);
		answer(packet_after(check_flip), LATE);
		for (int second = 0; second < 60; second++) {
			check_flip();
			count += run_for(1);
		}
		end();
	}
	CHECK(count >= 100);
	CHECK(count <= 4 * 60);
}

int
main(void)
{
	log_set_level(LOG_LEVEL_NONE);
	RUN(test_an_overtaken_push_is_undone_by_one_comparison);
	RUN(test_a_lost_push_is_undone_whenever_it_arrives);
	RUN(test_a_push_follows_the_client_to_its_next_server);
	RUN(test_an_outdated_push_does_not_follow);
	RUN(test_answers_in_order_are_no_proof);
	RUN(test_an_overlap_with_a_stalled_push_is_checked_soon);
	RUN(test_a_comparison_that_has_missed_a_push);
	RUN(test_a_follower_does_not_settle_a_failed_push);
	RUN(test_the_leader_settles_a_failed_push);
	RUN(test_only_an_outdated_first_comparison_is_repeated);
	RUN(test_an_idle_agent_believes_an_outdated_answer);
	RUN(test_harmless_pushes_cost_no_comparison);
	RUN(test_the_doubt_ends);
	RUN(test_a_large_cluster_spreads_its_comparisons);
	return (tap_done());
}
