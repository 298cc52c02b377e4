/* What a restore makes of the shared instances of the present state and of a
 * backup. */
#include "catalogd/core/catalog/traffic_mark.h"
#include "catalogd/core/restore/restore_shared.h"
#include "catalogd/core/sharing/sharing.h"
#include "fixture.h"
#include "twin.h"

#define OURS   "shared-services"
#define HELD   "_service_maintenance:"
#define FIRST  "00000000-0000-4000-8000-000000000001"
#define SECOND "00000000-0000-4000-8000-000000000002"
#define THIRD  "00000000-0000-4000-8000-000000000003"
#define MANY   10000

static struct world now, old; /* the present state, and the backup */
static struct state result;
static struct buf lines;
static bool is_own;

/* --- States. --- */

static void
worlds_init(void)
{
	world_init(&now);
	world_init(&old);
	state_init(&result);
	now.index = 1000;
	is_own = false;
}

static void
worlds_deinit(void)
{
	world_deinit(&now);
	world_deinit(&old);
	state_deinit(&result);
	buf_deinit(&lines);
}

static void
submit(struct world *w, const char *op, struct shared_entry e)
{
	e.op = T(op);
	apply(w, FSM_SHARED | FSM_IGNORE_UNKNOWN, &shared_entry_type, &e);
	CHECK(!w->result.is_refused && answered_true(w));
}

static void
both_begin(void)
{
	worlds_init();
	submit(&now, "begin", (struct shared_entry){});
	submit(&old, "begin", (struct shared_entry){});
}

/* Register an instance with a passing TTL check, unless that is NULL. */
static void
share(struct world *w, const char *name, const char *id, const char *address,
    const char *check)
{
	struct check_type ttl = {};
	struct node_service service = {
		.id = T(id), .service = T(name), .address = T(address)
	};
	struct shared_check c = { .type = &ttl,
		.check = { .check_id = T(check != NULL ? check : ""),
		    .status = PASSING } };

	submit(w, "register",
	    (struct shared_entry){ .service = &service,
		.checks = { &c, check != NULL },
		.server = T("s1") });
}

/* Register an instance of "web" on a node, which becomes a server. */
static void
keep_at(struct world *w, const char *node, const char *id, const char *address)
{
	struct node_service service = {
		.id = T(id), .service = T("web"), .address = T(address)
	};

	service_put(w, node, "consul", "consul", 8300);
	apply(w, FSM_REGISTER, &register_request_type,
	    &(struct register_request){ .node = T(node),
		.skip_node_update = true,
		.service = &service });
	check_put(w, node, id, id, "passing");
}

static void
record_put(struct world *w, struct shared_record record)
{
	state_put(&w->s, row_of_plain(TABLE_SHARED, &record));
}

/* Make a row one that was registered under another ID. */
static void
give(struct world *w, struct slice kind, const char *id, const char *given)
{
	struct shared_record record =
	    *sharing_find(&w->s, &w->arena, kind, SHARED_NODE, T(id));

	record.given_id = T(given);
	record.owner = T("10.0.0.9");
	record_put(w, record);
}

static void
mark_set(struct world *w, const char *node, const char *id)
{
	apply(w, FSM_TRAFFIC_MARK | FSM_IGNORE_UNKNOWN,
	    &traffic_mark_entry_type,
	    &(struct traffic_mark_entry){
		T("set"), { .node = T(node),
			      .service_id = T(id),
			      .service_name = T("web") } });
	CHECK(!w->result.is_refused);
}

static void
lock(struct world *w, const char *session, const char *check, const char *key)
{
	session_put(w, session, OURS, check, "release");
	kv_do(w, "lock", key, "held", session);
	CHECK(answered_true(w));
}

/* The leader goes on with the result, and the others load a snapshot of it. */
static void
restore(bool is_configured)
{
	const struct running r = { &now.s, &result, is_configured, is_own };

	state_deinit(&result);
	twin_restore(&result, &old.s);
	buf_reset(&lines);
	CHECK(restore_shared_applies(&r));
	restore_shared_keep(&r, &lines);
	CHECK(digest_survives_snapshot(&result));
}

