/* Entries without a Node: whom an ID means, what a collision keeps, and that
 * they have the effect that they had in 19.4.0. */
#include "catalogd/core/catalog/traffic_mark.h"
#include "catalogd/core/sharing/old_entries.h"
#include "catalogd/core/sharing/replicas.h"
#include "catalogd/core/sharing/sharing.h"
#include "fixture.h"
#include "twin.h"

#define OURS	   "shared-services"
#define SESSION_ID "00000000-0000-4000-8000-000000000001"
#define A	   "10.0.0.1"
#define B	   "10.0.0.2"
#define C	   "10.0.0.3"
#define OPERATOR   "10.9.9.9"

constexpr uint64_t SEEDS = 12;

static struct world w;
static struct check_type ttl, probe;

/* --- Entries. Each returns whether it was done. --- */

static bool
submit(const char *op, struct shared_entry e)
{
	e.op = T(op);
	apply(&w, FSM_SHARED | FSM_IGNORE_UNKNOWN, &shared_entry_type, &e);
	CHECK(!w.result.is_refused);
	CHECK(digest_survives_snapshot(&w.s));
	return (answered_true(&w));
}

static bool
from(const char *caller, const char *op, const char *id)
{
	return (submit(op,
	    (struct shared_entry){ .id = T(id), .caller.address = T(caller) }));
}

/* Returns the entry by which a machine registers itself as an instance of
 * "web", with the passing TTL check "c". */
static struct shared_entry
replica(const char *id, const char *address)
{
	struct node_service *service = arena_alloc(&w.arena, sizeof(*service));
	struct shared_check *c = arena_alloc(&w.arena, sizeof(*c));

	*service = (struct node_service){
		.id = T(id), .service = T("web"), .address = T(address)
	};
	*c = (struct shared_check){ .type = &ttl,
		.check = { .check_id = T("c"), .status = T("passing") } };
	return ((struct shared_entry){ .id = T(id),
	    .service = service,
	    .checks = { c, 1 },
	    .server = T("s1"),
	    .caller.address = T(address),
	    .is_own_address = true });
}

/* The same, sent by a tool on another machine. */
static struct shared_entry
by_tool(const char *id, const char *address)
{
	struct shared_entry e = replica(id, address);

	e.caller.address = T(OPERATOR);
	e.is_own_address = false;
	return (e);
}

static void
add(struct shared_entry e)
{
	CHECK(submit("register", e));
}

static bool
maintain(const char *caller, const char *id)
{
	struct shared_entry e = replica(id, caller);

	e.service = NULL;
	e.checks.items[0] = (struct shared_check){
		.check = { .check_id = replicas_maintenance_id(&w.arena, T(id)),
		    .type = T("maintenance") }
	};
	return (submit("maintain", e));
}

static void
mark_set(const char *id)
{
	apply(&w, FSM_TRAFFIC_MARK | FSM_IGNORE_UNKNOWN,
	    &traffic_mark_entry_type,
	    &(struct traffic_mark_entry){
		T("set"), { .node = T(OURS),
			      .service_id = T(id),
			      .service_name = T("web") } });
}

/* --- Reads. The empty text stands for a missing row. --- */

static struct row *
reached(enum table table, const char *caller, const char *id)
{
	const struct shared_entry e = {
		.op = table == TABLE_CHECKS ? T("remove-check") : T("maintain"),
		.id = T(id),
		.caller.address = T(caller),
	};

	return (old_entries_subject(&w.s, &w.arena, &e));
}

static bool
is_at(const struct row *row, const char *address)
{
	return (slice_is(row != NULL
			     ? sharing_service_of(&w.s, &w.arena, row)->address
			     : T(""),
	    address));
}

static bool
reaches(const char *caller, const char *id, const char *address)
{
	return (is_at(reached(TABLE_SERVICES, caller, id), address));
}

static bool
reaches_check(const char *caller, const char *id, const char *address)
{
	return (is_at(reached(TABLE_CHECKS, caller, id), address));
}

