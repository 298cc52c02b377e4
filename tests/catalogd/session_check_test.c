/* Checks that follow the sessions of a name. */
#include "fixture.h"
#include "twin.h"

#define CHAIN_LENGTH 300

static const char *
id_of(unsigned number)
{
	static char id[37];

	snprintf(id, sizeof(id), "00000000-0000-4000-8000-%012u", number);
	return (id);
}

/* Register a check without a status, which makes it critical. */
static void
follower_put(struct world *w, const char *node, const char *id,
    const char *type, const char *name)
{
	struct health_check check = { .node = T(node),
		.check_id = T(id),
		.type = T(type),
		.definition.session_name = T(name) };
	struct register_request r = {
		.node = T(node), .address = T("10.0.0.1"), .check = &check
	};

	apply(w, FSM_REGISTER, &register_request_type, &r);
	CHECK(!w->result.is_refused);
}

/* Create a session on n1, which is bound to a check unless that is "". */
static uint64_t
named_put(struct world *w, unsigned number, const char *name, const char *check)
{
	struct slice bound = T(check);
	struct session_request r = { .op = T("create"),
		.session = { .id = T(id_of(number)),
		    .node = T("n1"),
		    .name = T(name),
		    .node_checks = { &bound, bound.size > 0 } } };

	return (apply(w, FSM_SESSION, &session_request_type, &r));
}

static const struct check_row *
stored(struct world *w, const char *node, const char *id)
{
	return (CHECK_OF(check_find(&w->s, &w->arena, T(node), T(id))));
}

static bool
passes(struct world *w, const char *node, const char *id)
{
	return (slice_equal(stored(w, node, id)->status, PASSING));
}

static void
only_its_own_sessions_change_a_check(void)
{
	struct world w;
	uint64_t index;

	world_init(&w);
	service_put(&w, "n1", "web", "web", 80);
	follower_put(&w, "n1", "own", "session", "esm");
	follower_put(&w, "n1", "second", "session", "esm");
	follower_put(&w, "n1", "capitals", "session", "ESM");
	follower_put(&w, "n1", "longer", "session", "esm2");
	follower_put(&w, "n1", "typed", "http", "esm");
	follower_put(&w, "n1", "nameless", "session", "");
	follower_put(&w, "n2", "own", "session", "esm");
	named_put(&w, 1, "", "");
	index = named_put(&w, 2, "esm", "own");
	CHECK(passes(&w, "n1", "own"));
	CHECK(passes(&w, "n1", "second"));
	CHECK(!passes(&w, "n1", "capitals"));
	CHECK(!passes(&w, "n1", "longer"));
	CHECK(!passes(&w, "n1", "typed"));
	CHECK(!passes(&w, "n1", "nameless"));
	CHECK(!passes(&w, "n2", "own"));
	CHECK_EQ(stored(&w, "n1", "own")->indexes.modify_index, index);
	CHECK_EQ(HEALTH_INDEX(&w, "web"), index);

	session_end_of(&w, id_of(1));
	CHECK(passes(&w, "n1", "own"));
	index = session_end_of(&w, id_of(2));
	CHECK(slice_equal(stored(&w, "n1", "own")->status, CRITICAL));
	CHECK(!passes(&w, "n1", "second"));
	CHECK_EQ(HEALTH_INDEX(&w, "web"), index);
	world_deinit(&w);
}

static void
other_critical_checks_take_no_session(void)
{
	struct world w;

	world_init(&w);
	follower_put(&w, "n1", "c", "session", "");
	named_put(&w, 1, "", "c");
	CHECK(refused(&w, "Check 'c' is in critical state"));
	follower_put(&w, "n1", "c", "session", "esm");
	follower_put(&w, "n1", "c", "http", "esm");
	named_put(&w, 1, "esm", "c");
	CHECK(refused(&w, "Check 'c' is in critical state"));
	CHECK_EQ(btree_count(&w.s.orders[ORDER_CHECKS_BY_SESSION]), 0);
	world_deinit(&w);
}

/* Each session is bound to the check that follows the one before it. */
static void
chain_make(struct world *w)
{
	char name[16], before[16] = "base";

	world_init(w);
	check_put(w, "n1", "base", "", "passing");
	for (unsigned i = 0; i < CHAIN_LENGTH; i++) {
		snprintf(name, sizeof(name), "s%u", i);
		follower_put(w, "n1", name, "session", name);
		named_put(w, i, name, before);
		memcpy(before, name, sizeof(name));
	}
	CHECK_EQ(state_count(&w->s, TABLE_SESSIONS), CHAIN_LENGTH);
}

static void
an_end_runs_down_a_chain(void)
{
	struct world w;

	chain_make(&w);
	kv_do(&w, "lock", "k", "v", id_of(CHAIN_LENGTH - 1));
	check_put(&w, "n1", "base", "", "critical");
	CHECK_EQ(state_count(&w.s, TABLE_SESSIONS), 0);
	CHECK_EQ(entry(&w, "k")->session.size, 0);
	CHECK(!passes(&w, "n1", "s299"));
	world_deinit(&w);
}

static void
a_removed_check_does_not_come_back(void)
{
	struct world w;

	world_init(&w);
	follower_put(&w, "n1", "c", "session", "esm");
	named_put(&w, 1, "esm", "c");
	deregister(&w, "n1", "", "c");
	CHECK_EQ(state_count(&w.s, TABLE_CHECKS), 0);
	CHECK_EQ(state_count(&w.s, TABLE_SESSIONS), 0);
	follower_put(&w, "n1", "c", "session", "esm");
	named_put(&w, 2, "esm", "");
	deregister(&w, "n1", "", "");
	CHECK_EQ(state_count(&w.s, TABLE_CHECKS), 0);
	CHECK_EQ(state_count(&w.s, TABLE_SESSIONS), 0);
	world_deinit(&w);
}

/* A check that was registered after its session, and a session that is bound to
 * a critical check, must both be loaded as they are. */
static void
a_snapshot_changes_nothing(void)
{
	struct world w;

	world_init(&w);
	follower_put(&w, "n1", "c", "session", "esm");
	named_put(&w, 1, "leader", "c");
	follower_put(&w, "n1", "late", "session", "leader");
	CHECK(digest_survives_snapshot(&w.s));
	twin_restore(&w.s, &w.s);
	CHECK_EQ(state_count(&w.s, TABLE_SESSIONS), 1);
	CHECK(!passes(&w, "n1", "late"));
	named_put(&w, 2, "esm", "c");
	CHECK(passes(&w, "n1", "c"));
	world_deinit(&w);
}

static void
the_name_is_in_the_digest(void)
{
	struct world a, b;

	world_init(&a);
	world_init(&b);
	follower_put(&a, "n1", "c", "session", "one");
	follower_put(&b, "n1", "c", "session", "two");
	CHECK(!digests_are_equal(&a.s, &b.s));
	world_deinit(&a);
	world_deinit(&b);
}

int
main(void)
{
	RUN(only_its_own_sessions_change_a_check);
	RUN(other_critical_checks_take_no_session);
	RUN(an_end_runs_down_a_chain);
	RUN(a_removed_check_does_not_come_back);
	RUN(a_snapshot_changes_nothing);
	RUN(the_name_is_in_the_digest);
	return (tap_done());
}
