/* Which of two members has a node ID:
 * catalogd/core/servers/node_id_holder.c. */
#include "catalogd/core/servers/node_id_holder.h"
#include "tests/lib/tap.h"

#define KEEPS(...) node_id_holder_keeps_id(&(struct holding){ __VA_ARGS__ })

static void
test_a_live_holder_keeps_its_id(void)
{
	CHECK(KEEPS(.holder = MEMBER_ALIVE, .newcomer = MEMBER_ALIVE));
	CHECK(KEEPS(.holder = MEMBER_LEAVING, .newcomer = MEMBER_ALIVE));
	CHECK(KEEPS(.holder = MEMBER_ALIVE, .newcomer = MEMBER_NONE));
}

static void
test_a_rename_takes_the_id(void)
{
	CHECK(!KEEPS(.holder = MEMBER_ALIVE, .newcomer = MEMBER_ALIVE,
	    .is_same_address = true));
	CHECK(!KEEPS(.holder = MEMBER_FAILED, .newcomer = MEMBER_ALIVE,
	    .is_healthy = true));
	CHECK(!KEEPS(.holder = MEMBER_LEFT, .newcomer = MEMBER_ALIVE));
}

static void
test_a_holder_that_restarts_is_awaited(void)
{
	CHECK(KEEPS(.holder = MEMBER_FAILED, .newcomer = MEMBER_ALIVE,
	    .is_restarting = true, .is_healthy = true));
	CHECK(!KEEPS(.holder = MEMBER_FAILED, .newcomer = MEMBER_ALIVE,
	    .is_restarting = true));
}

static void
test_a_holder_may_not_be_reported_yet(void)
{
	CHECK(KEEPS(.newcomer = MEMBER_ALIVE, .is_healthy = true,
	    .may_be_unreported = true));
	CHECK(!KEEPS(.newcomer = MEMBER_ALIVE, .is_healthy = true));
	CHECK(!KEEPS(.newcomer = MEMBER_ALIVE, .may_be_unreported = true));
	/* Neither is a member, so a user renames an external node. */
	CHECK(!KEEPS(.is_healthy = true, .may_be_unreported = true));
}

static void
test_a_member_that_is_gone_takes_nothing(void)
{
	CHECK(KEEPS(.holder = MEMBER_FAILED, .newcomer = MEMBER_LEFT));
	CHECK(KEEPS(.holder = MEMBER_ALIVE, .newcomer = MEMBER_FAILED,
	    .is_same_address = true));
}

int
main(void)
{
	RUN(test_a_live_holder_keeps_its_id);
	RUN(test_a_rename_takes_the_id);
	RUN(test_a_holder_that_restarts_is_awaited);
	RUN(test_a_holder_may_not_be_reported_yet);
	RUN(test_a_member_that_is_gone_takes_nothing);
	return (tap_done());
}
