/* Shared instances on the nodes of their machines: who reaches which, where a
 * registration goes, and what is left afterwards. */
#include "catalogd/core/catalog/traffic_mark.h"
#include "catalogd/core/restore/restore_shared.h"
#include "catalogd/core/sharing/placement.h"
#include "catalogd/core/sharing/replicas.h"
#include "catalogd/core/sharing/shared_marks.h"
#include "catalogd/core/sharing/shared_return.h"
#include "catalogd/core/sharing/sharing.h"
#include "fixture.h"
#include "twin.h"

#define COMMON	   "shared-services"
#define ON(at)	   COMMON "." at
#define A	   "10.0.0.1"
#define B	   "10.0.0.2"
#define C	   "10.0.0.3"
#define TOOL	   "10.9.9.9"
#define SESSION_ID "00000000-0000-4000-8000-000000000001"

constexpr uint64_t SEEDS = 12;

static struct world w;
static struct check_type ttl, probe;

/* --- Requests. Each returns whether it was done. --- */

static bool
submit(const char *op, struct shared_entry e)
{
	e.op = T(op);
	apply(&w, FSM_SHARED | FSM_IGNORE_UNKNOWN, &shared_entry_type, &e);
	CHECK(!w.result.is_refused);
	return (answered_true(&w));
}

/* Do what the leader does with a caller's request. */
static bool
ask(const char *op, struct shared_entry e)
{
	e.op = T(op);
	return (placement_decide(&w.s, &w.arena, &e) && submit(op, e));
}

static bool
from(const char *caller, const char *op, const char *id)
{
	return (ask(op,
	    (struct shared_entry){ .id = T(id), .caller.address = T(caller) }));
}

/* Returns the request by which a machine registers itself as an instance of
 * "web", with the passing TTL check "c". */
static struct shared_entry
replica(const char *id, const char *address)
{
	struct node_service *service = arena_alloc(&w.arena, sizeof(*service));
	struct shared_check *c = arena_alloc(&w.arena, sizeof(*c));

	*service = (struct node_service){ .id = T(id),
		.service = T("web"),
		.address = T(address),
		.port = 80 };
	*c = (struct shared_check){ .type = &ttl,
		.check = { .check_id = T("c"), .status = PASSING } };
	return ((struct shared_entry){ .id = T(id),
	    .service = service,
	    .checks = { c, 1 },
	    .server = T("s1"),
	    .caller.address = T(address),
	    .is_own_address = true });
}

static struct shared_entry
sent_by(const char *caller, struct shared_entry e)
{
	e.caller.address = T(caller);
	e.is_own_address = false;
	return (e);
}

static struct shared_entry
unchecked(struct shared_entry e)
{
	e.checks.count = 0;
	return (e);
}

static void
add(struct shared_entry e)
{
	CHECK(ask("register", e));
}

static bool
maintain(const char *caller, const char *id)
{
	struct shared_check check = {
		.check = { .check_id = replicas_maintenance_id(&w.arena, T(id)),
		    .type = T("maintenance") }
	};

	return (ask("maintain", (struct shared_entry){ .id = T(id),
				    .checks = { &check, 1 },
				    .caller.address = T(caller) }));
}

static void
mark(const char *node, const char *id, bool is_enabled)
{
	const struct traffic_mark_request q =
	    shared_marks_request(&w.s, &w.arena,
		&(struct traffic_mark_request){ .node = T(node),
		    .service_id = T(id),
		    .is_enabled = is_enabled });

	apply(&w, FSM_TRAFFIC_MARK | FSM_IGNORE_UNKNOWN,
	    &traffic_mark_entry_type,
	    &(struct traffic_mark_entry){ is_enabled ? T("set") : T("lift"),
		{ .node = q.node,
		    .service_id = q.service_id,
		    .service_name = T("web") } });
	CHECK(!w.result.is_refused);
}

/* --- Reads. The empty text stands for a missing row. --- */

