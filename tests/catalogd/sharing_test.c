/* Shared services in the state machine: each operation, the other entries that
 * touch their rows, moves, and snapshots. */
#include "catalogd/core/catalog/traffic_mark.h"
#include "catalogd/core/sharing/sharing.h"
#include "fixture.h"
#include "twin.h"

#define OURS	   "shared-services"
#define SESSION_ID "00000000-0000-4000-8000-000000000001"
#define KEPT                                                                  \
	"the node " OURS " is reserved for shared services, so it cannot be " \
	"removed or be given a node ID or node checks"

static struct world w;
static struct check_type ttl;

/* --- Entries. Each returns whether it was done. --- */

static bool
submit(const char *op, struct shared_entry e)
{
	e.op = T(op);
	apply(&w, FSM_SHARED | FSM_IGNORE_UNKNOWN, &shared_entry_type, &e);
	CHECK(digest_survives_snapshot(&w.s));
	return (!w.result.is_refused && answered_true(&w));
}

static bool
on(const char *op, const char *id)
{
	return (submit(op, (struct shared_entry){ .id = T(id) }));
}

/* Returns an entry about an instance of "web" at the server "s1", with one TTL
 * check. It has all that any operation needs. */
static struct shared_entry
instance(const char *id, const char *check, const char *status)
{
	struct node_service *service = arena_alloc(&w.arena, sizeof(*service));
	struct shared_check *c = arena_alloc(&w.arena, sizeof(*c));

	*service = (struct node_service){
		.id = T(id), .service = T("web"), .port = 80
	};
	*c = (struct shared_check){ .type = &ttl,
		.check = { .check_id = T(check), .status = T(status) } };
	return ((struct shared_entry){ .id = T(id),
	    .service = service,
	    .checks = { c, 1 },
	    .server = T("s1") });
}

static bool
maintain(const char *reason)
{
	struct shared_entry e = instance("a", "_service_maintenance:a", "");

	e.checks.items[0].type = NULL;
	e.checks.items[0].check.type = T("maintenance");
	e.checks.items[0].check.notes = T(reason);
	return (submit("maintain", e));
}

static bool
release(const char *id)
{
	struct shared_entry e = instance(id, "", "");
	const struct row *row =
	    sharing_service_find(&w.s, &w.arena, SHARED_NODE, T(id));

	if (row != NULL)
		e.service->indexes = SERVICE_OF(row)->indexes;
	return (submit("release", e));
}

static void
report(const char *check, uint64_t created, const char *status)
{
	struct shared_entry e = instance("", check, status);

	e.checks.items[0].check.indexes.create_index = created;
	CHECK(submit("report", e));
}

static void
mark_set(const char *node, const char *id)
{
	apply(&w, FSM_TRAFFIC_MARK | FSM_IGNORE_UNKNOWN,
	    &traffic_mark_entry_type,
	    &(struct traffic_mark_entry){
		T("set"), { .node = T(node),
			      .service_id = T(id),
			      .service_name = T("web") } });
	CHECK(!w.result.is_refused);
}

static void
transact(struct txn_op op)
{
	struct txn_kv_op set = { .verb = T("set"), .dir_ent.key = T("key") };
	struct txn_op ops[] = { { .kv = &set }, op };

	apply(&w, FSM_TXN, &txn_request_type,
	    &(struct txn_request){ .ops = { ops, COUNT_OF(ops) } });
}

/* --- Reads. --- */

static const struct check_row *
check_at(const char *node, const char *id)
{
	static const struct check_row none;
	const struct row *row = check_find(&w.s, &w.arena, T(node), T(id));

	return (row != NULL ? CHECK_OF(row) : &none);
}

/* The empty status stands for a missing check. */
static bool
shows(const char *node, const char *id, const char *status)
{
	return (slice_is(check_at(node, id)->status, status));
}

static bool
is_at(const char *node, const char *id)
{
	return (service_find(&w.s, &w.arena, T(node), T(id)) != NULL);
}

