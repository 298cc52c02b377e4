/* Intents, leaving, reaping (gossipd/core/serf.c, serf_reap.c). */
#include "member.h"
#include "tests/lib/tap.h"

static void
begin_with_a(struct member_test *t)
{
	member_begin(t);
	member_hears(t, 2, make_alive("a", 2, 1));
}

static uint64_t
clock_of(const struct member_test *t)
{
	struct gossip_stats stats;

	gossip_stats(t->g, &stats);
	return (stats.clock);
}

static void
test_clock(void)
{
	struct member_test t;

	begin_with_a(&t);
	CHECK_EQ(clock_of(&t), 1);
	member_hears(&t, 2, make_intent(MESSAGE_JOIN_INTENT, "a", 9));
	CHECK_EQ(clock_of(&t), 10);
	member_hears(&t, 2, make_intent(MESSAGE_JOIN_INTENT, "a", 4));
	CHECK_EQ(clock_of(&t), 10);
	member_hears(&t, 2, make_intent(MESSAGE_JOIN_INTENT, "a", 10));
	CHECK_EQ(clock_of(&t), 11);
	/* The largest Lamport time does not make the clock wrap. */
	member_hears(&t, 2, make_intent(MESSAGE_JOIN_INTENT, "a", UINT64_MAX));
	CHECK_EQ(clock_of(&t), 11);
	member_end(&t);
}

static void
test_leave_intent_then_dead(void)
{
	struct member_test t;

	begin_with_a(&t);
	member_hears(&t, 2, make_intent(MESSAGE_LEAVE_INTENT, "a", 5));
	CHECK_EQ(member_sees(&t, "a").status, MEMBER_LEAVING);
	CHECK_EQ(member_sees(&t, "a").status_ltime, 5);
	/* The intent is gossiped on, once. */
	CHECK(member_runs(&t, SECONDS(1), MESSAGE_LEAVE_INTENT, NULL) != NULL);
	/* After its intent a dead member has left, whoever reports it. */
	member_hears(&t, 2, make_accusation(MESSAGE_DEAD, "a", 1, "b"));
	CHECK(has_changed(&t, CHANGE_LEAVE, "a"));
	CHECK_EQ(member_sees(&t, "a").status, MEMBER_LEFT);
	member_end(&t);
}

static void
test_old_intents_are_ignored(void)
{
	struct member_test t;

	begin_with_a(&t);
	member_hears(&t, 2, make_intent(MESSAGE_JOIN_INTENT, "a", 5));
	member_hears(&t, 2, make_intent(MESSAGE_LEAVE_INTENT, "a", 5));
	CHECK_EQ(member_sees(&t, "a").status, MEMBER_ALIVE);
	member_hears(&t, 2, make_intent(MESSAGE_LEAVE_INTENT, "a", 6));
	CHECK_EQ(member_sees(&t, "a").status, MEMBER_LEAVING);
	member_hears(&t, 2, make_intent(MESSAGE_JOIN_INTENT, "a", 7));
	CHECK_EQ(member_sees(&t, "a").status, MEMBER_ALIVE);
	member_end(&t);
}

static void
test_intent_before_member(void)
{
	struct member_test t;

	member_begin(&t);
	member_hears(&t, 3, make_intent(MESSAGE_LEAVE_INTENT, "a", 4));
	member_hears(&t, 3, make_intent(MESSAGE_JOIN_INTENT, "b", 6));
	CHECK_EQ(gossip_member_count(t.g), 1);
	member_hears(&t, 2, make_alive("a", 2, 1));
	CHECK_EQ(member_sees(&t, "a").status, MEMBER_LEAVING);
	CHECK_EQ(member_sees(&t, "a").status_ltime, 4);
	/* It was reported as leaving, so its refutation is reported too. */
	member_hears(&t, 2, make_intent(MESSAGE_JOIN_INTENT, "a", 5));
	CHECK(has_changed(&t, CHANGE_UPDATE, "a"));
	CHECK_EQ(member_sees(&t, "a").status, MEMBER_ALIVE);
	member_hears(&t, 2, make_alive("b", 3, 1));
	CHECK_EQ(member_sees(&t, "b").status, MEMBER_ALIVE);
	CHECK_EQ(member_sees(&t, "b").status_ltime, 6);
	/* An intent about an unknown member is forgotten after 5 minutes. */
	member_hears(&t, 3, make_intent(MESSAGE_LEAVE_INTENT, "c", 8));
	(void)member_runs(&t, SECONDS(330), MESSAGE_COUNT, NULL);
	member_hears(&t, 4, make_alive("c", 4, 1));
	CHECK_EQ(member_sees(&t, "c").status, MEMBER_ALIVE);
	CHECK_EQ(member_sees(&t, "c").status_ltime, 0);
	member_end(&t);
}

