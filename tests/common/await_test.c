/* Tests the wait that other tests rely on. */
#include "tests/lib/await.h"

/* A thread that has just been seen asleep may be awake a moment later. */
static void
test_a_condition_may_hold_only_for_a_moment(void)
{
	unsigned looks = 0, turns = 0;

	AWAIT(++looks == 3, turns++);
	CHECK_EQ(looks, 3);
	CHECK_EQ(turns, 2);
}

int
main(void)
{
	RUN(test_a_condition_may_hold_only_for_a_moment);
	return (tap_done());
}
