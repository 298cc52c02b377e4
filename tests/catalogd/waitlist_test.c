/* The order of the changes of shared instances while some are delayed. */
#include "catalogd/forward/core/waitlist.h"
#include "tests/lib/tap.h"

#define UNLIMITED (-1)

static struct waitlist list;
static struct arena arena;

static struct instant
at(int64_t second)
{
	return ((struct instant){ SECONDS(second).ns });
}

/* Returns a change that a limit delays until the second `due`. A registration
 * has the check "beat". */
static struct waiting_change *
change(const char *op, const char *id, const char *token, int due)
{
	static struct shared_check check;
	struct waiting_change *c = arena_alloc(&arena, sizeof(*c));
	struct shared_entry *e = arena_alloc(&arena, sizeof(*e));

	check.check.check_id = SLICE("beat");
	e->op = slice_of_text(op);
	if (slice_is(e->op, "register")) {
		e->service = arena_alloc(&arena, sizeof(*e->service));
		e->service->id = slice_of_text(id);
		e->checks.items = &check;
		e->checks.count = 1;
	} else {
		e->id = slice_of_text(id);
	}
	*c = (struct waiting_change){ .entry = e,
		.accessor = slice_of_text(token),
		.is_limited = due != UNLIMITED,
		.due = at(due) };
	return (c);
}

static bool
waits(struct waiting_change *c)
{
	return (waitlist_add(&list, c, at(0)));
}

static bool
next_is(const struct waiting_change *c, int second)
{
	return (waitlist_next(&list, at(second)) == c);
}

/* Begin a case with a registration of "web" that waits for five seconds. */
static struct waiting_change *
begin(void)
{
	struct waiting_change *first;

	arena_reset(&arena);
	waitlist_init(&list);
	first = change("register", "web", "a", 5);
	CHECK(waits(first));
	return (first);
}

static void
a_change_waits_until_it_is_due(void)
{
	struct waiting_change *first = begin();

	CHECK_EQ(waitlist_due(&list, at(0)).ns, at(5).ns);
	CHECK(next_is(NULL, 4));
	CHECK(next_is(first, 5));
	CHECK(next_is(NULL, 5));
	CHECK_EQ(waitlist_due(&list, at(5)).ns, INSTANT_NEVER.ns);
	CHECK(waitlist_remove(&list, first));
	CHECK(!waitlist_remove(&list, first));
	CHECK(!waits(change("deregister", "web", "a", UNLIMITED)));
}

static void
other_instances_neither_wait_nor_end_the_delay(void)
{
	(void)begin();
	CHECK(!waits(change("register", "web2", "a", 0)));
	CHECK(!waits(change("register", "db", "b", UNLIMITED)));
	CHECK(!waits(change("deregister", "we", "a", UNLIMITED)));
	CHECK(!waits(change("remove-check", "web", "a", UNLIMITED)));
	CHECK(next_is(NULL, 4));
}

static void
a_removal_ends_the_delay_and_waits_for_the_result(void)
{
	static const char *const removals[][2] = { { "deregister", "web" },
		{ "deregister", "WEB@10.0.0.7" }, { "maintain", "web" },
		{ "remove-check", "beat" } };

	for (size_t i = 0; i < COUNT_OF(removals); i++) {
		struct waiting_change *first = begin();
		struct waiting_change *removal =
		    change(removals[i][0], removals[i][1], "a", UNLIMITED);

		CHECK(waits(removal));
		CHECK(next_is(first, 0));
		CHECK(next_is(NULL, 9));
		CHECK(waitlist_remove(&list, first));
		CHECK(next_is(removal, 0));
		CHECK(TAILQ_EMPTY(&list.changes));
	}
}

static void
a_registration_does_not_overtake_a_waiting_removal(void)
{
	struct waiting_change *first = begin();
	struct waiting_change *removal =
	    change("deregister", "web", "a", UNLIMITED);
	struct waiting_change *again = change("register", "web", "a", 0);

	CHECK(waits(removal));
	CHECK(next_is(first, 0));
	CHECK(waits(again));
	CHECK(next_is(NULL, 0));
	CHECK(waitlist_remove(&list, first));
	CHECK(next_is(removal, 0));
	CHECK(next_is(again, 0));
}

static void
the_same_token_queues_but_another_does_not(void)
{
	struct waiting_change *first = begin();
	struct waiting_change *same = change("register", "web", "a", 0);
	struct waiting_change *other = change("register", "web", "b", 1);

	CHECK(waits(same));
	CHECK(next_is(NULL, 4));
	CHECK(waits(other));
	CHECK(next_is(NULL, 0));
	CHECK(next_is(first, 1));
	CHECK(next_is(same, 1));
	CHECK(next_is(other, 1));
}

static void
a_full_list_delays_no_more(void)
{
	struct waiting_change *first = begin();
	struct waiting_change *large = change("register", "large", "a", 5);

	large->size = WAITLIST_BYTES_MAX + 1;
	CHECK(!waits(large));
	for (int i = 1; i < WAITLIST_DELAYED_MAX; i++)
		CHECK(waits(change("register", "db", "a", 5)));
	CHECK(!waits(change("register", "more", "a", 5)));
	CHECK(waitlist_remove(&list, first));
	CHECK(waits(change("register", "more", "a", 5)));
}

static void
hurrying_keeps_the_order(void)
{
	struct waiting_change *first = begin();
	struct waiting_change *second = change("add-check", "web", "a", 5);

	CHECK(waits(second));
	waitlist_hurry(&list, at(1));
	CHECK(next_is(first, 1));
	CHECK(next_is(NULL, 1));
	CHECK(waitlist_remove(&list, first));
	CHECK(next_is(second, 1));
}

int
main(void)
{
	RUN(a_change_waits_until_it_is_due);
	RUN(other_instances_neither_wait_nor_end_the_delay);
	RUN(a_removal_ends_the_delay_and_waits_for_the_result);
	RUN(a_registration_does_not_overtake_a_waiting_removal);
	RUN(the_same_token_queues_but_another_does_not);
	RUN(a_full_list_delays_no_more);
	RUN(hurrying_keeps_the_order);
	arena_deinit(&arena);
	return (tap_done());
}