static bool
catalog_has(const char *id, const char *address)
{
	return (is_at(
	    sharing_service_find(&w.s, &w.arena, SHARED_NODE, T(id)), address));
}

static bool
shows(const char *id, const char *status)
{
	const struct row *row = check_find(&w.s, &w.arena, T(OURS), T(id));

	return (slice_is(row != NULL ? CHECK_OF(row)->status : T(""), status));
}

static size_t
instances(void)
{
	return (state_count(&w.s, TABLE_SERVICES));
}

static void
begin_at(bool has_replicas)
{
	world_init(&w);
	ttl = (struct check_type){ .ttl = SECONDS(10) };
	probe = (struct check_type){ .tcp = T("host:1") };
	node_put(&w, "s1", "10.1.0.1");
	CHECK(submit(
	    "begin", (struct shared_entry){ .has_replicas = has_replicas }));
}

/* Begin with the replicas A and then B, which both have the ID "w". */
static void
begin(void)
{
	begin_at(true);
	add(replica("w", A));
	add(replica("w", B));
}

/* --- Who reaches which. --- */

static void
each_machine_reaches_its_own(void)
{
	begin();
	CHECK(catalog_has("w", B) && catalog_has("w@" A, A));
	CHECK(shows("c", "passing") && shows("c@" A, "passing"));
	CHECK(reaches(A, "w", A) && reaches(B, "w", B));
	CHECK(reaches_check(A, "c", A) && reaches_check(B, "c", B));
	CHECK(reaches(OPERATOR, "w", B) && reaches("", "w", B));
	CHECK(reaches(OPERATOR, "w@" A, A) && reaches(A, "w@" B, B));
	CHECK(reaches_check(OPERATOR, "c@" B, B));
	CHECK(reaches(A, "W", "") && reaches(A, "w@" C, ""));
	world_deinit(&w);
}

static void
a_name_belongs_to_the_machine_that_it_resolves_to(void)
{
	struct shared_entry e;

	begin_at(true);
	e = replica("w", "a.example");
	e.caller.address = T(A);
	add(e);
	add(replica("w", B));
	CHECK(
	    reaches(A, "w", "a.example") && reaches_check(A, "c", "a.example"));
	e.caller.address = T(C); /* the pod has returned under its name */
	add(e);
	CHECK_EQ(instances(), 2);
	CHECK(
	    reaches(C, "w", "a.example") && reaches_check(C, "c", "a.example"));
	world_deinit(&w);
}

static void
a_late_request_misses_the_other_replicas(void)
{
	begin();
	CHECK(from(A, "deregister", "w") && !from(A, "deregister", "w"));
	CHECK(reaches_check(A, "c", "") && !from(A, "remove-check", "c"));
	CHECK(!maintain(A, "w"));
	CHECK(catalog_has("w", B) && shows("c", "passing"));
	deregister(&w, OURS, "w", "");
	add(replica("w", C));
	CHECK(!from(B, "deregister", "w") && catalog_has("w", C));
	add(replica("w", A));
	CHECK(reaches(A, "w", A) && reaches_check(A, "c", A));
	world_deinit(&w);
}

static void
an_operator_removes_one_replica_at_a_time(void)
{
	begin();
	add(replica("w", C));
	CHECK(from(OPERATOR, "deregister", "w") && catalog_has("w", ""));
	CHECK(!from(OPERATOR, "deregister", "w"));
	CHECK(reaches(OPERATOR, "w", B) && reaches_check(OPERATOR, "c", B));
	CHECK(
	    from(OPERATOR, "deregister", "w@" A) && from(B, "deregister", "w"));
	CHECK_EQ(instances(), 0);
	world_deinit(&w);

	begin();
	CHECK(from(B, "deregister", "w") && from(OPERATOR, "deregister", "w"));
	CHECK_EQ(instances(), 0);
	world_deinit(&w);
}

static void
an_entry_stays_with_the_service_that_was_judged(void)
{
	struct shared_entry e = { .id = T("w"), .judged = T("db") };

	begin();
	CHECK(!submit("deregister", e));
	e.judged = T("web");
	CHECK(submit("deregister", e));
	world_deinit(&w);
}