static bool
is_at(const struct row *row, const char *address)
{
	if (row == nullptr)
		return (*address == '\0');
	return (slice_is(
	    sharing_service_of(&w.s, &w.arena, row)->address, address));
}

static struct row *
reached(enum table table, const char *caller, const char *id)
{
	return (replicas_find(&w.s, &w.arena, table, T(id),
	    &(struct shared_caller){ .address = T(caller) }));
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

static struct row *
stored(const char *node, const char *id)
{
	return (sharing_service_find(&w.s, &w.arena, T(node), T(id)));
}

static bool
shows(const char *node, const char *id, const char *status)
{
	const struct row *row = check_find(&w.s, &w.arena, T(node), T(id));

	return (
	    slice_is(row != nullptr ? CHECK_OF(row)->status : T(""), status));
}

static bool
is_marked(const char *node, const char *id)
{
	return (traffic_mark_covering(
		    &w.s, &w.arena, SERVICE_OF(stored(node, id))) != nullptr);
}

static bool
is_listed_as(const char *caller, const struct row *row, const char *shown)
{
	return (slice_is(replicas_shown_id(&w.s, &w.arena, row,
			     &(struct shared_caller){ .address = T(caller) }),
	    shown));
}

static size_t
count(enum table table)
{
	return (state_count(&w.s, table));
}

static void
begin_at(bool has_nodes)
{
	world_init(&w);
	ttl = (struct check_type){ .ttl = SECONDS(10) };
	probe = (struct check_type){ .tcp = T("host:1") };
	node_put(&w, "s1", "10.1.0.1");
	CHECK(submit("begin", (struct shared_entry){ .has_replicas = true,
				  .has_nodes = has_nodes }));
}

/* Begin with the replicas A and then B, which both have the ID "w". */
static void
begin_with_replicas(bool has_nodes)
{
	begin_at(has_nodes);
	add(replica("w", A));
	add(replica("w", B));
}

static void
upgrade(void)
{
	CHECK(submit("begin", (struct shared_entry){ .has_nodes = true }));
}

static void
finish(void)
{
	CHECK(digest_survives_snapshot(&w.s));
	world_deinit(&w);
}

/* --- Who reaches which. --- */

static void
a_plain_id_reaches_no_other_machine(void)
{
	for (int has_nodes = 0; has_nodes <= 1; has_nodes++) {
		begin_with_replicas(has_nodes);
		CHECK(reaches(A, "w", A) && reaches_check(B, "c", B));
		CHECK(!from(C, "deregister", "w") && !maintain(C, "w"));
		CHECK(!from(C, "remove-check", "c") && reaches("", "w", ""));
		CHECK(reaches(C, "w@" A, A) && reaches_check(A, "c@" B, B));
		CHECK(reaches(A, "W", "") && reaches(A, "w@" C, ""));
		CHECK(maintain(C, "w@" B) &&
		      reaches_check(B, "_service_maintenance:w", B));
		CHECK(
		    from(A, "deregister", "w") && !from(A, "deregister", "w"));
		CHECK(reaches(B, "w", B) && count(TABLE_SERVICES) == 1);
		finish();
	}
}

static void
lists_have_names_that_work(void)
{
	begin_with_replicas(true);
	add(replica("w-10-0-0-3", C));
	add(sent_by(TOOL, replica("db", "db.example")));
	CHECK(is_listed_as(A, stored(ON(A), "w"), "w"));
	CHECK(is_listed_as(A, stored(ON(B), "w"), "w@" B));
	CHECK(is_listed_as(A, reached(TABLE_CHECKS, B, "c"), "c@" B));
	CHECK(is_listed_as(A, stored(ON(C), "w-10-0-0-3"), "w-10-0-0-3"));
	CHECK(is_listed_as(A, stored(COMMON, "db"), "db"));
	CHECK(reaches(A, "w-10-0-0-3", C) && reaches(A, "db", "db.example"));
	finish();
}

static void
a_local_caller_reaches_what_was_registered_at_its_server(void)
{
	struct shared_caller local = { T("10.1.0.1"), .server = T("s1") };
	struct shared_entry e;

	begin_at(true);
	e = sent_by("10.1.0.1", replica("here", A));
	e.is_caller_local = true;
	add(e);
	add(sent_by(TOOL, replica("far", B)));
	CHECK(is_at(
	    replicas_find(&w.s, &w.arena, TABLE_SERVICES, T("here"), &local),
	    A));
	CHECK(is_at(
	    replicas_find(&w.s, &w.arena, TABLE_SERVICES, T("far"), &local),
	    ""));
	local.server = T("s2");
	CHECK(is_at(
	    replicas_find(&w.s, &w.arena, TABLE_SERVICES, T("here"), &local),
	    ""));
	finish();
}

/* --- Registrations. --- */

static void
a_tool_updates_an_instance_by_its_address_or_name(void)
{
	struct shared_entry e;

	begin_with_replicas(true);
	add(sent_by(TOOL, replica("w", A)));
	e = sent_by(TOOL, replica("w@" A, A));
	e.checks.items[0].check.check_id = T("c@" A);
	e.service->port = 81;
	add(e);
	CHECK_EQ(SERVICE_OF(stored(ON(A), "w"))->port, 81);
	CHECK(count(TABLE_SERVICES) == 2 && shows(ON(A), "c@" A, ""));
	CHECK(reaches_check(A, "c", A) && reaches(TOOL, "w", ""));
	finish();
}

static void
callers_behind_nat_share_one_agent(void)
{
	struct shared_entry e;

	begin_at(true);
	add(sent_by(TOOL, replica("w", A)));
	e = sent_by(C, replica("w", B));
	e.checks.items[0].check.status = T("");
	add(e);
	CHECK(count(TABLE_SERVICES) == 1 && is_at(stored(COMMON, "w"), B));
	CHECK(shows(COMMON, "c", "critical") && reaches_check(TOOL, "c", B));
	e = sent_by(TOOL, replica("x", A));
	e.checks.items[0].type = &probe;
	add(e);
	CHECK(shows(COMMON, "c@" A, "passing") && reaches_check(C, "c", B));
	add(sent_by(TOOL, replica("y", C)));
	CHECK(reaches_check(TOOL, "c", C) && count(TABLE_CHECKS) == 3);
	finish();
}

static void
a_pod_with_a_lasting_name_stays_one_instance(void)
{
	struct shared_entry e;

	begin_at(true);
	e = replica("w", "pod.example");
	e.caller.address = T(A);
	add(e);
	add(sent_by(B, e)); /* the name still resolves to A */
	CHECK(reaches_check(B, "c", "pod.example") && reaches(C, "w", ""));
	e.caller.address = T(C);
	add(e);
	CHECK(count(TABLE_SERVICES) == 1 && stored(ON("pod.example"), "w"));
	CHECK(reaches_check(C, "c", "pod.example"));
	CHECK(reaches(A, "w", "") && reaches(B, "w", ""));
	finish();
}

static void
a_new_address_moves_an_instance_whole(void)
{
	struct shared_entry e;

	begin_at(true);
	add(replica("w", A));
	CHECK(maintain(A, "w"));
	mark(ON(A), "w", true);
	e = unchecked(replica("w", "a.example"));
	e.caller.address = T(A);
	add(e);
	CHECK(count(TABLE_SERVICES) == 1 && count(TABLE_NODES) == 3);
	CHECK(shows(ON("a.example"), "c", "critical"));
	CHECK(shows(ON("a.example"), "_service_maintenance:w", "critical"));
	CHECK(is_marked(ON("a.example"), "w"));
	add(sent_by(A, replica("w", C)));
	CHECK(count(TABLE_NODES) == 2 && is_marked(COMMON, "w"));
	CHECK(reaches_check(A, "c", C));
	finish();
}

static void
a_check_id_passes_among_the_instances_of_one_machine(void)
{
	struct shared_entry e;

	begin_at(true);
	add(replica("w", A));
	e = replica("x", "a.example");
	e.caller.address = T(A);
	e.checks.items[0].type = &probe;
	add(e);
	CHECK(shows(ON(A), "c", "") && reaches_check(A, "c", "a.example"));
	finish();
}

/* --- Machines that may be gone. --- */

static bool
probes(const char *node, const char *target)
{
	const struct shared_record *record = sharing_find(&w.s, &w.arena,
	    SHARED_OF_CHECK, T(node), T(SHARED_PORT_PREFIX "w"));

	return (
	    slice_is(record != nullptr ? record->type->tcp : T(""), target));
}

static void
an_earlier_replica_without_a_check_gets_one(void)
{
	struct shared_entry e[3];

	begin_at(true);
	e[0] = unchecked(replica("w", A));
	e[1] = unchecked(replica("w", "fd00::2"));
	e[2] = unchecked(replica("w", C));
	for (size_t i = 0; i < COUNT_OF(e); i++) { /* they start together */
		e[i].op = T("register");
		CHECK(placement_decide(&w.s, &w.arena, &e[i]));
	}
	for (size_t i = 0; i < COUNT_OF(e); i++)
		CHECK(submit("register", e[i]));
	CHECK(probes(ON(A), A ":80") && probes(ON("fd00--2"), "[fd00::2]:80"));
	CHECK(shows(ON(A), SHARED_PORT_PREFIX "w", "passing"));
	e[0].service->port = 81;
	e[0].replaces_checks = true;
	add(e[0]);
	CHECK(probes(ON(A), A ":81") && probes(ON(C), ""));
	CHECK(ask("add-check", replica("w", A)) && probes(ON(A), ""));
	e[0] = unchecked(replica("w", B));
	e[0].service->service = T("db");
	add(e[0]);
	CHECK(probes(ON(C), ""));
	finish();
}

static void
a_replica_that_is_alone_again_loses_that_check(void)
{
	begin_at(true);
	add(unchecked(replica("w", A)));
	add(unchecked(replica("w", B)));
	CHECK(from(B, "deregister", "w") && probes(ON(A), A ":80"));
	add(unchecked(replica("w", A)));
	CHECK(probes(ON(A), ""));
	add(unchecked(replica("w", C)));
	CHECK(probes(ON(A), A ":80"));
	finish();
}

static bool
hold(uint64_t before)
{
	return (submit(
	    "hold", (struct shared_entry){
			.node = T(ON(A)), .id = T("w"), .before = before }));
}

static void
a_hold_ends_with_a_sign_of_life(void)
{
	const struct shared_entry named = { .node = T(ON(A)), .id = T("w") };
	const struct row *check;

	begin_at(true);
	add(replica("w", A));
	CHECK(!hold(w.index) && hold(w.index) && !hold(w.index));
	check = check_find(&w.s, &w.arena, T(ON(A)), T(SHARED_HOLD_PREFIX "w"));
	CHECK(slice_equal(CHECK_OF(check)->status, CRITICAL));
	CHECK(!CHECK_OF(check)->has_passed);
	add(replica("w", A));
	CHECK(!sharing_is_critical(&w.s, &w.arena, stored(ON(A), "w")));
	CHECK(hold(w.index + 1) && submit("unhold", named));
	CHECK(!submit("reap", named) && hold(w.index) && submit("reap", named));
	finish();
}

/* --- Nodes. --- */

static void
nothing_remains_of_many_pods(void)
{
	constexpr size_t PODS = 2000;
	constexpr size_t AT_ONCE = 50;
	size_t size;

	begin_at(true);
	add(replica("w", A));
	CHECK(from(A, "deregister", "w"));
	size = state_size(&w.s);
	for (size_t i = 0; i < PODS + AT_ONCE; i++) {
		char come[64], go[64];
		size_t gone = i - AT_ONCE;

		snprintf(come, sizeof(come), "10.2.%zu.%zu", i / 256, i % 256);
		if (i < PODS)
			add(i % 2 ? replica("w", come)
				  : unchecked(replica("w", come)));
		if (i < AT_ONCE)
			continue;
		snprintf(go, sizeof(go), "10.2.%zu.%zu", gone / 256 % 256,
		    gone % 256);
		CHECK(from(go, "deregister", "w"));
		arena_reset(&w.arena);
	}
	CHECK(count(TABLE_NODES) == 2 && count(TABLE_SHARED) == 1);
	CHECK_EQ(state_size(&w.s), size);
	finish();
}

static void
a_node_goes_with_its_last_instance_and_sessions(void)
{
	begin_with_replicas(true);
	add(unchecked(replica("x", A)));
	session_put(&w, SESSION_ID, ON(A), "clusterHealth", "release");
	deregister(&w, ON(A), "w", "");
	CHECK(count(TABLE_NODES) == 4 && count(TABLE_SESSIONS) == 1);
	deregister(&w, ON(A), "x", "");
	CHECK(count(TABLE_NODES) == 3 && count(TABLE_SESSIONS) == 0);
	deregister(&w, ON(B), "", "");
	CHECK(count(TABLE_NODES) == 2 && count(TABLE_SHARED) == 1);
	finish();
}

static void
a_machine_changes_no_index_of_another_service(void)
{
	struct shared_entry e;
	uint64_t db, absent;

	begin_with_replicas(true);
	e = unchecked(replica("db", C));
	e.service->service = T("db");
	add(e);
	deregister(&w, ON(A), "w", "");
	db = index_of_service(&w.s, T("db"), true, true);
	service_put(&w, "s1", "gone", "gone", 1);
	deregister(&w, "s1", "gone", "");
	absent = index_of_service(&w.s, T("none"), false, true);
	add(replica("w", A));
	add(replica("w", C));
	CHECK(from(A, "deregister", "w") && from(C, "deregister", "w"));
	CHECK_EQ(index_of_service(&w.s, T("db"), true, true), db);
	CHECK_EQ(index_of_service(&w.s, T("none"), false, true), absent);
	finish();
}

static void
the_names_of_machines_are_reserved(void)
{
	begin_with_replicas(true);
	node_put(&w, ON("agent"), C);
	CHECK(w.result.is_refused);
	check_put(&w, ON(A), "serfHealth", "", "critical");
	CHECK(w.result.is_refused);
	node_put(&w, ON(A), C);
	CHECK(w.result.is_refused);
	service_put(&w, ON(A), "other", "other", 80);
	CHECK(w.result.is_refused);
	service_put(&w, ON(A), "w", "web", 80); /* without its address */
	CHECK(w.result.is_refused);
	deregister(&w, ON(A), "", "clusterHealth");
	CHECK(w.result.is_refused);
	finish();

	begin_at(false);
	node_put(&w, ON("agent"), C);
	apply(&w, FSM_SHARED | FSM_IGNORE_UNKNOWN, &shared_entry_type,
	    &(struct shared_entry){ .op = T("begin"), .has_nodes = true });
	CHECK(refused(
	    &w, "the catalog has another node with the name " ON("agent")));
	finish();
}

static void
a_mark_waits_for_its_machine(void)
{
	begin_with_replicas(true);
	mark(COMMON, "w@" A, true);
	CHECK(from(A, "deregister", "w"));
	add(replica("w", C));
	add(replica("w", A));
	CHECK(is_marked(ON(A), "w") && !is_marked(ON(C), "w"));
	CHECK(from(A, "deregister", "w"));
	mark(COMMON, "w@" A, false);
	CHECK_EQ(count(TABLE_TRAFFIC_MARKS), 0);
	finish();
}

/* --- The upgrade, turning off, and backups. --- */

static void
stored_instances_stay_until_they_return(void)
{
	begin_with_replicas(false);
	session_put(&w, SESSION_ID, COMMON, "c@" A, "release");
	upgrade();
	add(replica("w", A));
	add(replica("w", B));
	add(replica("w", C));
	add(sent_by(TOOL, replica("w", TOOL)));
	CHECK(
	    is_at(stored(COMMON, "w@" A), A) && is_at(stored(COMMON, "w"), B));
	CHECK(stored(ON(C), "w") && stored(COMMON, "w@" TOOL));
	CHECK(reaches_check(A, "c", A) && reaches_check(B, "c", B));
	CHECK(
	    reaches_check("10.7.7.7", "c", TOOL) && count(TABLE_SESSIONS) == 1);
	CHECK(from(A, "deregister", "w"));
	add(replica("w", A));
	CHECK(stored(ON(A), "w") && count(TABLE_SERVICES) == 4);
	CHECK(!old_entries_can_forget(&w.s, &w.arena, w.index + 1));
	finish();
}

static void
a_waiting_mark_follows_its_instance_to_its_node(void)
{
	begin_with_replicas(false);
	add(unchecked(replica("x", A)));
	mark(COMMON, "x", true);
	mark(COMMON, "w@" A, true);
	mark(COMMON, "w", true);
	CHECK(from(A, "deregister", "w") && from(A, "deregister", "x"));
	upgrade();
	CHECK(from(B, "deregister", "w"));
	add(replica("w", C));
	add(replica("w", A));
	add(replica("w", B));
	add(unchecked(replica("x", A)));
	CHECK(is_marked(ON(A), "w") && is_marked(ON(B), "w"));
	CHECK(is_marked(ON(A), "x") && !is_marked(ON(C), "w"));
	finish();
}

static void
release(const char *node, const char *id)
{
	struct shared_instance one =
	    shared_return_read(&w.s, &w.arena, stored(node, id), T("s1"));

	CHECK(submit("release", (struct shared_entry){ .node = T(node),
				    .id = T(id),
				    .service = one.service,
				    .server = T("s1") }));
}

static void
replicas_return_to_one_server(void)
{
	struct shared_entry back;

	begin_with_replicas(true);
	add(replica("x", C));
	CHECK(maintain(A, "w") && submit("wind-down", (struct shared_entry){}));
	release(ON(A), "w");
	release(ON(B), "w");
	release(ON(C), "x");
	CHECK(
	    submit("end", (struct shared_entry){}) && count(TABLE_NODES) == 2);
	CHECK(shows("s1", "c", "passing") && shows("s1", "c@" C, "passing"));
	CHECK(shows("s1", "_service_maintenance:w@" A, "critical"));
	CHECK(service_find(&w.s, &w.arena, T("s1"), T("w@" A)) != nullptr);
	upgrade();
	back = replica("w@" A, A);
	back.checks.items[0].check.check_id = T("c@" A);
	CHECK(ask("adopt", back) && reaches_check(A, "c", A));
	CHECK(stored(ON(A), "w") && count(TABLE_SERVICES) == 3);
	finish();
}

static void
a_restore_keeps_the_nodes_of_running_instances(void)
{
	for (int has_nodes = 0; has_nodes <= 1; has_nodes++) {
		struct state backup;
		struct buf lines = {};

		begin_with_replicas(has_nodes);
		add(unchecked(replica("x", C)));
		twin_restore(&backup, &w.s);
		upgrade();
		CHECK(from(A, "deregister", "w") && from(B, "deregister", "w"));
		CHECK(from(C, "deregister", "x"));
		add(replica("w", B));
		add(replica("w", TOOL));
		restore_shared_keep(
		    &(struct running){ &w.s, &backup, true, true }, &lines);
		state_deinit(&w.s);
		twin_restore(&w.s, &backup);
		w.index = backup.index;
		CHECK(sharing_has_nodes(&w.s, &w.arena));
		CHECK(shows(ON(A), "c", has_nodes ? "critical" : ""));
		CHECK_EQ(from(A, "deregister", "w"), has_nodes);
		CHECK_EQ(count(TABLE_SERVICES), 3);
		CHECK_EQ(count(TABLE_NODES), has_nodes ? 5 : 4);
		CHECK(shows(ON(B), "c", "passing") &&
		      reaches_check(TOOL, "c", TOOL));
		CHECK(reaches_check(C, "_service_maintenance:x", C));
		CHECK(from(B, "deregister", "w") &&
		      from(TOOL, "deregister", "w"));
		CHECK(from(C, "deregister", "x") && count(TABLE_SHARED) == 1);
		state_deinit(&backup);
		buf_deinit(&lines);
		finish();
	}
}

/* --- Random calls. --- */

static const char *const addresses[] = { A, B, C, "fd00::4" };
static uint64_t dice;

static size_t
roll(size_t sides)
{
	dice = dice * 6364136223846793005U + 1442695040888963407U;
	return ((dice >> 33) % sides);
}

#define ANY_OF(texts) ((texts)[roll(COUNT_OF(texts))])

/* Whether each machine's agent would have the ID "w", and "x". */
static bool model[COUNT_OF(addresses)][2];

static void
model_step(void)
{
	size_t at = roll(COUNT_OF(addresses)), which = roll(2);
	const char *id = which ? "x" : "w";
	struct shared_entry e = replica(id, addresses[at]);
	bool *has = &model[at][which];

	e.checks.items[0].check.check_id = T(id);
	switch (roll(4)) {
	case 0:
		CHECK_EQ(from(addresses[at], "deregister", id), *has);
		*has = false;
		break;
	case 1:
		CHECK_EQ(maintain(addresses[at], id), *has);
		break;
	default:
		add(e);
		*has = true;
	}
}

/* No change of the catalog's rows gives a node and an ID to another machine. */
static void
model_compare(void)
{
	for (size_t i = 0; i < w.s.change_count; i++) {
		struct change c = w.s.changes[i];

		if (c.new == nullptr || c.new->table != TABLE_SERVICES)
			continue;
		if (c.old != nullptr)
			CHECK(slice_equal(SERVICE_OF(c.old)->address,
			    SERVICE_OF(c.new)->address));
		else
			CHECK(slice_equal(SERVICE_OF(c.new)->node,
			    shared_node_of(
				&w.arena, SERVICE_OF(c.new)->address)));
	}
	for (size_t at = 0; at < COUNT_OF(addresses); at++)
		for (size_t which = 0; which < 2; which++) {
			const char *id = which ? "x" : "w";
			const char *wanted =
			    model[at][which] ? addresses[at] : "";

			CHECK(reaches(addresses[at], id, wanted));
			CHECK(reaches_check(addresses[at], id, wanted));
		}
}

static void
random_calls_act_as_at_an_agent_of_each_machine(void)
{
	for (uint64_t seed = 1; seed <= 8; seed++) {
		dice = seed;
		memset(model, 0, sizeof(model));
		begin_at(false);
		for (size_t step = 0; step < 20; step++)
			model_step();
		upgrade();
		for (size_t step = 0; step < 150; step++) {
			model_step();
			model_compare();
		}
		finish();
	}
}

static struct shared_entry
any_request(void)
{
	static const char *const ops[] = { "register", "register", "register",
		"adopt", "deregister", "add-check", "remove-check", "maintain",
		"resume" };
	static const char *const ids[] = { "w", "w", "W", "x", ("w@" A) };
	static const char *const hosts[] = { A, B, C, "a.example" };
	static const char *const checks[] = { "c", "c", "C", "c@" A,
		"_service_maintenance:w", SHARED_PORT_PREFIX "w" };
	const char *id = ANY_OF(ids);
	struct shared_entry e = replica(id, ANY_OF(hosts));

	e.op = T(ANY_OF(ops));
	e.replaces_checks = roll(4) == 0;
	e.checks.items[0].check.check_id = T(ANY_OF(checks));
	e.checks.items[0].type = roll(2) == 0 ? &ttl : &probe;
	e.checks.count = roll(3) > 0;
	if (slice_is(e.op, "remove-check"))
		e.id = e.checks.items[0].check.check_id;
	if (roll(3) == 0 || !ip_is_valid(e.caller.address)) {
		e.is_own_address = !ip_is_valid(e.caller.address) && roll(2);
		e.caller.address = T(ANY_OF(addresses));
	}
	return (e);
}

/* Each record has its row, each node an instance, and the listed name of
 * an ID that has no other spelling works. */
static void
state_check(void)
{
	const struct shared_caller caller = { T(A) };
	struct row *row;

	STATE_EACH(&w.s, ORDER_SHARED, SLICE(""), row) {
		const struct shared_record *r = SHARED_OF(row);
		bool is_check = slice_equal(r->kind, SHARED_OF_CHECK);

		if (slice_is_among(r->kind, "service check latest sender"))
			CHECK(sharing_row_find(&w.s, &w.arena,
				  is_check ? TABLE_CHECKS : TABLE_SERVICES,
				  sharing_record_node(r), r->id) != nullptr);
	}
	STATE_EACH(&w.s, ORDER_NODES, SHARED_NODE_PREFIX, row)
		CHECK(
		    state_first(&w.s, ORDER_SERVICES, row->keys[0]) != nullptr);
	STATE_EACH(&w.s, ORDER_SERVICES, SLICE(""), row)
		CHECK(!slice_is(SERVICE_OF(row)->id, "x") ||
		      replicas_find(&w.s, &w.arena, TABLE_SERVICES,
			  replicas_shown_id(&w.s, &w.arena, row, &caller),
			  &caller) == row);
}

/* Each entry is decided before the one ahead of it is applied. */
static void
no_request_parts_a_row_from_its_record(void)
{
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		struct shared_entry ahead = { .op = T("end") };

		dice = seed;
		begin_at(false);
		for (size_t step = 0; step < 150; step++) {
			struct shared_entry *e =
			    arena_alloc(&w.arena, sizeof(*e));
			struct shared_entry asked = any_request();

			if (step == 20)
				upgrade();
			if (!placement_decide(&w.s, &w.arena, &asked))
				continue;
			type_copy(&shared_entry_type, &asked, &w.arena, e);
			apply(&w, FSM_SHARED | FSM_IGNORE_UNKNOWN,
			    &shared_entry_type, &ahead);
			ahead = *e;
			state_check();
		}
		finish();
	}
}