/* --- Reads of the result. --- */

static bool
is_at(const char *node, const char *id)
{
	return (service_find(&result, &now.arena, T(node), T(id)) != NULL);
}

static const struct check_row *
check_of(const struct state *s, const char *id)
{
	static const struct check_row none;
	const struct row *row = check_find(s, &now.arena, SHARED_NODE, T(id));

	return (row != NULL ? CHECK_OF(row) : &none);
}

/* The empty status stands for a missing check. */
static bool
shows(const char *id, const char *status)
{
	return (slice_is(check_of(&result, id)->status, status));
}

static bool
says(const char *text)
{
	return (strstr(buf_text(&lines), text) != NULL);
}

static const struct shared_record *
record_of(struct slice kind, const char *id)
{
	return (sharing_find(&result, &now.arena, kind, SHARED_NODE, T(id)));
}

static bool
has_session(const char *id)
{
	struct row *row;

	return (
	    session_find(&result, T(id), &row, NULL) == ERR_OK && row != NULL);
}

static bool
is_locked(const char *key)
{
	return (KV_OF(kv_find(&result, T(key)))->session.size > 0);
}

/* Returns whether an instance has the same rows, indexes and definitions. */
static bool
is_unchanged(const char *id)
{
	struct shared_instance before =
	    sharing_instance_of(&now.s, &now.arena, SHARED_NODE, T(id));
	struct shared_instance after =
	    sharing_instance_of(&result, &now.arena, SHARED_NODE, T(id));

	return (before.service != NULL &&
		type_equal(&shared_instance_type, &before, &after));
}

/* --- Cases. --- */

static void
a_cluster_without_sharing_is_left_alone(void)
{
	worlds_init();
	CHECK(!restore_shared_applies(
	    &(struct running){ &now.s, &old.s, false, true }));
	worlds_deinit();
}

static void
running_instances_stay_and_others_must_pass(void)
{
	both_begin();
	share(&old, "web", "both", "10.0.0.1", "stale");
	share(&old, "web", "gone", "10.0.0.2", "gone");
	kv_do(&old, "set", "color", "old", "");
	share(&now, "web", "both", "10.0.0.1", "both");
	share(&now, "web", "new", "10.0.0.3", "new");
	restore(true);
	CHECK(is_unchanged("both") && is_unchanged("new"));
	CHECK(check_of(&result, "both")->has_passed);
	CHECK(
	    shows("stale", "") && record_of(SHARED_OF_CHECK, "stale") == NULL);
	CHECK(shows("gone", "critical") &&
	      !check_of(&result, "gone")->has_passed);
	CHECK(record_of(SHARED_OF_CHECK, "gone") != NULL);
	CHECK(kv_find(&result, T("color")) != NULL);
	CHECK(says("kept running instances: 2\n") && says("checks pass: 1\n"));
	worlds_deinit();
}

static void
an_instance_without_a_check_waits_unless_it_is_alone(void)
{
	both_begin();
	share(&old, "web", "bare", "10.0.0.1", NULL);
	share(&old, "db", "db1", "10.0.0.2", NULL);
	share(&old, "db", "db2", "10.0.0.3", NULL);
	share(&old, "mail", "mail", "10.0.0.4", NULL);
	service_put(&now, "c1", "mail", "mail", 25);
	share(&now, "web", "new", "10.0.0.5", NULL);
	restore(true);
	CHECK(shows(HELD "bare", "critical") && shows(HELD "mail", "critical"));
	CHECK(slice_is(check_of(&result, HELD "bare")->type, "maintenance"));
	CHECK(is_at(OURS, "db1") && shows(HELD "db1", ""));
	CHECK(is_at(OURS, "db2") && shows(HELD "db2", ""));
	CHECK(is_unchanged("new"));
	CHECK(says("\"bare\" of \"web\" at \"10.0.0.1\"") && says("\"db2\""));
	worlds_deinit();
}

