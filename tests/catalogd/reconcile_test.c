/* Members of the gossip pool in the catalog: catalogd/leader/reconcile.c. */
#include "agent.h"
#include "catalogd/core/catalog/check.h"
#include "catalogd/core/catalog/node.h"
#include "catalogd/core/store/index.h"
#include "common/archive/convert.h"
#include "tests/lib/await.h"

#define OLD_ID	 "11111111-2222-3333-4444-555555555555"
#define NEW_ID	 "22222222-2222-3333-4444-555555555555"
#define OTHER_ID "33333333-2222-3333-4444-555555555555"

static call_fn *const handlers[METHOD_COUNT] = {
	[METHOD_Raft_Submit] = agent_submit,
};

/* n1 of another cluster, as a restored snapshot has it. */
static void
restored(struct agent *a)
{
	static struct pair lan = { { (const uint8_t *)"lan", 3 },
		{ (const uint8_t *)"10.0.0.1", 8 } };
	struct health_check check = { .node = T("n1"),
		.check_id = SERF_CHECK_ID,
		.name = T("Serf Health Status"),
		.status = PASSING };
	struct register_request r = { .node = T("n1"),
		.id = T(OLD_ID),
		.address = T("10.0.0.1"),
		.tagged_addresses = { &lan, 1 },
		.check = &check };

	agent_apply(a, FSM_REGISTER, &register_request_type, &r);
}

static const struct node *
node_now(struct agent *a)
{
	struct row *row = node_find(a->c.state, &a->c.scratch, T("n1"));

	return (row == NULL ? NULL : NODE_OF(row));
}

static bool
is_passing(struct agent *a)
{
	struct row *row =
	    check_find(a->c.state, &a->c.scratch, T("n1"), SERF_CHECK_ID);

	return (row != NULL && slice_equal(CHECK_OF(row)->status, PASSING));
}

static void
settle(struct agent *a)
{
	a->c.leader.members.is_complete = true;
	a->c.leader.members.complete_since =
	    instant_add(instant_now(), NANOSECONDS(-SECONDS(181).ns));
}

static void
reconcile(struct agent *a, const struct serf_member *m)
{
	reconcile_member(&a->c, m);
	AWAIT(a->c.proposals.open.count == 0, agent_run(a, 5));
}

/* The node is replaced if the member has another address than the node, and
 * also if it has the same. */
static void
test_a_live_member_replaces_a_node_of_another_cluster(void)
{
	static const char *const addresses[] = { "10.0.0.2", "10.0.0.1" };
	const struct serf_member *m;
	struct agent a;

	for (size_t i = 0; i < 2; i++) {
		agent_init(&a, handlers);
		restored(&a);
		settle(&a);
		m = agent_member(
		    &a, "n1", NEW_ID, addresses[i], "3", MEMBER_ALIVE);
		reconcile(&a, m);
		CHECK(slice_is(node_now(&a)->id, NEW_ID));
		CHECK(slice_is(node_now(&a)->address, addresses[i]));
		CHECK_EQ(node_now(&a)->tagged_addresses.count, 0);
		CHECK(is_passing(&a));
		agent_deinit(&a);
	}
}

/* A node is not replaced while a live member has its id, nor before the list of
 * members is complete, because such a member may still be reported. */
static void
test_a_node_with_a_live_member_stays(void)
{
	const struct serf_member *m;
	struct agent a;

	agent_init(&a, handlers);
	restored(&a);
	m = agent_member(&a, "n1", NEW_ID, "10.0.0.2", "3", MEMBER_ALIVE);
	reconcile(&a, m);
	CHECK(slice_is(node_now(&a)->id, OLD_ID));
	settle(&a);
	agent_member(&a, "n2", OLD_ID, "10.0.0.1", "3", MEMBER_ALIVE);
	reconcile(&a, m);
	CHECK(slice_is(node_now(&a)->id, OLD_ID));
	CHECK(is_passing(&a));
	agent_member(&a, "n2", OLD_ID, "10.0.0.1", "3", MEMBER_FAILED);
	reconcile(&a, m);
	CHECK(slice_is(node_now(&a)->id, NEW_ID));
	agent_deinit(&a);
}

/* Nothing is written for a member that the catalog has already. */
static void
test_a_registered_member_writes_nothing(void)
{
	const struct serf_member *m;
	struct agent a;
	uint64_t before;

	agent_init(&a, handlers);
	settle(&a);
	m = agent_member(&a, "n1", OTHER_ID, "10.0.0.3", "3", MEMBER_ALIVE);
	reconcile(&a, m);
	CHECK(slice_is(node_now(&a)->id, OTHER_ID));
	before = a.c.applied;
	reconcile(&a, m);
	CHECK_EQ(a.c.applied, before);
	agent_deinit(&a);
}

/* The member's own registration is applied between the leader's look at the
 * catalog and its write. */
static void
test_a_registration_under_way_is_kept(void)
{
	const struct serf_member *m;
	struct agent a;

	agent_init(&a, handlers);
	settle(&a);
	m = agent_member(&a, "n1", OLD_ID, "10.0.0.1", "3", MEMBER_ALIVE);
	reconcile_member(&a.c, m);
	restored(&a);
	AWAIT(a.c.proposals.open.count == 0, agent_run(&a, 5));
	CHECK_EQ(node_now(&a)->tagged_addresses.count, 1);
	CHECK(is_passing(&a));
	agent_deinit(&a);
}

/* The second change finds the catalog as it should be, since the write for the
 * first is not applied yet. */