static void
test_early_intents_are_bounded(void)
{
	struct member_test t;
	struct gossip_stats stats;
	char name[24];

	member_begin(&t);
	for (uint64_t i = 0; i < 20000; i++) {
		snprintf(name, sizeof(name), "nobody-%u", (unsigned)i);
		member_hears(
		    &t, 3, make_intent(MESSAGE_JOIN_INTENT, name, i + 1));
	}
	gossip_stats(t.g, &stats);
	CHECK(stats.dropped > 10000);
	CHECK(stats.intent_queue <= 4096);
	member_end(&t);
}

/* Another member sends a leave intent about us. */
static void
test_false_leave(void)
{
	struct member_test t;
	const struct message *said;

	begin_with_a(&t);
	(void)member_runs(&t, SECONDS(5), MESSAGE_COUNT, NULL);
	member_hears(&t, 2, make_intent(MESSAGE_LEAVE_INTENT, "me", 30));
	CHECK_EQ(member_sees(&t, "me").status, MEMBER_ALIVE);
	said = member_runs(&t, SECONDS(1), MESSAGE_JOIN_INTENT, NULL);
	CHECK(said != NULL);
	CHECK(slice_is(said->as.intent.node, "me"));
	CHECK_EQ(said->as.intent.ltime, 31);
	CHECK(member_said(&t, MESSAGE_LEAVE_INTENT, NULL) == NULL);
	/* We contradict an intent also if it has the Lamport time of our join:
	 * other members may have received it first, and ignored the join. */
	member_hears(&t, 2, make_intent(MESSAGE_LEAVE_INTENT, "me", 31));
	CHECK_EQ(member_sees(&t, "me").status_ltime, 32);
	member_end(&t);
}

/* A member that is still alive long after its leave intent is alive again. */
static void
test_leaving_does_not_last(void)
{
	struct member_test t;

	member_begin(&t);
	member_hears(&t, 2, make_alive("a", 2, 1));
	member_hears(&t, 2, make_intent(MESSAGE_LEAVE_INTENT, "a", 5));
	for (int i = 0; i < 60; i++) {
		const struct message *ping =
		    member_runs(&t, SECONDS(1), MESSAGE_PING, NULL);
		struct message ack = { .kind = MESSAGE_ACK };

		if (ping == NULL)
			continue;
		ack.as.ack.sequence = ping->as.ping.sequence;
		member_hears(&t, 2, ack);
	}
	CHECK_EQ(member_sees(&t, "a").swim, SWIM_ALIVE);
	CHECK_EQ(member_sees(&t, "a").status, MEMBER_ALIVE);
	member_end(&t);
}

static void
test_leave(void)
{
	struct member_test t;
	const struct message *said;
	struct instant begun;

	begin_with_a(&t);
	begun = t.now;
	member_step(&t, (struct gossip_event){ .kind = GOSSIP_LEAVE });
	CHECK_EQ(member_sees(&t, "me").status, MEMBER_LEAVING);
	said = member_runs(&t, SECONDS(1), MESSAGE_LEAVE_INTENT, NULL);
	CHECK(said != NULL);
	said = member_runs(&t, SECONDS(5), MESSAGE_DEAD, NULL);
	CHECK(said != NULL);
	CHECK(slice_is(said->as.accusation.node, "me"));
	CHECK(slice_is(said->as.accusation.from, "me"));
	CHECK_EQ(member_sees(&t, "me").status, MEMBER_LEFT);
	/* An alive message does not bring us back, but we still answer
	 * pings. */
	member_hears(&t, 2, make_alive("me", 1, 9));
	CHECK_EQ(member_sees(&t, "me").status, MEMBER_LEFT);
	member_hears(&t, 2, (struct message){ .kind = MESSAGE_PING });
	CHECK(member_said(&t, MESSAGE_ACK, NULL) != NULL);
	CHECK(!t.fx.has_left);
	while (!t.fx.has_left && instant_since(t.now, begun).ns < 2e10)
		(void)member_runs(&t, MILLISECONDS(10), MESSAGE_COUNT, NULL);
	CHECK(t.fx.has_left);
	/* The intent and the dead message are sent, then 3 s pass. */
	CHECK(instant_since(t.now, begun).ns >= SECONDS(3).ns);
	CHECK(instant_since(t.now, begun).ns < SECONDS(6).ns);
	member_end(&t);
}