static void
a_second_restore_changes_no_instance(void)
{
	both_begin();
	share(&old, "web", "bare", "10.0.0.1", NULL);
	share(&old, "web", "gone", "10.0.0.2", "gone");
	share(&now, "web", "new", "10.0.0.3", "new");
	restore(true);
	state_deinit(&now.s);
	twin_restore(&now.s, &result);
	now.index = result.index;
	submit(&now, "resume", (struct shared_entry){ .id = T("bare") });
	restore(true);
	CHECK(is_unchanged("bare") && is_unchanged("gone"));
	CHECK(shows(HELD "bare", "") && digests_are_equal(&result, &now.s));
	worlds_deinit();
}

static void
a_replica_is_found_under_either_id(void)
{
	both_begin();
	share(&old, "web", "web", "10.0.0.1", "ttl");
	share(&old, "api", "api@10.0.0.3", "10.0.0.3", NULL);
	give(&old, SHARED_OF_SERVICE, "api@10.0.0.3", "api");
	share(&now, "web", "web@10.0.0.1", "10.0.0.1", "ttl@10.0.0.1");
	give(&now, SHARED_OF_SERVICE, "web@10.0.0.1", "web");
	share(&now, "api", "api", "10.0.0.3", NULL);
	restore(true);
	CHECK(digests_are_equal(&result, &now.s) && !says("only in"));
	worlds_deinit();
}

static void
no_id_of_a_running_instance_is_taken(void)
{
	both_begin();
	share(&now, "web", "a", "10.0.0.1", "ca");
	share(&now, "web", "b@10.0.0.2", "10.0.0.2", "cb@10.0.0.2");
	give(&now, SHARED_OF_SERVICE, "b@10.0.0.2", "b");
	give(&now, SHARED_OF_CHECK, "cb@10.0.0.2", "cb");
	share(&now, "web", "c", "10.0.0.3", HELD "bare");
	share(&old, "web", "A", "10.0.1.1", NULL);
	share(&old, "web", "b", "10.0.1.2", NULL);
	share(&old, "web", "a@10.0.1.3", "10.0.1.3", NULL);
	give(&old, SHARED_OF_SERVICE, "a@10.0.1.3", "a");
	share(&old, "web", "x", "10.0.1.4", "ca");
	share(&old, "web", "y", "10.0.1.5", "cb");
	share(&old, "web", "bare", "10.0.1.6", NULL);
	restore(true);
	CHECK(digests_are_equal(&result, &now.s));
	CHECK(says("their ID is already in use: 6\n") &&
	      says("\"y\" of \"web\""));
	worlds_deinit();
}

static void
an_id_that_is_too_long_to_hold_is_left_out(void)
{
	char id[NAME_BYTES_MAX + 1] = {};

	memset(id, 'x', NAME_BYTES_MAX);
	both_begin();
	share(&old, "web", id, "10.0.0.1", NULL);
	share(&now, "web", "new", "10.0.0.2", NULL);
	restore(true);
	CHECK(digests_are_equal(&result, &now.s) && says("are skipped"));
	worlds_deinit();
}

static void
traffic_marks_are_the_present_ones(void)
{
	both_begin();
	share(&old, "web", "back", "10.0.0.1", "back");
	share(&old, "web", "gone", "10.0.0.2", "gone");
	share(&old, "web", "away", "10.0.0.3", "away");
	mark_set(&old, OURS, "back");
	mark_set(&old, OURS, "gone");
	share(&now, "web", "back", "10.0.0.1", "back");
	share(&now, "web", "out", "10.0.0.4", "out");
	share(&now, "web", "away", "10.0.0.3", "away");
	mark_set(&now, OURS, "out");
	mark_set(&now, OURS, "away");
	deregister(&now, OURS, "away", "");
	restore(true);
	CHECK(shows(TRAFFIC_MARK_CHECK "back", ""));
	CHECK(shows(TRAFFIC_MARK_CHECK "out", "critical"));
	CHECK(shows(TRAFFIC_MARK_CHECK "gone", "critical"));
	CHECK(shows(TRAFFIC_MARK_CHECK "away", "critical"));
	CHECK_EQ(state_count(&result, TABLE_TRAFFIC_MARKS), 3);
	worlds_deinit();
}

