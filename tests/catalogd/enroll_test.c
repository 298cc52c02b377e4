/* The decisions of enrollment, and its records in the state machine. */
#include "catalogd/core/acl.h"
#include "catalogd/core/enrollment.h"
#include "catalogd/enroll/core/throttle.h"
#include "catalogd/enroll/core/verdict.h"
#include "fixture.h"
#include "twin.h"

#define ID	 "0123456789ab"
#define SECRET	 "00112233445566778899aabbccddeeff00112233"
#define OWN	 "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff"
#define OTHER	 "ff112233445566778899aabbccddeeff00112233445566778899aabbccddeeff"
#define ACCESSOR "11111111-1111-4111-8111-111111111111"

static struct world w;

static struct wall
at(int64_t seconds)
{
	return ((struct wall){ .seconds = seconds });
}

static struct join_token
token_until(int64_t seconds)
{
	return ((struct join_token){ .id = T(ID),
	    .role = ENROLL_CLIENT,
	    .expires = wire_time_of(at(seconds)),
	    .digest = enroll_digest(T(SECRET), &w.arena) });
}

static struct enrolled_machine
machine_of(const char *role, const char *secret)
{
	return ((struct enrolled_machine){ .name = T("web"),
	    .role = T(role),
	    .accessor_id = T(ACCESSOR),
	    .join_token = T(ID),
	    .digest = enroll_digest(T(secret), &w.arena) });
}

/* --- Decisions. --- */

static enum enroll_verdict
join(const struct enroll_facts *f, const char *token, const char *role,
    const char *secret)
{
	return (
	    enroll_judge_join(&(struct join_request){ .join_token = T(token),
				  .role = T(role),
				  .name = T("web"),
				  .secret = T(secret) },
		f));
}

static void
a_token_admits_its_role_until_it_expires(void)
{
	const char *right = "client." ID "." SECRET;
	struct join_token token;
	struct enroll_facts f = { .token = &token, .now = at(99) };

	world_init(&w);
	token = token_until(100);
	CHECK_EQ(join(&f, right, "client", OWN), ENROLL_NEW);
	CHECK_EQ(join(&f, right, "server", OWN), ENROLL_WRONG_ROLE);
	CHECK_EQ(join(&f, "server." ID "." SECRET, "server", OWN),
	    ENROLL_WRONG_ROLE);
	CHECK_EQ(join(&f, right, "client", ""), ENROLL_BAD_SECRET);
	f.has_node = true;
	CHECK_EQ(join(&f, right, "client", OWN), ENROLL_NAME_OF_NODE);
	f.now = at(100);
	CHECK_EQ(join(&f, right, "client", OWN), ENROLL_EXPIRED_TOKEN);
	CHECK(!enroll_token_is_obsolete(&token, at(100 + 7 * 86400 - 1)));
	CHECK(enroll_token_is_obsolete(&token, at(100 + 7 * 86400)));
	/* A wrong secret tells nothing of the token's state or of the name. */
	token.digest = enroll_digest(T("other"), &w.arena);
	CHECK_EQ(join(&f, right, "client", OWN), ENROLL_WRONG_TOKEN);
	token.digest = T("");
	CHECK_EQ(join(&f, right, "client", OWN), ENROLL_WRONG_TOKEN);
	world_deinit(&w);
}