static struct shared_instance
read_of(const char *id)
{
	return (sharing_instance_of(&w.s, &w.arena, SHARED_NODE, T(id)));
}

static size_t
records(void)
{
	return (state_count(&w.s, TABLE_SHARED));
}

static enum sharing
mode(void)
{
	return (sharing_mode(&w.s, &w.arena));
}

/* Turn sharing on, with the instance "a" and its passing check "c". */
static void
begin(void)
{
	world_init(&w);
	ttl = (struct check_type){ .ttl = SECONDS(10) };
	node_put(&w, "s1", "10.0.0.1");
	CHECK(on("begin", ""));
	CHECK(submit("register", instance("a", "c", "passing")));
	CHECK_EQ(records(), 3);
}

/* --- Turning sharing on and off. --- */

static void
nothing_is_shared_while_it_is_off(void)
{
	static const char *const ops[] = { "wind-down", "end", "register",
		"deregister", "add-check", "remove-check", "maintain", "resume",
		"adopt", "release", "reap" };

	world_init(&w);
	service_put(&w, OURS, "a", "web", 80);
	check_put(&w, OURS, "a", "a", "critical");
	for (size_t i = 0; i < COUNT_OF(ops); i++) {
		CHECK(!submit(ops[i], instance("a", "a", "passing")));
		CHECK(!w.result.is_refused);
		CHECK_EQ(w.s.change_count, 0);
	}
	CHECK(!on("begin", ""));
	CHECK(refused(&w, "the catalog has another node with the name " OURS));
	CHECK(!sharing_node_is_idle(&w.s, &w.arena));
	deregister(&w, OURS, "", "");
	CHECK(on("begin", ""));
	world_deinit(&w);
}

static void
sharing_ends_after_its_last_instance(void)
{
	begin();
	CHECK(on("wind-down", "") && !on("wind-down", ""));
	CHECK_EQ(mode(), SHARING_ENDING);
	CHECK(!submit("register", instance("b", "d", "")));
	CHECK(!submit("adopt", instance("b", "d", "")));
	CHECK(submit("register", instance("a", "c", "")));
	CHECK(!on("end", ""));
	CHECK(on("begin", ""));
	CHECK_EQ(mode(), SHARING_ON);
	session_put(&w, SESSION_ID, OURS, "", "");
	CHECK(on("wind-down", "") && on("deregister", "a") && on("end", ""));
	CHECK_EQ(mode(), SHARING_OFF);
	CHECK(!sharing_node_is_idle(&w.s, &w.arena));
	session_end_of(&w, SESSION_ID);
	CHECK(sharing_node_is_idle(&w.s, &w.arena));
	CHECK(on("begin", "")); /* on the node that was left behind */
	world_deinit(&w);
}

/* --- Registrations. --- */

static void
registering_again_keeps_the_result(void)
{
	struct shared_entry e;
	uint64_t index;

	begin();
	index = HEALTH_INDEX(&w, "web");
	e = instance("a", "c", "critical");
	e.server = T("s2");
	CHECK(submit("register", e));
	CHECK(shows(OURS, "c", "passing"));
	CHECK_EQ(HEALTH_INDEX(&w, "web"), index);
	CHECK_EQ(records(), 3);
	CHECK(slice_is(
	    sharing_find(&w.s, &w.arena, SHARED_OF_SERVICE, SHARED_NODE, T("a"))
		->server,
	    "s2"));
	ttl.ttl = SECONDS(20);
	CHECK(submit("register", e));
	CHECK_EQ(read_of("a").checks.items[0].type->ttl.ns, ttl.ttl.ns);
	world_deinit(&w);
}

static void
other_checks_follow_or_are_replaced(void)
{
	struct shared_entry e;

	begin();
	e = instance("a", "d", "");
	e.service->service = T("db");
	CHECK(submit("register", e));
	CHECK(slice_is(check_at(OURS, "c")->service_name, "db"));
	CHECK(shows(OURS, "c", "passing") && shows(OURS, "d", "critical"));
	e.replaces_checks = true;
	CHECK(submit("register", e));
	CHECK(shows(OURS, "c", "") && shows(OURS, "d", "critical"));
	CHECK_EQ(records(), 3);
	world_deinit(&w);
}

