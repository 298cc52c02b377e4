/* When a daemon counts as missing: common/daemon/absence.c. */
#include "common/daemon/absence.h"
#include "tests/lib/tap.h"

static struct absence a;
static struct instant now;
static struct duration grace;

static void
begin(void)
{
	now = (struct instant){ SECONDS(1000).ns };
	grace = SECONDS(30);
	absence_init(&a, now);
}

/* See the same for some seconds; returns the verdict after them. */
static enum presence
stays(enum sighting sighting, int seconds)
{
	absence_see(&a, sighting, grace, now);
	for (int i = 0; i < seconds; i++) {
		now = instant_add(now, SECONDS(1));
		absence_see(&a, sighting, grace, now);
	}
	return (a.verdict);
}

static void
test_missing_after_the_grace_and_back_when_steady(void)
{
	begin();
	CHECK_EQ(stays(SEEN_UP, 100), PRESENCE_THERE);
	CHECK_EQ(stays(SEEN_GONE, 29), PRESENCE_THERE);
	CHECK_EQ(stays(SEEN_UP, 5), PRESENCE_THERE);
	CHECK_EQ(stays(SEEN_GONE, 29), PRESENCE_THERE);
	CHECK_EQ(stays(SEEN_GONE, 1), PRESENCE_MISSING);
	CHECK_EQ(stays(SEEN_UP, 4), PRESENCE_MISSING);
	CHECK_EQ(stays(SEEN_UP, 1), PRESENCE_THERE);
}

static void
test_a_daemon_that_never_came(void)
{
	begin();
	CHECK_EQ(stays(SEEN_GONE, 29), PRESENCE_UNKNOWN);
	CHECK_EQ(stays(SEEN_GONE, 1), PRESENCE_MISSING);
}

static void
test_a_crash_loop_is_missing(void)
{
	begin();
	stays(SEEN_UP, 100);
	for (int seconds = 0; seconds < 90; seconds += 3) {
		CHECK_EQ(stays(SEEN_GONE, 0),
		    seconds < 30 ? PRESENCE_THERE : PRESENCE_MISSING);
		stays(SEEN_UP, 3);
	}
}

static void
test_planned_restarts_are_not(void)
{
	begin();
	stays(SEEN_UP, 100);
	for (int i = 0; i < 100; i++) {
		stays(SEEN_ENDING, 0);
		CHECK_EQ(stays(SEEN_GONE, 1), PRESENCE_THERE);
		stays(SEEN_UP, 0);
	}
}

static void
test_a_grace_of_zero_switches_it_off(void)
{
	begin();
	CHECK_EQ(stays(SEEN_GONE, 30), PRESENCE_MISSING);
	grace = SECONDS(0);
	CHECK_EQ(stays(SEEN_GONE, 1000), PRESENCE_THERE);
}

int
main(void)
{
	RUN(test_missing_after_the_grace_and_back_when_steady);
	RUN(test_a_daemon_that_never_came);
	RUN(test_a_crash_loop_is_missing);
	RUN(test_planned_restarts_are_not);
	RUN(test_a_grace_of_zero_switches_it_off);
	return (tap_done());
}