/* --- Registrations. --- */

static void
registering_again_changes_no_id(void)
{
	begin();
	add(replica("w", A));
	add(by_tool("w", A));
	add(by_tool("w@" A, A));
	add(replica("w", B));
	CHECK(catalog_has("w", B) && catalog_has("w@" A, A));
	CHECK(reaches(A, "w", A) && reaches_check(A, "c", A));
	CHECK_EQ(instances(), 2);
	CHECK_EQ(state_count(&w.s, TABLE_CHECKS), 3);
	world_deinit(&w);
}

static void
a_replica_takes_the_id_of_a_dead_one_back(void)
{
	begin();
	check_put(&w, OURS, "c", "w", "critical");
	add(replica("w", A));
	CHECK(catalog_has("w", A) && catalog_has("w@" B, B));
	CHECK(shows("c", "passing") && shows("c@" B, "critical"));
	CHECK(shows("c@" A, "") && reaches_check(B, "c", B));
	CHECK(from(A, "deregister", "w"));
	add(replica("w", B));
	CHECK(catalog_has("w", B) && shows("c", "critical"));
	world_deinit(&w);
}

static void
a_tool_replaces_an_instance_but_not_its_status(void)
{
	struct shared_entry e;

	begin_at(true);
	add(replica("w", A));
	e = replica("w", A);
	e.checks.items[0].check.check_id = T("added");
	CHECK(submit("add-check", e));
	e = by_tool("w", B);
	e.checks.items[0].check.status = T("");
	add(e);
	CHECK_EQ(instances(), 1);
	CHECK(shows("c", "critical") && shows("added", "critical"));
	CHECK_EQ(CHECK_OF(reached(TABLE_CHECKS, B, "c"))->indexes.create_index,
	    w.index);
	CHECK(reaches(A, "w", B) && reaches_check(A, "added", B));
	CHECK(from(OPERATOR, "deregister", "w"));
	add(by_tool("w", C));
	CHECK(reaches(OPERATOR, "w", C) && reaches(B, "w", C));
	world_deinit(&w);
}

static void
a_machine_replaces_its_own_instance(void)
{
	struct shared_entry e;

	begin();
	e = by_tool("w", C);
	e.caller.address = T(A);
	add(e);
	CHECK_EQ(instances(), 2);
	CHECK(catalog_has("w", B) && catalog_has("w@" C, C));
	CHECK(reaches(A, "w", C) && reaches_check(A, "c", C));
	world_deinit(&w);
}

static void
a_replica_without_a_check_is_replaced(void)
{
	struct shared_entry e;

	begin_at(true);
	e = replica("w", A);
	e.checks.count = 0;
	add(e);
	add(replica("w", B));
	CHECK_EQ(instances(), 1);
	CHECK(!from(A, "deregister", "w") && catalog_has("w", B));
	world_deinit(&w);
}

static void
a_replica_with_the_same_probe_is_replaced(void)
{
	struct check_type other = { .tcp = T("other:1") };
	struct shared_entry e;

	begin_at(true);
	e = replica("w", A);
	e.checks.items[0].type = &probe;
	add(e);
	e = replica("w", B);
	e.checks.items[0].type = &probe;
	add(e);
	CHECK_EQ(instances(), 1);
	e = replica("w", C);
	e.checks.items[0].type = &other;
	add(e);
	CHECK_EQ(instances(), 2);
	world_deinit(&w);
}

/* Each registers its service first, and its check after the other's service. */
static void
a_replaced_replica_returns_with_its_check(void)
{
	struct shared_entry a, b;

	begin_at(true);
	a = replica("w", A);
	b = replica("w", B);
	a.checks.count = b.checks.count = 0;
	add(a);
	add(b);
	a.checks.count = b.checks.count = 1;
	a.service = b.service = NULL;
	a.judged = b.judged = T("db");
	CHECK(!submit("add-check", a));
	a.judged = b.judged = T("web");
	CHECK(submit("add-check", a) && submit("add-check", b));
	CHECK(reaches_check(A, "c", A) && reaches_check(B, "c", B));
	CHECK(from(A, "deregister", "w") && !submit("add-check", a));
	world_deinit(&w);
}