static void
a_registration_may_change_the_spelling(void)
{
	begin();
	CHECK(submit("register", instance("A", "d", "")));
	CHECK(read_of("a").service == NULL);
	CHECK_EQ(read_of("A").checks.count, 2);
	CHECK(slice_is(check_at(OURS, "c")->service_id, "A"));
	CHECK(on("deregister", "a") && !on("deregister", "a"));
	CHECK_EQ(records(), 1);
	world_deinit(&w);
}

static void
checks_are_added_and_removed(void)
{
	struct shared_entry e;

	begin();
	CHECK(!submit("add-check", instance("b", "d", "")));
	e = instance("a", "d", "");
	CHECK(submit("add-check", e));
	CHECK_EQ(read_of("a").checks.count, 2);
	CHECK(on("remove-check", "d") && !on("remove-check", "d"));
	CHECK(!on("remove-check", "clusterHealth"));
	e.checks.items[0].type = NULL;
	CHECK(!submit("add-check", e) && w.result.is_refused);
	CHECK_EQ(records(), 3);
	world_deinit(&w);
}

static void
maintenance_keeps_its_first_reason(void)
{
	const char *id = "_service_maintenance:a";

	begin();
	CHECK(submit("add-check", instance("a", id, "passing")));
	CHECK(maintain("first") && maintain("second"));
	CHECK(submit("register", instance("a", "c", "")));
	CHECK(slice_is(check_at(OURS, id)->notes, "first"));
	report(id, check_at(OURS, id)->indexes.create_index, "passing");
	CHECK(shows(OURS, id, "critical"));
	CHECK_EQ(records(), 3);
	CHECK(on("resume", "a") && on("resume", "a") && !on("resume", "b"));
	CHECK(shows(OURS, id, ""));
	world_deinit(&w);
}

/* --- Results. --- */

static void
a_report_changes_only_its_own_check(void)
{
	uint64_t created;

	begin();
	created = w.index;
	report("c", created, "passing");
	report("c", created, "");
	report("unknown", created, "critical");
	report("clusterHealth", created - 1, "critical");
	CHECK(shows(OURS, "c", "passing"));
	CHECK_EQ(check_at(OURS, "c")->indexes.modify_index, created);
	session_put(&w, SESSION_ID, OURS, "c", "");
	report("c", created, "critical");
	CHECK(shows(OURS, "c", "critical"));
	CHECK_EQ(state_count(&w.s, TABLE_SESSIONS), 0);
	CHECK(on("deregister", "a"));
	CHECK(submit("register", instance("a", "c", "passing")));
	report("c", created, "critical");
	CHECK(shows(OURS, "c", "passing"));
	world_deinit(&w);
}

static void
only_a_critical_instance_is_reaped(void)
{
	uint64_t created;

	begin();
	created = w.index;
	mark_set(OURS, "a");
	CHECK(!on("reap", "a"));
	report("c", created, "critical");
	CHECK(on("reap", "a") && !on("reap", "a"));
	CHECK_EQ(records(), 1);
	world_deinit(&w);
}

/* --- Other entries. --- */

static void
records_go_with_their_rows(void)
{
	begin();
	deregister(&w, OURS, "", "C");
	CHECK_EQ(records(), 2);
	CHECK(submit("register", instance("a", "c", "")));
	deregister(&w, "Shared-Services", "a", "");
	CHECK_EQ(records(), 1);
	CHECK(submit("register", instance("a", "c", "")));
	transact(
	    (struct txn_op){ .check = &(struct txn_check_op){ T("delete"),
				 { .node = T(OURS), .check_id = T("c") } } });
	CHECK_EQ(records(), 2);
	transact((struct txn_op){
	    .service = &(struct txn_service_op){
		.verb = T("delete"), .node = T(OURS), .service.id = T("a") } });
	CHECK_EQ(records(), 1);
	world_deinit(&w);
}

