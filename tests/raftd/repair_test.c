/* What a damaged log has lost: raftd/core/repair.c. */
#include "raftd/core/repair.h"
#include "tests/lib/tap.h"

/* The file ends with entry 9 of term 2. */
static struct debt
judge(uint64_t kept_index, uint64_t receipt_index)
{
	return (repair_judge(&(struct remains){
	    .kept = { .term = 2, .index = kept_index },
	    .last = { .term = 2, .index = 9 },
	    .match = RECEIPT_SAME,
	    .receipt_term = 2,
	    .receipt_index = receipt_index,
	}));
}

static void
test_a_log_with_all_entries_is_complete(void)
{
	CHECK(!judge(9, 9).is_incomplete);
}

static void
test_a_log_with_a_gap_owes_its_end(void)
{
	CHECK(judge(5, 9).is_incomplete);
	CHECK_EQ(judge(5, 9).owed.index, 9);
}

static void
test_a_log_behind_its_receipt_has_no_known_end(void)
{
	CHECK(judge(9, 10).is_incomplete);
	CHECK_EQ(judge(9, 10).owed.index, 0);
}

int
main(void)
{
	RUN(test_a_log_with_all_entries_is_complete);
	RUN(test_a_log_with_a_gap_owes_its_end);
	RUN(test_a_log_behind_its_receipt_has_no_known_end);
	return (tap_done());
}
