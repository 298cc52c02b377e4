/* The leader's notes of removals: their time, their limits, and their copies.
 * tests/system/sharing/shared_undo_test.py has the rules that users see. */
#include "catalogd/core/sharing/removals.h"
#include "catalogd/core/sharing/replicas.h"
#include "fixture.h"

#define A "10.0.0.1"
#define B "10.0.0.2"
#define C "10.0.0.3"

static struct world w;
static struct removals removals;
static struct instant now;
static struct check_type ttl;

/* Apply an entry as the leader does. */
static void
submit(struct shared_entry e)
{
	e.judged = T("web");
	removals_expire(&removals, now);
	removals_foresee(&removals, &w.s, &w.arena, &e, now);
	apply(&w, FSM_SHARED | FSM_IGNORE_UNKNOWN, &shared_entry_type, &e);
	CHECK(!w.result.is_refused);
}

static void
from(const char *caller, const char *op, const char *id)
{
	submit((struct shared_entry){
	    .op = T(op), .id = T(id), .caller.address = T(caller) });
}

/* Returns the entry by which a machine registers itself with the passing checks
 * "c" and "d". */
static struct shared_entry
replica(const char *id, const char *address)
{
	struct node_service *service = arena_alloc(&w.arena, sizeof(*service));
	struct shared_check *c = arena_array(&w.arena, 2, sizeof(*c));

	*service = (struct node_service){
		.id = T(id), .service = T("web"), .address = T(address)
	};
	for (size_t i = 0; i < 2; i++)
		c[i] = (struct shared_check){ .type = &ttl,
			.check = { .check_id = T(i == 0 ? "c" : "d"),
			    .status = T("passing") } };
	return ((struct shared_entry){ .op = T("register"),
	    .service = service,
	    .checks = { c, 2 },
	    .server = T("s1"),
	    .caller.address = T(address),
	    .is_own_address = true });
}

/* Let a machine register itself. Returns how many checks that has put back. */
static size_t
arrive(const char *id, const char *address)
{
	struct shared_entry e = replica(id, address);
	struct removal *note, *next;
	size_t count = 0;

	removals_expire(&removals, now);
	TAILQ_FOREACH_SAFE(note, &removals.notes, entry, next) {
		struct shared_entry undo;

		if (!removal_is_revoked(note, &w.s, &w.arena, &e))
			continue;
		undo = removal_undo(note, &w.s, &w.arena);
		count += undo.checks.count;
		if (undo.checks.count > 0)
			submit(undo);
		removals_drop(&removals, note);
	}
	submit(e);
	return (count);
}

static bool
has(const char *id, const char *address)
{
	return (replicas_at(
		    &w.s, &w.arena, TABLE_SERVICES, T(id), T(address)) != NULL);
}

static void
begin(void)
{
	world_init(&w);
	removals_init(&removals);
	ttl = (struct check_type){ .ttl = SECONDS(30) };
	submit((struct shared_entry){ .op = T("begin"), .has_replicas = true });
}

static void
end(void)
{
	removals_clear(&removals);
	world_deinit(&w);
}

static void
a_note_lasts_a_minute(void)
{
	for (int seconds = 59; seconds <= 60; seconds++) {
		begin();
		arrive("w", A);
		from(B, "deregister", "w");
		now = instant_add(now, SECONDS(seconds));
		arrive("w", B);
		CHECK_EQ(has("w", A), seconds == 59);
		end();
	}
}

static void
only_missing_checks_are_put_back(void)
{
	begin();
	arrive("w", A);
	from(B, "remove-check", "c");
	CHECK_EQ(arrive("w", B), 1);

	from(C, "remove-check", "c");
	from(B, "remove-check", "d");
	from(C, "deregister", "w");
	CHECK_EQ(arrive("w", C), 1);
	CHECK(has("w", A) && has("w", B) && has("w", C));
	end();
}

static void
a_replica_that_has_come_back_needs_no_note(void)
{
	begin();
	arrive("w", A);
	from(B, "deregister", "w");
	arrive("w", A);
	CHECK(TAILQ_EMPTY(&removals.notes));
	end();
}

/* The owner's entry was under way when the other one was applied. */
/* The first copy stays only while it has a check that the instance lacks. */
static void
a_replica_returns_as_it_has_last_registered(void)
{
	for (size_t checks = 0; checks <= 2; checks += 2) {
		struct shared_entry again;
		const struct row *row;

		begin();
		arrive("w", A);
		from(B, "remove-check", "c");
		again = replica("w", A);
		again.service->port = 81;
		again.checks.count = checks;
		ttl.ttl = SECONDS(40);
		submit(again);
		from(C, "deregister", "w");
		CHECK_EQ(arrive("w", C), 2);
		row = replicas_at(&w.s, &w.arena, TABLE_SERVICES, T("w"), T(A));
		CHECK_EQ(SERVICE_OF(row)->port, 81);
		row = replicas_at(&w.s, &w.arena, TABLE_CHECKS, T("c"), T(A));
		CHECK_EQ(sharing_record_of(&w.s, &w.arena, row)->type->ttl.ns,
		    SECONDS(checks > 0 ? 40 : 30).ns);
		end();
	}
}

static void
the_owner_has_the_last_word(void)
{
	begin();
	arrive("w", A);
	from(B, "deregister", "w");
	from(A, "deregister", "w");
	CHECK_EQ(arrive("w", B), 0);
	end();
}

static void
the_oldest_note_gives_way(void)
{
	begin();
	for (int i = 0; i <= REMOVALS_MAX; i++) {
		const char *id =
		    arena_text(&w.arena, arena_printf(&w.arena, "w%d", i));

		arrive(id, A);
		from(B, "deregister", id);
		CHECK_EQ(removals_trim(&removals), i == REMOVALS_MAX);
	}
	CHECK_EQ(arrive("w0", B), 0);
	CHECK_EQ(arrive("w1", B), 2);
	end();
}

static void
large_definitions_count(void)
{
	size_t size = REMOVALS_BYTES_MAX / 5;
	const char *ids[] = { "u", "v", "w" };

	begin();
	ttl.body = slice(memset(arena_alloc(&w.arena, size), 'x', size), size);
	for (size_t i = 0; i < COUNT_OF(ids); i++) {
		arrive(ids[i], A);
		from(B, "deregister", ids[i]);
		CHECK_EQ(removals_trim(&removals), i == 2);
	}
	end();
}

int
main(void)
{
	RUN(a_note_lasts_a_minute);
	RUN(only_missing_checks_are_put_back);
	RUN(a_replica_that_has_come_back_needs_no_note);
	RUN(a_replica_returns_as_it_has_last_registered);
	RUN(the_owner_has_the_last_word);
	RUN(the_oldest_note_gives_way);
	RUN(large_definitions_count);
	return (tap_done());
}