static void
another_service_keeps_its_ids(void)
{
	struct shared_entry e;

	begin_at(true);
	add(replica("w", A));
	e = replica("w", B);
	e.service->service = T("db");
	add(e);
	CHECK(catalog_has("w", A) && catalog_has("w@" B, B));
	CHECK(reaches_check(OPERATOR, "c", A) && reaches_check(B, "c", B));
	check_put(&w, OURS, "c", "w", "critical");
	add(e);
	CHECK(catalog_has("w", A) && reaches_check(OPERATOR, "c", A));
	world_deinit(&w);
}

static void
a_taken_or_long_id_is_made_unique(void)
{
	char *id;

	begin_at(true);
	add(by_tool("w@" A, C));
	add(replica("w", A));
	add(replica("w", B));
	CHECK(catalog_has("w@" A, C) && reaches(A, "w", A));
	id = memset(
	    arena_alloc(&w.arena, NAME_BYTES_MAX), 'x', NAME_BYTES_MAX - 1);
	add(replica(id, A));
	add(replica(id, B));
	CHECK(reaches(A, id, A) && reaches(B, id, B));
	CHECK_EQ(instances(), 5);
	world_deinit(&w);
}

/* --- Checks with one ID. --- */

static void
a_check_stays_with_its_instance(void)
{
	static const char *const ids[] = { "1", "2", "3" };

	begin_at(true);
	add(replica("a", A));
	add(replica("b", B));
	CHECK(reaches_check(A, "c", A) && reaches_check(B, "c", B));
	for (size_t round = 0; round < 2; round++)
		for (size_t i = 0; i < COUNT_OF(ids); i++) {
			struct shared_entry e = by_tool(ids[i], C);

			e.checks.items[0].type = &probe;
			add(e);
		}
	for (size_t i = 0; i < COUNT_OF(ids); i++)
		CHECK_EQ(
		    sharing_instance_of(&w.s, &w.arena, SHARED_NODE, T(ids[i]))
			.checks.count,
		    1);
	CHECK(reaches_check(A, "c", A) && reaches_check(B, "c", B));
	world_deinit(&w);
}

/* The earlier instance would get no heartbeat, and leave DNS while it lives. */
static void
a_ttl_check_passes_if_its_callers_look_alike(void)
{
	struct shared_entry e;

	begin_at(true);
	add(by_tool("a", A));
	e = by_tool("b", B);
	e.checks.items[0].check.status = T("");
	add(e);
	CHECK_EQ(sharing_instance_of(&w.s, &w.arena, SHARED_NODE, T("a"))
		     .checks.count,
	    0);
	CHECK(reaches_check(A, "c", B) && shows("c", "critical"));
	world_deinit(&w);
}

/* Otherwise the machine's heartbeats would reach only one of the two. */
static void
a_ttl_check_passes_also_if_it_is_renamed(void)
{
	begin_at(true);
	add(replica("a", A));
	add(replica("w", B));
	add(replica("b", A));
	CHECK_EQ(sharing_instance_of(&w.s, &w.arena, SHARED_NODE, T("a"))
		     .checks.count,
	    0);
	CHECK_EQ(sharing_instance_of(&w.s, &w.arena, SHARED_NODE, T("w"))
		     .checks.count,
	    1);
	CHECK(reaches_check(A, "c", A) && reaches_check(B, "c", B));
	world_deinit(&w);
}

/* --- What a renamed replica keeps. --- */

