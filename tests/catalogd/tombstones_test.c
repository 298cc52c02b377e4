/* When tombstones of deleted keys are removed: catalogd/leader/tombstones.c. */
#include "agent.h"
#include "catalogd/core/catalog/kv.h"
#include "tests/lib/await.h"

static struct agent agent;

static void
begin(void)
{
	static call_fn *const raftd[METHOD_COUNT] = {
		[METHOD_Raft_Submit] = agent_submit,
	};

	agent_init(&agent, raftd);
}

static void
minutes_pass(unsigned minutes)
{
	struct leader *l = &agent.c.leader;

	for (size_t i = 0; i < l->step_count; i++)
		l->steps[i].expires.ns -= SECONDS(60).ns * minutes;
}

/* Write a new key and delete it, as a follower. */
static void
key_delete(void)
{
	char name[32];
	struct kvs_request request = { .op = T("set") };

	snprintf(name, sizeof(name), "key%ju", (uintmax_t)agent.c.applied);
	request.dir_ent.key = T(name);
	agent_apply(&agent, FSM_KVS, &kvs_request_type, &request);
	request.op = T("delete");
	agent_apply(&agent, FSM_KVS, &kvs_request_type, &request);
	leader_changes(&agent.c);
}

/* Lead for one step. Returns how many tombstones remain. */
static size_t
lead(void)
{
	tombstones_start(&agent.c);
	ev_invoke(agent.d.loop, &agent.c.leader.reap, EV_TIMER);
	AWAIT(agent.c.proposals.open.count == 0, agent_run(&agent, 1));
	tombstones_stop(&agent.c);
	return (state_count(agent.c.state, TABLE_TOMBSTONES));
}

static void
test_elections_do_not_delay_the_removal(void)
{
	begin();
	for (size_t i = 0; i < 10; i++) {
		key_delete();
		minutes_pass(6);
		CHECK_EQ(lead(), i == 0 ? 1 : 2);
	}
	agent_deinit(&agent);
}

static void
test_a_follower_of_many_hours_knows_which_are_due(void)
{
	begin();
	for (size_t i = 0; i < 2 * (size_t)TOMBSTONE_STEPS_MAX; i++) {
		key_delete();
		minutes_pass(4);
	}
	CHECK_EQ(lead(), 3);
	agent_deinit(&agent);
}

static void
test_those_of_a_snapshot_count_from_its_loading(void)
{
	begin();
	key_delete();
	minutes_pass(10);
	leader_restored(&agent.c);
	minutes_pass(10);
	CHECK_EQ(lead(), 1);
	minutes_pass(6);
	CHECK_EQ(lead(), 0);
	agent_deinit(&agent);
}

int
main(void)
{
	RUN(test_elections_do_not_delay_the_removal);
	RUN(test_a_follower_of_many_hours_knows_which_are_due);
	RUN(test_those_of_a_snapshot_count_from_its_loading);
	return (tap_done());
}