static void
rows_of_the_catalog_are_not_shared(void)
{
	begin();
	service_put(&w, OURS, "b", "web", 80);
	check_put(&w, OURS, "d", "b", "critical");
	CHECK(is_at(OURS, "b") && read_of("b").service == NULL);
	CHECK(!on("deregister", "b") && !on("reap", "b"));
	CHECK(!on("remove-check", "d"));
	service_put(&w, "s1", "a", "web", 80);
	check_put(&w, "s1", "c", "a", "passing");
	deregister(&w, "s1", "", "");
	CHECK_EQ(records(), 3);
	world_deinit(&w);
}

/* Otherwise nobody would run the check, or sharing could never end. */
static void
the_catalog_cannot_part_a_row_from_its_record(void)
{
	begin();
	service_put(&w, OURS, "b", "web", 80);
	check_put(&w, OURS, "c", "b", "passing");
	CHECK(w.result.is_refused);
	check_put(&w, OURS, "c", "A", "passing");
	CHECK(w.result.is_refused);
	check_put(&w, OURS, "C", "a", "passing");
	CHECK(w.result.is_refused);
	service_put(&w, OURS, "A", "web", 81);
	CHECK(w.result.is_refused);
	service_put(&w, OURS, "a", "web", 81);
	CHECK(!w.result.is_refused);
	check_put(&w, OURS, "c", "a", "warning");
	CHECK(shows(OURS, "c", "warning"));
	CHECK(on("deregister", "a") && on("wind-down", "") && on("end", ""));
	world_deinit(&w);
}

static void
the_node_cannot_be_damaged(void)
{
	begin();
	deregister(&w, "SHARED-services", "", "");
	CHECK(refused(&w, KEPT));
	deregister(&w, OURS, "", "clusterHealth");
	CHECK(refused(&w, KEPT));
	check_put(&w, OURS, "clusterHealth", "", "critical");
	CHECK(refused(&w, KEPT));
	check_put(&w, OURS, "serfHealth", "", "passing");
	CHECK(refused(&w, KEPT));
	apply(&w, FSM_REGISTER, &register_request_type,
	    &(struct register_request){
		.id = T(SESSION_ID), .node = T(OURS), .address = T("::2") });
	CHECK(refused(&w, KEPT));
	transact((struct txn_op){ .node = &(struct txn_node_op){
				      T("delete"), { .node = T(OURS) } } });
	CHECK(refused(&w, KEPT));
	CHECK(entry(&w, "key") == NULL);
	CHECK(!submit("register", instance("b", "clusterHealth", "passing")));
	CHECK(refused(&w, KEPT));
	CHECK(shows(OURS, "c", "passing") && !is_at(OURS, "b"));
	CHECK_EQ(records(), 3);
	world_deinit(&w);
}

/* --- Moves. --- */

static void
copy_put(const char *server, const char *status)
{
	service_put(&w, server, "b", "web", 80);
	check_put(&w, server, "d", "b", status);
}

static bool
adopt(const char *server, const char *status)
{
	struct shared_entry e = instance("b", "d", status);

	e.server = T(server);
	return (submit("adopt", e));
}

static void
copies_become_one_and_a_good_status_wins(void)
{
	begin();
	copy_put("s1", "critical");
	copy_put("s2", "passing");
	copy_put("s3", "critical");
	CHECK(adopt("s1", "critical") && shows(OURS, "d", "critical"));
	CHECK(adopt("s2", "passing") && shows(OURS, "d", "passing"));
	CHECK(adopt("s3", "critical") && shows(OURS, "d", "passing"));
	CHECK(adopt("s3", "critical")); /* its answer was lost */
	CHECK(!adopt(OURS, "passing") && is_at(OURS, "b"));
	CHECK_EQ(state_count(&w.s, TABLE_SERVICES), 2);
	CHECK_EQ(records(), 5);
	world_deinit(&w);
}