static void
only_its_secret_speaks_for_a_machine(void)
{
	const char *right = "client." ID "." SECRET;
	struct enrolled_machine m;
	struct join_token token;
	struct enroll_facts f = { &token, &m, .has_acl_token = true };

	world_init(&w);
	token = token_until(100);
	m = machine_of("client", OWN);
	CHECK_EQ(join(&f, "", "client", OWN), ENROLL_KNOWN);
	CHECK_EQ(join(&f, "", "server", OWN), ENROLL_OTHER_ROLE);
	CHECK_EQ(join(&f, right, "client", OTHER), ENROLL_NAME_ENROLLED);
	CHECK_EQ(enroll_judge_certify(T(OWN), &f), ENROLL_KNOWN);
	CHECK_EQ(enroll_judge_certify(T(OTHER), &f), ENROLL_NOT_ENROLLED);
	f.has_acl_token = false;
	CHECK_EQ(join(&f, right, "client", OWN), ENROLL_TOKEN_DELETED);
	CHECK_EQ(enroll_judge_certify(T(OWN), &f), ENROLL_TOKEN_DELETED);
	m.role = ENROLL_SERVER;
	CHECK_EQ(enroll_judge_certify(T(OWN), &f), ENROLL_IS_SERVER);
	m.is_removed = true;
	CHECK_EQ(join(&f, "", "server", OWN), ENROLL_BAD_TOKEN);
	CHECK_EQ(join(&f, right, "client", OTHER), ENROLL_NAME_OF_SERVER);
	token.role = ENROLL_SERVER;
	CHECK_EQ(join(&f, right, "server", OTHER), ENROLL_NEW);
	world_deinit(&w);
}

static void
texts_have_one_form(void)
{
	static const char *const bad_tokens[] = { "", "..", "client." ID,
		"client." ID "." SECRET ".", "client." ID "0." SECRET,
		"Client." ID "." SECRET, "client.0123456789AB." SECRET,
		"client." ID "." SECRET "\n" };
	static const char *const bad_names[] = { "", "-a", "a_", "A", "a.b",
		"*", "a b", OWN };
	struct join_token_parts parts;

	for (size_t i = 0; i < COUNT_OF(bad_tokens); i++)
		CHECK(!join_token_parse(T(bad_tokens[i]), &parts));
	CHECK(join_token_parse(T("server." ID "." SECRET), &parts) &&
	      slice_is(parts.id, ID) && slice_is(parts.secret, SECRET));
	for (size_t i = 0; i < COUNT_OF(bad_names); i++)
		CHECK(!enroll_is_name(T(bad_names[i])));
	CHECK(enroll_is_name(T("ip-10-0_5")) && enroll_is_name(T("a")));
}

static void
an_absent_client_is_forgotten_by_a_settled_leader(void)
{
	struct enrolled_machine m = { .forget_after = SECONDS(7200) };
	const struct duration hour = SECONDS(3600);

	CHECK_EQ(enroll_judge_absence(&m, true, at(0), hour), UPKEEP_NOTHING);
	CHECK_EQ(
	    enroll_judge_absence(&m, false, at(0), hour), UPKEEP_MARK_ABSENT);
	m.absent_since = wire_time_of(at(1000));
	CHECK_EQ(enroll_judge_absence(&m, true, at(9000), hour),
	    UPKEEP_MARK_PRESENT);
	CHECK_EQ(
	    enroll_judge_absence(&m, false, at(8200), hour), UPKEEP_NOTHING);
	CHECK_EQ(
	    enroll_judge_absence(&m, false, at(8201), hour), UPKEEP_FORGET);
	CHECK_EQ(enroll_judge_absence(&m, false, at(99999), SECONDS(3599)),
	    UPKEEP_NOTHING);
	m.forget_after = SECONDS(0);
	CHECK_EQ(
	    enroll_judge_absence(&m, false, at(99999), hour), UPKEEP_NOTHING);
}

static size_t
admitted_count(struct throttle *t, const char *address, int64_t seconds)
{
	size_t count = 0;

	for (int i = 0; i < 100; i++)
		count += throttle_admits(
		    t, T(address), (struct instant){ SECONDS(seconds).ns });
	return (count);
}

static void
each_address_has_a_burst_and_then_a_rate(void)
{
	struct throttle t = { 0 };

	CHECK_EQ(admitted_count(&t, "10.0.0.1", 5), THROTTLE_BURST);
	CHECK_EQ(admitted_count(&t, "10.0.0.2", 5), THROTTLE_BURST);
	CHECK_EQ(admitted_count(&t, "10.0.0.1", 8), 3);
	CHECK_EQ(admitted_count(&t, "10.0.0.1", 9999), THROTTLE_BURST);
}

