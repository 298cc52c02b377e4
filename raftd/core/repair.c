/*
 * Decides what a damaged log has lost; see repair.h.
 *
 * Tests  tests/raftd/damage_test.c, tests/sim/raft_sim.c
 */
#include "repair.h"

/*
 * Returns whether the last entry of the file is the last that was acknowledged.
 * The file must pass the same comparison with its receipt as at any start.
 *
 * The receipt alone proves no end, because it is not synced after an append: a
 * power cut leaves an older one.
 */
static bool
is_end_proven(const struct remains *r)
{
	if (r->last.index == 0 ||
	    (r->before.is_incomplete && r->before.owed.index == 0))
		return (false);
	switch (r->match) {
	case RECEIPT_UNPROVEN:
		return (false);
	case RECEIPT_UNREADABLE:
		/* No later leader can have replaced an entry of this term. */
		return (r->last.term == r->receipt_term &&
			r->last.index >= r->receipt_index);
	case RECEIPT_SAME:
		return (r->last.index >= r->receipt_index);
	case RECEIPT_AHEAD:
		return (true);
	}
	return (false);
}

struct debt
repair_judge(const struct remains *r)
{
	struct log_end owed = r->last;

	if (!is_end_proven(r))
		return ((struct debt){ .is_incomplete = true });
	if (r->before.is_incomplete)
		owed = log_end_later(owed, r->before.owed);
	if (log_end_is_before(r->kept, owed))
		return ((struct debt){ true, owed });
	return ((struct debt){ .is_incomplete = false });
}