static void
a_session_stays_if_both_states_have_it(void)
{
	both_begin();
	share(&old, "web", "web", "10.0.0.1", "ttl");
	share(&old, "web", "gone", "10.0.0.2", "gone");
	lock(&old, FIRST, "ttl", "kept");
	lock(&old, SECOND, "ttl", "ended");
	lock(&old, THIRD, "gone", "dead");
	share(&now, "web", "web@10.0.0.1", "10.0.0.1", "ttl@10.0.0.1");
	give(&now, SHARED_OF_SERVICE, "web@10.0.0.1", "web");
	lock(&now, FIRST, "ttl@10.0.0.1", "kept");
	restore(true);
	CHECK(has_session(FIRST) && is_locked("kept"));
	CHECK(sessions_depend_on(
	    &result, &now.arena, SHARED_NODE, T("ttl@10.0.0.1")));
	CHECK(!has_session(SECOND) && !is_locked("ended"));
	CHECK(!has_session(THIRD) && !is_locked("dead"));
	worlds_deinit();
}

static void
no_session_outlasts_its_check(void)
{
	both_begin();
	share(&old, "web", "web", "10.0.0.1", "ttl");
	lock(&old, FIRST, "ttl", "key");
	share(&now, "web", "new", "10.0.0.2", NULL);
	state_put(&now.s, row_of_session(SESSION_OF(
			      state_first(&old.s, ORDER_SESSIONS, SLICE("")))));
	restore(true);
	CHECK(!has_session(FIRST) && !is_locked("key"));
	worlds_deinit();
}

static void
a_backup_from_before_sharing_loses_its_copies(void)
{
	worlds_init();
	keep_at(&old, "s1", "a", "10.0.0.1");
	keep_at(&old, "s2", "a", "10.0.0.1");
	keep_at(&old, "s3", "a", "10.0.0.2");
	mark_set(&old, "s1", "a");
	check_put(&old, OURS, "foreign", "", "critical");
	submit(&now, "begin", (struct shared_entry){});
	share(&now, "web", "a", "10.0.0.1", "a");
	restore(true);
	CHECK_EQ(sharing_mode(&result, &now.arena), SHARING_ON);
	CHECK(is_unchanged("a") && !is_at("s1", "a") && !is_at("s2", "a"));
	CHECK(is_at("s3", "a"));
	CHECK(shows("clusterHealth", "passing") && shows("foreign", ""));
	CHECK_EQ(state_count(&result, TABLE_TRAFFIC_MARKS), 0);
	worlds_deinit();
}

static void
a_new_cluster_takes_the_backup_as_it_is(void)
{
	both_begin();
	share(&old, "web", "a", "10.0.0.1", "a");
	share(&old, "web", "bare", "10.0.0.2", NULL);
	lock(&old, FIRST, "a", "key");
	restore(true);
	CHECK(digests_are_equal(&result, &old.s) && lines.size == 0);
	worlds_deinit();
}

static void
a_cluster_that_has_saved_the_backup_is_not_new(void)
{
	both_begin();
	share(&old, "web", "a", "10.0.0.1", "a");
	is_own = true;
	restore(true);
	CHECK(shows("a", "critical"));
	worlds_deinit();
}

static void
the_mode_is_the_present_one(void)
{
	worlds_init();
	submit(&old, "begin", (struct shared_entry){});
	share(&old, "web", "a", "10.0.0.1", "a");
	restore(false);
	CHECK_EQ(sharing_mode(&result, &now.arena), SHARING_ENDING);
	CHECK(shows("a", "passing"));
	submit(&old, "wind-down", (struct shared_entry){});
	restore(true);
	CHECK_EQ(sharing_mode(&result, &now.arena), SHARING_ON);
	submit(&now, "begin", (struct shared_entry){});
	restore(false);
	CHECK_EQ(sharing_mode(&result, &now.arena), SHARING_ON);
	worlds_deinit();
}