static void
test_leave_alone(void)
{
	struct member_test t;
	struct instant begun;

	member_begin(&t);
	begun = t.now;
	member_step(&t, (struct gossip_event){ .kind = GOSSIP_LEAVE });
	while (!t.fx.has_left && instant_since(t.now, begun).ns < 2e10)
		(void)member_runs(&t, MILLISECONDS(10), MESSAGE_COUNT, NULL);
	CHECK(instant_since(t.now, begun).ns <= MILLISECONDS(3010).ns);
	member_end(&t);
}

static void
test_force_leave(void)
{
	struct member_test t;
	struct gossip_event event = { .kind = GOSSIP_FORCE_LEAVE };

	begin_with_a(&t);
	member_hears(&t, 3, make_alive("b", 3, 1));
	member_hears(&t, 3, make_accusation(MESSAGE_DEAD, "a", 1, "b"));
	CHECK_EQ(member_sees(&t, "a").status, MEMBER_FAILED);
	event.as.force_leave.id = 8;
	event.as.force_leave.name = SLICE("a");
	member_step(&t, event);
	CHECK_EQ(t.fx.done.count, 1);
	CHECK_EQ(t.fx.done.items[0].id, 8);
	CHECK(t.fx.done.items[0].is_ok);
	CHECK(has_changed(&t, CHANGE_LEAVE, "a"));
	CHECK_EQ(member_sees(&t, "a").status, MEMBER_LEFT);
	CHECK(member_runs(&t, SECONDS(1), MESSAGE_LEAVE_INTENT, NULL) != NULL);
	event.as.force_leave.is_prune = true;
	member_step(&t, event);
	CHECK(has_changed(&t, CHANGE_REAP, "a"));
	CHECK_EQ(gossip_member_count(t.g), 2);
	member_end(&t);
}

static void
test_own_reconnect_timeout(void)
{
	struct message b = make_alive("b", 3, 1);
	struct member_test t;

	b.as.alive.meta = SLICE("\xff\x81\xa5rc_tm\xa2"
				"1m");
	begin_with_a(&t);
	member_hears(&t, 3, b);
	member_hears(&t, 3, make_accusation(MESSAGE_DEAD, "a", 1, "b"));
	member_hears(&t, 2, make_accusation(MESSAGE_DEAD, "b", 1, "a"));
	(void)member_runs(&t, SECONDS(50), MESSAGE_COUNT, NULL);
	CHECK_EQ(gossip_member_count(t.g), 3);
	(void)member_runs(&t, SECONDS(50), MESSAGE_COUNT, NULL);
	CHECK_EQ(gossip_member_count(t.g), 2);
	CHECK_EQ(member_sees(&t, "a").status, MEMBER_FAILED);
	member_end(&t);
}

/* If a member is pruned while it leaves, it is forgotten only after the others
 * had time to hear of the leave. */
static void
test_prune_waits(void)
{
	struct member_test t;
	struct message leave = make_intent(MESSAGE_LEAVE_INTENT, "a", 5);

	begin_with_a(&t);
	leave.as.intent.is_prune = true;
	member_hears(&t, 2, leave);
	CHECK_EQ(member_sees(&t, "a").status, MEMBER_LEAVING);
	member_hears(&t, 2, make_accusation(MESSAGE_DEAD, "a", 1, "a"));
	(void)member_runs(&t, SECONDS(7), MESSAGE_COUNT, NULL);
	CHECK_EQ(member_sees(&t, "a").status, MEMBER_LEFT);
	(void)member_runs(&t, SECONDS(2), MESSAGE_COUNT, NULL);
	CHECK_EQ(member_sees(&t, "a").status, MEMBER_NONE);
	CHECK_EQ(gossip_member_count(t.g), 1);
	member_end(&t);
}

