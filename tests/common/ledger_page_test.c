/* When the ledger's page gives a version vector, and which. */
#include <stdlib.h>
#include <unistd.h>

#include "common/ipc/ledger_page.h"
#include "tests/lib/tap.h"

#define TERM	3
#define APPLIED 20

static char generations_path[] = "/tmp/ledger_page_test.XXXXXX";
static char ledger_path[] = "/tmp/ledger_page_test.XXXXXX";
static struct genpage *generations;
static struct ledger_page *written, *mapped;
static struct version_vector vector;
static struct arena arena;

static void
publish(uint64_t term)
{
	ledger_page_publish(
	    written, &(struct ledger_head){ .epoch = genpage_epoch(generations),
			 .term = term,
			 .applied = APPLIED,
			 .history = 77,
			 .rules = 1 });
}

static bool
has_vector(uint64_t term, uint64_t index, int64_t bucket)
{
	const struct view_check q = { .buckets = {
					  .items = &bucket, .count = 1 } };

	return (ledger_page_vector(
	    mapped, generations, term, index, &q, &arena, &vector));
}

static void
test_a_vector_names_the_last_changes(void)
{
	ledger_page_note_all(written, 10);
	ledger_page_note(written, 5, 15);
	publish(TERM);
	CHECK(has_vector(TERM, APPLIED, 5));
	CHECK_EQ(vector.applied, APPLIED);
	CHECK_EQ(vector.history, 77);
	CHECK_EQ(vector.rules, 1);
	CHECK_EQ(vector.changes.count, 4);
	CHECK_EQ(vector.changes.items[0], genpage_bucket(GEN_ACL, SLICE("")));
	CHECK_EQ(vector.changes.items[1], 10);
	CHECK_EQ(vector.changes.items[2], 5);
	CHECK_EQ(vector.changes.items[3], 15);
}

static void
test_only_the_last_committed_entry_will_do(void)
{
	publish(TERM);
	CHECK(!has_vector(TERM, APPLIED + 1, 5));
	CHECK(!has_vector(TERM, APPLIED - 1, 5));
}

static void
test_catalogd_must_lead_in_this_term(void)
{
	publish(TERM);
	CHECK(!has_vector(TERM + 1, APPLIED, 5));
	publish(0);
	CHECK(!has_vector(TERM, APPLIED, 5));
}

/* A catalogd of an earlier release starts a new epoch, and leaves the page. */
static void
test_the_page_of_another_catalogd_is_void(void)
{
	publish(TERM);
	genpage_raise_all(generations);
	CHECK(!has_vector(TERM, APPLIED, 5));
	publish(TERM);
	ledger_page_close(ledger_page_create(ledger_path));
	CHECK(!has_vector(TERM, APPLIED, 5));
	publish(TERM);
	CHECK(has_vector(TERM, APPLIED, 5));
	CHECK_EQ(vector.changes.items[3], 0);
}

static void
test_only_buckets_of_the_state_are_known(void)
{
	publish(TERM);
	CHECK(!has_vector(TERM, APPLIED, -1));
	CHECK(!has_vector(TERM, APPLIED, GENPAGE_BUCKETS));
	CHECK(!has_vector(TERM, APPLIED, 1LL << 32));
	CHECK(!has_vector(TERM, APPLIED, genpage_bucket(GEN_VIEW, SLICE("v"))));
}

int
main(void)
{
	if (close(mkstemp(generations_path)) != 0 ||
	    close(mkstemp(ledger_path)) != 0 ||
	    ledger_page_open(ledger_path) != NULL)
		return (1);
	generations = genpage_create(generations_path);
	written = ledger_page_create(ledger_path);
	mapped = ledger_page_open(ledger_path);
	RUN(test_a_vector_names_the_last_changes);
	RUN(test_only_the_last_committed_entry_will_do);
	RUN(test_catalogd_must_lead_in_this_term);
	RUN(test_the_page_of_another_catalogd_is_void);
	RUN(test_only_buckets_of_the_state_are_known);
	arena_deinit(&arena);
	unlink(generations_path);
	unlink(ledger_path);
	return (tap_done());
}