static void
instances_that_have_returned_stay_with_their_server(void)
{
	worlds_init();
	service_put(&old, "s1", "consul", "consul", 8300);
	submit(&old, "begin", (struct shared_entry){});
	share(&old, "web", "a", "10.0.0.1", "a");
	share(&old, "web", "gone", "10.0.0.2", "gone");
	keep_at(&now, "s1", "a", "10.0.0.1");
	keep_at(&now, "s1", "new", "10.0.0.3");
	keep_at(&now, "s9", "far", "10.0.0.4");
	mark_set(&now, "s1", "new");
	restore(false);
	CHECK(is_at("s1", "a") && is_at("s1", "new") && !is_at(OURS, "a"));
	CHECK(shows("gone", "critical") && !is_at("s9", "far"));
	CHECK_EQ(state_count(&result, TABLE_TRAFFIC_MARKS), 1);
	CHECK_EQ(sharing_mode(&result, &now.arena), SHARING_ENDING);
	worlds_deinit();
}

static void
tombstones_are_the_present_ones(void)
{
	struct shared_record gone = { .kind = SHARED_GONE_SERVICE,
		.id = T("01"),
		.given_id = T("web"),
		.owner = T("10.0.0.1") };

	both_begin();
	record_put(&old, gone);
	record_put(&old, (struct shared_record){
			     .kind = SHARED_OF_NODE, .has_replicas = true });
	gone.id = T("02");
	record_put(&now, gone);
	share(&now, "web", "a", "10.0.0.2", NULL);
	restore(true);
	CHECK(record_of(SHARED_GONE_SERVICE, "01") == NULL);
	CHECK(record_of(SHARED_GONE_SERVICE, "02") != NULL);
	CHECK(record_of(SHARED_OF_NODE, "")->has_replicas);
	worlds_deinit();
}

static void
watches_see_a_higher_index(void)
{
	both_begin();
	share(&old, "web", "gone", "10.0.0.1", "gone");
	share(&old, "db", "db", "10.0.0.2", NULL);
	share(&old, "api", "web", "10.0.0.3", NULL);
	share(&now, "web", "web", "10.0.0.4", "web");
	restore(true);
	CHECK_EQ(
	    index_of_service(&result, T("web"), true, true), now.index + 1);
	CHECK_EQ(index_of_service(&result, T("db"), true, true), now.index + 1);
	CHECK_EQ(
	    index_of_service(&result, T("api"), false, true), now.index + 1);
	CHECK_EQ(index_of_catalog(&result, false), now.index + 1);
	worlds_deinit();
}

static void
a_long_list_is_cut(void)
{
	both_begin();
	for (unsigned i = 0; i < MANY; i++) {
		char id[32];

		snprintf(id, sizeof(id), "old%u", i);
		share(&old, "web", id, "10.0.0.1", NULL);
		snprintf(id, sizeof(id), "new%u", i);
		share(&now, "web", id, "10.0.0.2", id);
	}
	restore(true);
	CHECK_EQ(state_count(&result, TABLE_SERVICES), 2 * MANY);
	CHECK_EQ(state_count(&result, TABLE_CHECKS), 2 * MANY + 1);
	CHECK(says("they have no check: 10000\n") && says("and 9900 more\n"));
	worlds_deinit();
}

int
main(void)
{
	RUN(a_cluster_without_sharing_is_left_alone);
	RUN(running_instances_stay_and_others_must_pass);
	RUN(an_instance_without_a_check_waits_unless_it_is_alone);
	RUN(a_second_restore_changes_no_instance);
	RUN(a_replica_is_found_under_either_id);
	RUN(no_id_of_a_running_instance_is_taken);
	RUN(an_id_that_is_too_long_to_hold_is_left_out);
	RUN(traffic_marks_are_the_present_ones);
	RUN(a_session_stays_if_both_states_have_it);
	RUN(no_session_outlasts_its_check);
	RUN(a_backup_from_before_sharing_loses_its_copies);
	RUN(a_new_cluster_takes_the_backup_as_it_is);
	RUN(a_cluster_that_has_saved_the_backup_is_not_new);
	RUN(the_mode_is_the_present_one);
	RUN(instances_that_have_returned_stay_with_their_server);
	RUN(tombstones_are_the_present_ones);
	RUN(watches_see_a_higher_index);
	RUN(a_long_list_is_cut);
	return (tap_done());
}