/* --- The state machine. --- */

static void
token_change(const char *op)
{
	apply(&w, FSM_JOIN_TOKEN | FSM_IGNORE_UNKNOWN, &join_token_entry_type,
	    &(struct join_token_entry){ T(op), token_until(100) });
}

static void
change(const char *op, struct enrolled_machine m)
{
	const struct machine_entry entry = { T(op), m,
		{ .accessor_id = T(ACCESSOR),
		    .secret_id = T("22222222-2222-4222-8222-222222222222") } };

	apply(
	    &w, FSM_MACHINE | FSM_IGNORE_UNKNOWN, &machine_entry_type, &entry);
}

static const struct enrolled_machine *
stored(void)
{
	return (machine_find(&w.s, &w.arena, T("WEB")));
}

static bool
has_acl_token(void)
{
	return (acl_find(&w.s, ACL_TOKENS, T(ACCESSOR)) != NULL);
}

static void
earlier_entries_can_void_a_join(void)
{
	world_init(&w);
	change("join", machine_of("client", OWN));
	CHECK(refused(&w, "the join token was just revoked"));
	token_change("set");
	node_put(&w, "Web", "10.0.0.1");
	change("join", machine_of("client", OWN));
	CHECK(refused(&w, "the name was just taken"));
	CHECK(stored() == NULL && !has_acl_token());
	deregister(&w, "Web", "", "");
	change("join", machine_of("client", OWN));
	CHECK(stored() != NULL && has_acl_token());
	change("join", machine_of("client", OTHER));
	CHECK(refused(&w, "the name was just taken"));
	change("other", machine_of("client", OWN));
	CHECK(refused(&w, "Invalid machine operation 'other'"));
	world_deinit(&w);
}

static void
a_removal_spares_a_successor_and_one_that_came_back(void)
{
	struct enrolled_machine here, away;

	world_init(&w);
	here = away = machine_of("client", OWN);
	away.absent_since = wire_time_of(at(50));
	token_change("set");
	change("join", here);
	change("remove", machine_of("client", OTHER));
	change("mark", away);
	change("mark", here);
	change("forget", away);
	CHECK(stored() != NULL && has_acl_token());
	change("mark", away);
	change("forget", away);
	CHECK(stored() == NULL && !has_acl_token());
	change("mark", away);
	CHECK(stored() == NULL);
	world_deinit(&w);
}

static void
a_removed_server_stays_in_snapshots(void)
{
	struct state twin;

	world_init(&w);
	token_change("set");
	change("join", machine_of("server", OWN));
	change("remove", machine_of("server", OWN));
	CHECK(stored() != NULL && stored()->is_removed && !has_acl_token());
	twin_restore(&twin, &w.s);
	CHECK(digests_are_equal(&w.s, &twin));
	CHECK_EQ(state_count(&twin, TABLE_MACHINES), 1);
	change("join", machine_of("server", OTHER));
	CHECK(stored() != NULL && !stored()->is_removed);
	token_change("delete");
	CHECK_EQ(state_count(&w.s, TABLE_JOIN_TOKENS), 0);
	CHECK_EQ(state_count(&twin, TABLE_JOIN_TOKENS), 1);
	state_deinit(&twin);
	world_deinit(&w);
}

int
main(void)
{
	RUN(a_token_admits_its_role_until_it_expires);
	RUN(only_its_secret_speaks_for_a_machine);
	RUN(texts_have_one_form);
	RUN(an_absent_client_is_forgotten_by_a_settled_leader);
	RUN(each_address_has_a_burst_and_then_a_rate);
	RUN(earlier_entries_can_void_a_join);
	RUN(a_removal_spares_a_successor_and_one_that_came_back);
	RUN(a_removed_server_stays_in_snapshots);
	return (tap_done());
}
