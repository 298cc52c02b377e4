/* How many clients a server with many streams sends away. */
#include "httpd/xds/core/shedding.h"
#include "tests/lib/tap.h"

static size_t
first_step(size_t streams, size_t share, size_t calls)
{
	return (shedding_step(&(struct shedding){ 0 }, streams, share, calls));
}

static void
test_thresholds(void)
{
	CHECK(first_step(99, 33, 99) == 0);
	CHECK(first_step(100, 33, 50) == 1);
	CHECK(first_step(1250, 1000, 1250) == 0);
	CHECK(first_step(1251, 1000, 1251) == 12);
	CHECK(first_step(5000, 0, 5000) == 0);
	CHECK(first_step(5000, 1000, 0) == 0);
}

static void
test_clients_that_leave(void)
{
	struct shedding s = { 0 };
	size_t streams = 9000;

	for (int second = 0; second < 120; second++)
		streams -= shedding_step(&s, streams, 3000, streams);
	CHECK(streams <= 3750);
	CHECK(streams > 3700);
}

static void
test_clients_that_come_back(void)
{
	struct shedding s = { 0 };
	size_t ended = 0;

	for (int second = 0; second < 620; second++)
		ended += shedding_step(&s, 1000, 500, 1000);
	CHECK(ended == 200);
	CHECK(shedding_step(&s, 1000, 500, 1000) == 10);
}

int
main(void)
{
	RUN(test_thresholds);
	RUN(test_clients_that_leave);
	RUN(test_clients_that_come_back);
	return (tap_done());
}