static void
sessions_and_maintenance_follow_a_replica(void)
{
	begin_at(true);
	add(replica("w", A));
	session_put(&w, SESSION_ID, OURS, "c", "");
	CHECK(maintain(A, "w"));
	add(replica("w", B));
	CHECK(shows("_service_maintenance:w@" A, "critical"));
	CHECK(shows("_service_maintenance:w", ""));
	CHECK(from(B, "deregister", "w"));
	CHECK_EQ(state_count(&w.s, TABLE_SESSIONS), 1);
	CHECK(from(A, "remove-check", "_service_maintenance:w"));
	CHECK(maintain(OPERATOR, "w@" A) && from(A, "resume", "w"));
	CHECK(shows("_service_maintenance:w@" A, ""));
	check_put(&w, OURS, "c@" A, "w@" A, "critical");
	CHECK_EQ(state_count(&w.s, TABLE_SESSIONS), 0);
	world_deinit(&w);
}

static void
a_traffic_mark_waits_for_its_own_replica(void)
{
	begin_at(true);
	add(replica("w", A));
	mark_set("w");
	add(replica("w", B));
	CHECK(shows("_service_drain:w@" A, "critical"));
	CHECK(shows("_service_drain:w", ""));
	CHECK(from(A, "deregister", "w"));
	add(replica("w", A));
	CHECK(shows("_service_drain:w@" A, "critical") && catalog_has("w", B));
	mark_set("w");
	CHECK(from(B, "deregister", "w"));
	add(replica("w", C));
	add(replica("w", B));
	CHECK(shows("_service_drain:w@" B, "critical"));
	CHECK(shows("_service_drain:w", "") && catalog_has("w", C));
	world_deinit(&w);
}

static void
a_new_replica_is_not_reaped_for_a_dead_one(void)
{
	struct shared_entry e, reap = { .id = T("w") };

	begin_at(true);
	add(replica("w", A));
	reap.before = w.index + 1;
	e = replica("w", B);
	e.checks.items[0].check.status = T("");
	add(e);
	CHECK(!submit("reap", reap));
	reap.before = w.index + 1;
	CHECK(submit("reap", reap));
	world_deinit(&w);
}

/* --- Levels, handovers and the end of sharing. --- */

static void
earlier_entries_keep_their_effect(void)
{
	struct shared_entry e;

	begin_at(false);
	add(replica("w", A));
	e = replica("w", B);
	e.checks.items[0].check.status = T("");
	add(e);
	CHECK(catalog_has("w", B) && shows("c", "passing"));
	CHECK_EQ(state_count(&w.s, TABLE_SHARED), 3);
	CHECK_EQ(btree_count(&w.s.orders[ORDER_SHARED_BY_OWNER]), 0);
	CHECK(submit("begin", (struct shared_entry){ .has_replicas = true }));
	add(replica("w", C));
	CHECK(reaches(B, "w", B) && reaches_check(B, "c", B));
	CHECK(from(B, "deregister", "w") && !from(B, "deregister", "w"));
	CHECK(catalog_has("w", C));
	world_deinit(&w);
}

static void
copies_with_one_id_are_adopted_as_replicas(void)
{
	struct shared_entry behind_nat;

	begin_at(true);
	for (size_t round = 0; round < 2; round++) {
		struct shared_entry a = by_tool("w", A), b = replica("w", B);

		a.caller.address = T("");
		CHECK(submit("adopt", a) && submit("adopt", b));
	}
	CHECK_EQ(instances(), 2);
	CHECK_EQ(state_count(&w.s, TABLE_CHECKS), 3);
	CHECK(reaches_check(A, "c", A) && reaches_check(B, "c", B));
	behind_nat = by_tool("w", C);
	behind_nat.op = T("adopt");
	apply(&w, FSM_SHARED | FSM_IGNORE_UNKNOWN, &shared_entry_type,
	    &behind_nat);
	CHECK(
	    refused(&w, "another shared instance already has this service ID"));
	world_deinit(&w);
}