static void
test_prune_with_an_old_time(void)
{
	struct member_test t;
	struct message leave = make_intent(MESSAGE_LEAVE_INTENT, "a", 5);

	begin_with_a(&t);
	member_hears(&t, 2, leave);
	leave.as.intent.is_prune = true;
	member_hears(&t, 2, leave);
	member_hears(&t, 2, make_accusation(MESSAGE_DEAD, "a", 1, "a"));
	(void)member_runs(&t, SECONDS(20), MESSAGE_COUNT, NULL);
	CHECK_EQ(member_sees(&t, "a").status, MEMBER_LEFT);
	member_hears(&t, 2, leave);
	CHECK_EQ(member_sees(&t, "a").status, MEMBER_NONE);
	member_end(&t);
}

static void
hears_prune_of_a(struct member_test *t)
{
	struct message leave = make_intent(MESSAGE_LEAVE_INTENT, "a", 5);

	leave.as.intent.is_prune = true;
	member_hears(t, 3, leave);
}

/* Returns true if a new member lists "a" after it has joined this one. */
static bool
newcomer_lists_a(struct member_test *t)
{
	struct gossip_options options = member_options();
	struct gossip_event join = { .kind = GOSSIP_JOIN };
	struct gossip_event push = { .kind = GOSSIP_PUSH_PULL };
	struct gossip_event answer = { .kind = GOSSIP_STREAM_ANSWER };
	struct member_test new;
	bool lists_a;

	options.name = SLICE("new");
	options.address = push.as.push_pull.from = address_of(9);
	member_begin_with(&new, &options);
	join.as.join.to = address_of(1);
	member_step(&new, join);
	answer.as.answer.stream = new.fx.streams.items[0].id;
	push.as.push_pull.state = new.fx.streams.items[0].state;
	member_step(t, push);
	answer.as.answer.state = t->fx.streams.items[0].state;
	member_step(&new, answer);
	CHECK_EQ(member_sees(&new, "me").status, MEMBER_ALIVE);
	lists_a = member_sees(&new, "a").status != MEMBER_NONE;
	member_end(&new);
	return (lists_a);
}

/* A member may be pruned before a probe has noticed its end. A newcomer would
 * take it for alive, and then list it as failed for three days. */
static void
test_pruned_member_is_not_passed_on(void)
{
	struct gossip_options options = member_options();
	const struct message *said;
	struct member_test t;

	options.timing.probe_interval = SECONDS(3600);
	member_begin_with(&t, &options);
	member_hears(&t, 2, make_alive("a", 2, 1));
	CHECK(newcomer_lists_a(&t));
	hears_prune_of_a(&t);
	CHECK_EQ(member_sees(&t, "a").status, MEMBER_LEAVING);
	CHECK(!newcomer_lists_a(&t));
	said = member_runs(&t, SECONDS(1), MESSAGE_ALIVE, NULL);
	CHECK(said != NULL);
	for (size_t i = 0; i < t.fx.messages.count; i++) {
		said = &t.fx.messages.items[i];
		CHECK(said->kind != MESSAGE_ALIVE ||
		      !slice_is(said->as.alive.node, "a"));
	}
	(void)member_runs(&t, SECONDS(10), MESSAGE_COUNT, NULL);
	CHECK_EQ(member_sees(&t, "a").status, MEMBER_NONE);
	CHECK(!newcomer_lists_a(&t));
	member_end(&t);
}

/* `from` is the sender of the dead message: "a" if it has left. */
static void
begin_with_a_pruned(struct member_test *t, const char *from)
{
	begin_with_a(t);
	member_hears(t, 3, make_accusation(MESSAGE_DEAD, "a", 1, from));
	hears_prune_of_a(t);
	CHECK(has_changed(t, CHANGE_REAP, "a"));
}

/* A peer that has not heard of the member's end still says that it is alive. */
static void
test_old_news_brings_no_pruned_member_back(void)
{
	for (int has_left = 0; has_left <= 1; has_left++) {
		struct member_test t;

		begin_with_a_pruned(&t, has_left ? "a" : "b");
		(void)member_runs(&t, SECONDS(20), MESSAGE_COUNT, NULL);
		member_hears(&t, 3, make_alive("a", 2, 1));
		CHECK_EQ(member_sees(&t, "a").status, MEMBER_NONE);
		/* Later even its incarnation is forgotten. */
		(void)member_runs(&t, SECONDS(20), MESSAGE_COUNT, NULL);
		member_hears(&t, 3, make_alive("a", 2, 1));
		CHECK_EQ(member_sees(&t, "a").status, MEMBER_ALIVE);
		member_end(&t);
	}
}