static void
a_taken_id_is_not_adopted(void)
{
	struct shared_entry e;

	begin();
	copy_put("s1", "passing");
	CHECK(!submit("adopt", instance("b", "c", "passing")));
	CHECK(refused(&w, "another shared instance has the check ID \"c\""));
	e = instance("a", "d", "passing");
	e.service->port = 81;
	CHECK(!submit("adopt", e));
	CHECK(
	    refused(&w, "another shared instance already has this service ID"));
	CHECK(is_at("s1", "b") && !is_at(OURS, "b"));
	world_deinit(&w);
}

static void
the_ids_of_the_servers_are_reserved(void)
{
	begin();
	CHECK(!submit("register", instance("Consul", "d", "passing")));
	CHECK(refused(&w, "the ID \"Consul\" is reserved for the servers, so "
			  "a shared instance cannot use it"));
	CHECK(!submit("register", instance("b", "serfHealth", "critical")));
	CHECK(!submit("adopt", instance("b", "serfhealth", "critical")));
	CHECK(!submit("add-check", instance("a", "serfHealth", "critical")));
	CHECK_EQ(records(), 3);
	world_deinit(&w);
}

static void
an_unchanged_instance_is_released(void)
{
	struct shared_entry e;

	begin();
	CHECK(maintain("why"));
	CHECK(!release("a"));
	CHECK(on("wind-down", ""));
	e = instance("a", "", "");
	CHECK(!submit("release", e));
	e.service = read_of("a").service;
	e.server = T(OURS);
	CHECK(!submit("release", e));
	e.server = T("unknown");
	CHECK(!submit("release", e) && w.result.is_refused);
	CHECK(release("a") && release("a") && !release("b"));
	CHECK(is_at("s1", "a") && !is_at(OURS, "a"));
	CHECK(shows("s1", "c", "passing"));
	CHECK(shows("s1", "_service_maintenance:a", "critical"));
	CHECK(on("end", ""));
	world_deinit(&w);
}

static void
a_session_holds_its_instance_in_place(void)
{
	begin();
	copy_put("s1", "passing");
	session_put(&w, SESSION_ID, "s1", "d", "");
	CHECK(!adopt("s1", "passing"));
	CHECK(refused(&w, "the instance cannot be shared (registered with the "
			  "cluster instead of one agent), because a session "
			  "depends on its checks"));
	session_end_of(&w, SESSION_ID);
	CHECK(adopt("s1", "passing"));
	session_put(&w, SESSION_ID, OURS, "d", "");
	CHECK(submit("register", instance("b", "d", "critical")));
	CHECK(on("wind-down", "") && !release("b") && release("a"));
	CHECK_EQ(state_count(&w.s, TABLE_SESSIONS), 1);
	session_end_of(&w, SESSION_ID);
	CHECK(release("b"));
	world_deinit(&w);
}

static void
a_traffic_mark_moves_with_its_instance(void)
{
	const char *id = "_service_drain:b";
	struct shared_entry e;

	begin();
	copy_put("s1", "passing");
	mark_set("s1", "b");
	CHECK(adopt("s1", "passing"));
	CHECK(shows(OURS, id, "critical") && shows("s1", id, ""));
	CHECK_EQ(read_of("b").checks.count, 1);
	CHECK(!on("remove-check", id));
	CHECK(!submit("add-check", instance("b", id, "passing")));
	e = instance("b", "d", "");
	e.replaces_checks = true;
	CHECK(submit("register", e) && shows(OURS, id, "critical"));
	CHECK(on("wind-down", "") && release("b"));
	CHECK(shows("s1", id, "critical") && shows(OURS, id, ""));
	CHECK_EQ(state_count(&w.s, TABLE_TRAFFIC_MARKS), 1);
	world_deinit(&w);
}

/* --- Snapshots. --- */