static bool
is_passing_after(enum member_status lasting, enum member_status brief)
{
	const enum member_status before[] = { MEMBER_ALIVE, lasting };
	struct agent a;
	bool result;

	agent_init(&a, handlers);
	a.c.leader.is_leading = true;
	for (size_t i = 0; i < COUNT_OF(before); i++)
		reconcile(&a,
		    agent_member(&a, "n1", OLD_ID, "10.0.0.1", "3", before[i]));
	reconcile_member(
	    &a.c, agent_member(&a, "n1", OLD_ID, "10.0.0.1", "3", brief));
	reconcile(&a, agent_member(&a, "n1", OLD_ID, "10.0.0.1", "3", lasting));
	result = is_passing(&a);
	agent_deinit(&a);
	return (result);
}

static void
test_a_change_during_a_write_is_not_missed(void)
{
	CHECK(is_passing_after(MEMBER_ALIVE, MEMBER_FAILED));
	CHECK(is_passing_after(MEMBER_ALIVE, MEMBER_LEFT));
	CHECK(!is_passing_after(MEMBER_FAILED, MEMBER_ALIVE));
	CHECK(!is_passing_after(MEMBER_LEFT, MEMBER_ALIVE));
}

static struct serf_member
missing_of(struct agent *a, const char *name, const char *daemons)
{
	static struct pair tags[2];
	struct serf_member m =
	    *agent_member(a, name, OLD_ID, "10.0.0.1", "3", MEMBER_ALIVE);

	tags[0] = (struct pair){ T("id"), T(OLD_ID) };
	tags[1] = (struct pair){ T("missing"), T(daemons) };
	m.tags = (struct pair_list){ tags, 2 };
	return (m);
}

static bool
says(struct agent *a, struct serf_member m, struct slice status,
    const char *output)
{
	struct row *row;

	reconcile(a, &m);
	row = check_find(a->c.state, &a->c.scratch, m.name, SERF_CHECK_ID);
	return (slice_equal(CHECK_OF(row)->status, status) &&
		slice_starts_with(CHECK_OF(row)->output, T(output)));
}

static void
test_the_check_names_missing_daemons(void)
{
	struct serf_member m;
	struct agent a;
	uint64_t before;

	agent_init(&a, handlers);
	m = missing_of(&a, "n1", "healthd");
	CHECK(says(&a, m, CRITICAL, "Agent runs without healthd,"));
	before = a.c.applied;
	reconcile(&a, &m);
	CHECK_EQ(a.c.applied, before);
	m = missing_of(&a, "n1", "raftd,healthd");
	CHECK(says(&a, m, CRITICAL, "Agent runs without raftd and healthd,"));
	m = *agent_member(&a, "n1", OLD_ID, "10.0.0.1", "3", MEMBER_FAILED);
	CHECK(says(&a, m, CRITICAL, "Agent not live"));
	CHECK(says(&a, missing_of(&a, "n1", ""), PASSING, "Agent alive"));
	agent_deinit(&a);
}

/* A single server must not lose its locks when its raftd is back. */
static void
test_a_leader_knows_that_it_has_raftd_and_catalogd(void)
{
	struct agent a;

	agent_init(&a, handlers);
	CHECK(says(&a, missing_of(&a, "self", "raftd,catalogd"), PASSING, ""));
	CHECK(says(&a, missing_of(&a, "self", "raftd,healthd"), CRITICAL,
	    "Agent runs without healthd,"));
	agent_deinit(&a);
}

static void
test_a_reaped_member_is_deregistered(void)
{
	struct agent a;

	agent_init(&a, handlers);
	restored(&a);
	reconcile(
	    &a, agent_member(&a, "n1", OLD_ID, "10.0.0.1", "3", MEMBER_NONE));
	CHECK(node_now(&a) == NULL);
	agent_deinit(&a);
}

/* Returns whether n1 outlives a look at all nodes, so long after a restore. */
static bool
is_kept_after(struct agent *a, int64_t seconds)
{
	index_load(a->c.state, INDEX_RESTORE_TIME,
	    (uint64_t)(wall_now().seconds - seconds));
	rounds_begin(&a->c);
	AWAIT(a->c.proposals.open.count == 0, agent_run(a, 5));
	return (node_now(a) != NULL);
}

static void
test_a_restored_node_has_a_quarter_of_an_hour(void)
{
	struct agent a;

	agent_init(&a, handlers);
	restored(&a);
	settle(&a);
	CHECK(is_kept_after(&a, -60));
	CHECK(is_kept_after(&a, 600));
	CHECK(!is_kept_after(&a, 901));
	restored(&a);
	CHECK(!is_kept_after(&a, -3600));
	agent_deinit(&a);
}

static void
test_an_unmet_client_has_three_minutes(void)
{
	struct agent a;

	agent_init(&a, handlers);
	restored(&a);
	settle(&a);
	a.c.leader.members.complete_since =
	    instant_add(instant_now(), NANOSECONDS(-SECONDS(60).ns));
	CHECK(is_kept_after(&a, 901));
	settle(&a);
	CHECK(!is_kept_after(&a, 901));
	agent_deinit(&a);
}

int
main(void)
{
	log_set_level(LOG_LEVEL_NONE);
	RUN(test_a_live_member_replaces_a_node_of_another_cluster);
	RUN(test_a_node_with_a_live_member_stays);
	RUN(test_a_registered_member_writes_nothing);
	RUN(test_a_registration_under_way_is_kept);
	RUN(test_a_change_during_a_write_is_not_missed);
	RUN(test_the_check_names_missing_daemons);
	RUN(test_a_leader_knows_that_it_has_raftd_and_catalogd);
	RUN(test_a_reaped_member_is_deregistered);
	RUN(test_a_restored_node_has_a_quarter_of_an_hour);
	RUN(test_an_unmet_client_has_three_minutes);
	return (tap_done());
}