int
main(void)
{
	RUN(a_plain_id_reaches_no_other_machine);
	RUN(lists_have_names_that_work);
	RUN(a_local_caller_reaches_what_was_registered_at_its_server);
	RUN(a_tool_updates_an_instance_by_its_address_or_name);
	RUN(callers_behind_nat_share_one_agent);
	RUN(a_pod_with_a_lasting_name_stays_one_instance);
	RUN(a_new_address_moves_an_instance_whole);
	RUN(a_check_id_passes_among_the_instances_of_one_machine);
	RUN(an_earlier_replica_without_a_check_gets_one);
	RUN(a_replica_that_is_alone_again_loses_that_check);
	RUN(a_hold_ends_with_a_sign_of_life);
	RUN(nothing_remains_of_many_pods);
	RUN(a_node_goes_with_its_last_instance_and_sessions);
	RUN(a_machine_changes_no_index_of_another_service);
	RUN(the_names_of_machines_are_reserved);
	RUN(a_mark_waits_for_its_machine);
	RUN(stored_instances_stay_until_they_return);
	RUN(a_waiting_mark_follows_its_instance_to_its_node);
	RUN(replicas_return_to_one_server);
	RUN(a_restore_keeps_the_nodes_of_running_instances);
	RUN(random_calls_act_as_at_an_agent_of_each_machine);
	RUN(no_request_parts_a_row_from_its_record);
	return (tap_done());
}