static void
test_pruned_name_may_return_at_once(void)
{
	struct member_test t;

	begin_with_a_pruned(&t, "b");
	member_hears(&t, 2, make_alive("a", 2, 2));
	CHECK_EQ(member_sees(&t, "a").status, MEMBER_ALIVE);
	member_end(&t);
	begin_with_a_pruned(&t, "b");
	member_hears(&t, 4, make_alive("a", 4, 1));
	CHECK_EQ(member_sees(&t, "a").status, MEMBER_ALIVE);
	member_end(&t);
}

static void
test_reaping(void)
{
	struct member_test t;
	struct gossip_stats stats;
	struct instant before;

	begin_with_a(&t);
	member_hears(&t, 3, make_alive("b", 3, 1));
	member_hears(&t, 2, make_accusation(MESSAGE_DEAD, "a", 1, "x"));
	member_hears(&t, 3, make_accusation(MESSAGE_DEAD, "b", 1, "b"));
	gossip_stats(t.g, &stats);
	CHECK_EQ(stats.failed, 1);
	CHECK_EQ(stats.left, 1);
	before = t.now;
	while (member_sees(&t, "b").status != MEMBER_NONE &&
	       instant_since(t.now, before).ns < SECONDS(90000).ns)
		(void)member_runs(&t, SECONDS(15), MESSAGE_COUNT, NULL);
	CHECK_EQ(instant_since(t.now, before).ns / SECONDS(3600).ns, 24);
	while (member_sees(&t, "a").status != MEMBER_NONE &&
	       instant_since(t.now, before).ns < SECONDS(300000).ns)
		(void)member_runs(&t, SECONDS(15), MESSAGE_COUNT, NULL);
	CHECK_EQ(instant_since(t.now, before).ns / SECONDS(3600).ns, 72);
	CHECK_EQ(gossip_member_count(t.g), 1);
	member_end(&t);
}

/* We try to reconnect to a failed member; with one of two alive, every 30 s. */
static void
test_reconnect(void)
{
	struct member_test t;
	struct instant before;
	int calls = 0;

	begin_with_a(&t);
	member_hears(&t, 2, make_accusation(MESSAGE_DEAD, "a", 1, "x"));
	before = t.now;
	while (instant_since(t.now, before).ns < SECONDS(600).ns) {
		struct gossip_event failed = { .kind = GOSSIP_STREAM_FAILED };

		t.now = gossip_deadline(t.g);
		member_step(&t, (struct gossip_event){ .kind = GOSSIP_TICK });
		if (t.fx.streams.count == 0)
			continue;
		calls++;
		CHECK(t.fx.streams.items[0].state->is_join);
		CHECK_EQ(t.fx.streams.items[0].to.ip[3], 2);
		failed.as.failed.stream = t.fx.streams.items[0].id;
		failed.as.failed.why = SLICE("connection refused");
		member_step(&t, failed);
		CHECK(has_noted(&t, GOSSIP_NOTE_STREAM_FAILED));
	}
	CHECK_EQ(calls, 20); /* 1 failed / 1 alive: always tries */
	member_end(&t);
}

int
main(void)
{
	RUN(test_clock);
	RUN(test_leave_intent_then_dead);
	RUN(test_old_intents_are_ignored);
	RUN(test_intent_before_member);
	RUN(test_early_intents_are_bounded);
	RUN(test_false_leave);
	RUN(test_leaving_does_not_last);
	RUN(test_leave);
	RUN(test_leave_alone);
	RUN(test_force_leave);
	RUN(test_own_reconnect_timeout);
	RUN(test_prune_waits);
	RUN(test_prune_with_an_old_time);
	RUN(test_pruned_member_is_not_passed_on);
	RUN(test_old_news_brings_no_pruned_member_back);
	RUN(test_pruned_name_may_return_at_once);
	RUN(test_reaping);
	RUN(test_reconnect);
	return (tap_done());
}