static void
a_snapshot_has_the_definitions(void)
{
	struct state twin;

	begin();
	CHECK(on("wind-down", ""));
	twin_restore(&w.s, &w.s);
	CHECK_EQ(mode(), SHARING_ENDING);
	CHECK(type_equal(
	    &check_type_type, read_of("a").checks.items[0].type, &ttl));
	twin_restore(&twin, &w.s);
	CHECK(submit("register", instance("a", "c", "")));
	CHECK(digests_are_equal(&w.s, &twin));
	ttl.ttl = SECONDS(20);
	CHECK(submit("register", instance("a", "c", "")));
	CHECK(!digests_are_equal(&w.s, &twin));
	state_deinit(&twin);
	world_deinit(&w);
}

/* --- Malformed entries. --- */

static void
malformed_entries_are_refused(void)
{
	struct shared_entry e;

	begin();
	CHECK(!on("", "a") && refused(&w, "Invalid shared operation ''"));
	CHECK(!on("register", "a") && refused(&w, "Missing service"));
	CHECK(!on("adopt", "a") && refused(&w, "Missing service"));
	CHECK(!on("release", "a") && refused(&w, "Missing service"));
	CHECK(!submit("register", instance("", "d", "")));
	CHECK(refused(&w, "Missing service"));
	e = instance("b", "d", "");
	e.service->service = T("");
	CHECK(!submit("register", e) && refused(&w, "Missing service"));
	CHECK(!submit("register", instance("b", "", "")));
	CHECK(w.result.is_refused && !is_at(OURS, "b"));
	CHECK(!submit("add-check", instance("a", "", "")));
	CHECK(!on("deregister", "") && !on("remove-check", ""));
	CHECK(!on("reap", "") && !on("resume", "") && !on("maintain", ""));
	CHECK_EQ(records(), 3);
	world_deinit(&w);
}

/* Each bit leaves out one part, but the last lets sharing wind down. */
static void
partial_submit(const char *op, unsigned bits)
{
	struct shared_entry e =
	    instance(bits & 1 ? "" : "a", bits & 2 ? "" : "c", "");

	e.service->indexes.modify_index = w.index;
	if (bits & 4)
		e.service = NULL;
	if (bits & 8)
		e.checks.items[0].type = NULL;
	if (bits & 16)
		e.server = T("");
	if (bits & 32)
		CHECK(on("wind-down", ""));
	if (!submit(op, e))
		CHECK_EQ(w.s.change_count, 0);
}

static void
no_missing_part_damages_the_state(void)
{
	static const char *const ops[] = { "begin", "wind-down", "end",
		"register", "deregister", "add-check", "remove-check",
		"maintain", "resume", "adopt", "release", "report", "reap" };

	for (size_t i = 0; i < COUNT_OF(ops); i++)
		for (unsigned bits = 0; bits < 64; bits++) {
			begin();
			partial_submit(ops[i], bits);
			CHECK(shows(OURS, "clusterHealth", "passing"));
			deregister(&w, OURS, "a", "");
			CHECK_EQ(records(), 1);
			world_deinit(&w);
		}
}

int
main(void)
{
	RUN(nothing_is_shared_while_it_is_off);
	RUN(sharing_ends_after_its_last_instance);
	RUN(registering_again_keeps_the_result);
	RUN(other_checks_follow_or_are_replaced);
	RUN(a_registration_may_change_the_spelling);
	RUN(checks_are_added_and_removed);
	RUN(maintenance_keeps_its_first_reason);
	RUN(a_report_changes_only_its_own_check);
	RUN(only_a_critical_instance_is_reaped);
	RUN(records_go_with_their_rows);
	RUN(rows_of_the_catalog_are_not_shared);
	RUN(the_catalog_cannot_part_a_row_from_its_record);
	RUN(the_node_cannot_be_damaged);
	RUN(copies_become_one_and_a_good_status_wins);
	RUN(a_taken_id_is_not_adopted);
	RUN(the_ids_of_the_servers_are_reserved);
	RUN(an_unchanged_instance_is_released);
	RUN(a_session_holds_its_instance_in_place);
	RUN(a_traffic_mark_moves_with_its_instance);
	RUN(a_snapshot_has_the_definitions);
	RUN(malformed_entries_are_refused);
	RUN(no_missing_part_damages_the_state);
	return (tap_done());
}
