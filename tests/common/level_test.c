/* The level of an agent, by its tag and its release. */
#include <string.h>

#include "common/model/level.h"
#include "tests/lib/tap.h"

static unsigned
level(const char *tag, const char *release)
{
	return (level_of_agent(slice_of_text(tag), slice_of_text(release)));
}

static void
without_the_tag_the_major_number_counts_up_to_18(void)
{
	CHECK_EQ(level("", ""), 0);
	CHECK_EQ(level("", "1.8.7+4"), 4);
	CHECK_EQ(level("", "1.8.7+11"), 11);
	CHECK_EQ(level("", "12.0.0"), 12);
	CHECK_EQ(level("", "18.0.0"), 18);
	CHECK_EQ(level("", "18.1.0"), 18);
	CHECK_EQ(level("", "19.0.0"), 18);
	CHECK_EQ(level("", "4294967297.0.0"), 18);
}

static void
the_tag_counts_whatever_the_version_is(void)
{
	CHECK_EQ(level("19", "18.0.0"), 19);
	CHECK_EQ(level("19", "18.1.0"), 19);
	CHECK_EQ(level("19", "30.0.0"), 19);
	CHECK_EQ(level("16", "18.0.0"), 16);
	CHECK_EQ(level("1000", "18.2.0"), LEVEL_OWN);
	CHECK_EQ(level("18446744073709551617", "18.2.0"), LEVEL_OWN);
}

static void
a_tag_that_is_no_number_counts_as_absent(void)
{
	CHECK_EQ(level("19x", "18.0.0"), 18);
	CHECK_EQ(level("-19", "17.0.0"), 17);
	CHECK_EQ(level("high", ""), 0);
}

static void
the_rows_ascend_to_our_own_level(void)
{
#define X(name, number, words) number,
	static const unsigned numbers[] = { LEVELS(X) };
#undef X

	for (size_t i = 1; i < COUNT_OF(numbers); i++)
		CHECK(numbers[i - 1] < numbers[i]);
	CHECK_EQ(numbers[COUNT_OF(numbers) - 1], LEVEL_OWN);
	CHECK(strcmp(level_words(LEVEL_ENROLL), "proconsul 19.0.0 or later") ==
	      0);
}

int
main(void)
{
	RUN(without_the_tag_the_major_number_counts_up_to_18);
	RUN(the_tag_counts_whatever_the_version_is);
	RUN(a_tag_that_is_no_number_counts_as_absent);
	RUN(the_rows_ascend_to_our_own_level);
	return (tap_done());
}