static void
tombstones_expire_and_let_sharing_end(void)
{
	struct shared_entry forget = {};

	begin();
	CHECK(from(A, "deregister", "w"));
	forget.before = w.index;
	CHECK(!old_entries_can_forget(&w.s, &w.arena, forget.before));
	CHECK(!submit("forget", forget) && reaches(A, "w", ""));
	forget.before++;
	CHECK(submit("forget", forget) && reaches(A, "w", B));
	CHECK(
	    from("", "wind-down", "") && sharing_has_replicas(&w.s, &w.arena));
	CHECK(from(B, "deregister", "w") && from("", "end", ""));
	world_deinit(&w);
}

/* --- Any entries at all. --- */

static const char *const addresses[] = { A, B, C, "fd00::4" };

static uint64_t dice;

static size_t
roll(size_t sides)
{
	dice = dice * 6364136223846793005U + 1442695040888963407U;
	return ((dice >> 33) % sides);
}

#define ANY_OF(texts) ((texts)[roll(COUNT_OF(texts))])

static struct shared_entry
any_entry(void)
{
	static const char *const ops[] = { "register", "register", "register",
		"adopt", "deregister", "add-check", "remove-check", "maintain",
		"resume", "reap" };
	static const char *const ids[] = { "w", "w", "W", "x", "w@" A, "w@" B };
	static const char *const checks[] = { "c", "c", "C", "w", "c@" A,
		"_service_maintenance:w", "_service_maintenance:w@" A,
		"_service_drain:w" };
	static const char *const services[] = { "web", "web", "db" };
	const char *id = ANY_OF(ids);
	struct shared_entry e = replica(id, ANY_OF(addresses));

	e.op = T(ANY_OF(ops));
	e.service->service = T(ANY_OF(services));
	e.replaces_checks = roll(4) == 0;
	e.checks.items[0].check.check_id = T(ANY_OF(checks));
	e.checks.items[0].check.status = roll(3) == 0 ? T("") : T("passing");
	e.checks.items[0].type = roll(2) == 0 ? &ttl : &probe;
	e.checks.count = roll(6) > 0;
	if (slice_is(e.op, "remove-check"))
		e.id = e.checks.items[0].check.check_id;
	if (roll(3) == 0) {
		e.is_own_address = false;
		e.caller.address = T(ANY_OF(addresses));
	}
	return (e);
}

/* Each record has its row, and the checks have the owner of their instance. */
static void
records_fit_their_rows(void)
{
	struct slice services = KEY(&w.arena, SHARED_OF_SERVICE);
	struct slice checks = KEY(&w.arena, SHARED_OF_CHECK);
	struct row *row;

	CHECK_EQ(
	    btree_sum(&w.s.orders[ORDER_SHARED], services).count, instances());
	STATE_EACH(&w.s, ORDER_SHARED, checks, row) {
		const struct row *check = sharing_check_find(
		    &w.s, &w.arena, SHARED_NODE, SHARED_OF(row)->id);

		if (traffic_mark_is_check(SHARED_OF(row)->id))
			continue; /* a traffic mark may have replaced it */
		CHECK(check != NULL &&
		      slice_equal(SHARED_OF(row)->owner,
			  sharing_find(&w.s, &w.arena, SHARED_OF_SERVICE,
			      SHARED_NODE, CHECK_OF(check)->service_id)
			      ->owner));
	}
}

static void
no_entry_parts_a_row_from_its_record(void)
{
	for (uint64_t seed = 1; seed <= 8; seed++) {
		dice = seed;
		begin_at(true);
		for (size_t step = 0; step < 200; step++) {
			struct shared_entry e = any_entry();

			apply(&w, FSM_SHARED | FSM_IGNORE_UNKNOWN,
			    &shared_entry_type, &e);
			if (roll(20) == 0)
				mark_set("w");
			records_fit_their_rows();
		}
		CHECK(digest_survives_snapshot(&w.s));
		world_deinit(&w);
	}
}

/* Apply an entry that is not a caller's, now and then. */
static void
other_entry_apply(size_t step)
{
	struct shared_entry e = any_entry();
	struct traffic_mark mark = { .node = T(OURS),
		.service_id = e.service->id,
		.service_name = T("web") };
	const struct row *row =
	    service_find(&w.s, &w.arena, T(OURS), e.service->id);

	switch (roll(12)) {
	case 0:
		deregister(&w, OURS, arena_text(&w.arena, e.service->id), "");
		return;
	case 1:
		mark.bound_to = roll(2) == 0 ? T("w@" A) : T("");
		apply(&w, FSM_TRAFFIC_MARK | FSM_IGNORE_UNKNOWN,
		    &traffic_mark_entry_type,
		    &(struct traffic_mark_entry){
			roll(3) > 0 ? T("set") : T("lift"), mark });
		return;
	case 2:
		e.op = step > 100 ? T("wind-down") : T("forget");
		e.before = w.index - 20;
		break;
	case 3:
		e.op = T("release");
		if (row != NULL)
			e.service->indexes = SERVICE_OF(row)->indexes;
		break;
	default:
		return;
	}
	apply(&w, FSM_SHARED | FSM_IGNORE_UNKNOWN, &shared_entry_type, &e);
}

/* Returns a hash of the answers and digests along a random log. */
static uint64_t
log_replay(uint64_t seed, bool has_replicas)
{
	uint8_t digest[STATE_DIGEST_BYTES];
	uint64_t hash = 0;

	dice = seed;
	begin_at(has_replicas);
	for (size_t step = 1; step <= 120; step++) {
		struct shared_entry e = any_entry();

		e.judged = roll(4) > 0 ? T("web") : T("");
		apply(&w, FSM_SHARED | FSM_IGNORE_UNKNOWN, &shared_entry_type,
		    &e);
		hash = hash * 3 + (w.result.is_refused ? 2 : answered_true(&w));
		other_entry_apply(step);
		if (step % 10 != 0)
			continue;
		digest_compute(&w.s, digest);
		for (size_t i = 0; i < sizeof(digest); i++)
			hash = hash * 131 + digest[i];
	}
	world_deinit(&w);
	return (hash);
}

/* The sums are those that this case computes when it is built with 19.4.0. The
 * logs without replicas are those of 19.1.0. */
static void
logs_replay_to_the_digests_of_their_release(void)
{
	uint64_t with = 0, without = 0;

	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		with += log_replay(seed, true);
		without += seed % 4 == 0 ? log_replay(seed, false) : 0;
	}
	CHECK(with == UINT64_C(0x932a6eb6c8dbd971));
	CHECK(without == UINT64_C(0xc710472229eb09bc));
}

int
main(void)
{
	RUN(each_machine_reaches_its_own);
	RUN(a_name_belongs_to_the_machine_that_it_resolves_to);
	RUN(a_late_request_misses_the_other_replicas);
	RUN(an_operator_removes_one_replica_at_a_time);
	RUN(an_entry_stays_with_the_service_that_was_judged);
	RUN(registering_again_changes_no_id);
	RUN(a_replica_takes_the_id_of_a_dead_one_back);
	RUN(a_tool_replaces_an_instance_but_not_its_status);
	RUN(a_machine_replaces_its_own_instance);
	RUN(a_replica_without_a_check_is_replaced);
	RUN(a_replica_with_the_same_probe_is_replaced);
	RUN(a_replaced_replica_returns_with_its_check);
	RUN(another_service_keeps_its_ids);
	RUN(a_taken_or_long_id_is_made_unique);
	RUN(a_check_stays_with_its_instance);
	RUN(a_ttl_check_passes_if_its_callers_look_alike);
	RUN(a_ttl_check_passes_also_if_it_is_renamed);
	RUN(sessions_and_maintenance_follow_a_replica);
	RUN(a_traffic_mark_waits_for_its_own_replica);
	RUN(a_new_replica_is_not_reaped_for_a_dead_one);
	RUN(earlier_entries_keep_their_effect);
	RUN(copies_with_one_id_are_adopted_as_replicas);
	RUN(tombstones_expire_and_let_sharing_end);
	RUN(no_entry_parts_a_row_from_its_record);
	RUN(logs_replay_to_the_digests_of_their_release);
	return (tap_done());
}
