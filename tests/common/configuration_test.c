/*
 * The id of the configuration's files (common/daemon/configuration.c). After an
 * upgrade, the running launcher compares its own with that of newer daemons.
 */
#include "common/daemon/configuration.h"
#include "tests/lib/tap.h"

#define DIRECTORY "-config-dir=/etc/consul.d"
#define ONE_FILE  "-config-file=/a/b.hcl"

/* Returns the id for flags that are separated by spaces. */
static uint64_t
id_of(const char *flags)
{
	char text[128], *argv[4], *rest = text;
	int argc = 0;

	snprintf(text, sizeof(text), "%s", flags);
	while (rest != NULL)
		argv[argc++] = strsep(&rest, " ");
	return (configuration_id(argc, argv));
}

/* The results are those of commit 2ba2a121 on a little-endian machine. */
static void
test_id_never_changes(void)
{
	CHECK(id_of("-dev") == 0xbe8cab644efdda51U);
	CHECK(id_of(DIRECTORY) == 0x384aed65c9ba65f6U);
	CHECK(id_of(ONE_FILE) == 0x2107ddc46612f271U);
	CHECK(id_of(DIRECTORY " " ONE_FILE) == 0x520055e4929b1c87U);
	CHECK(id_of("-config-format=json " ONE_FILE " " DIRECTORY) ==
	      0x5d2a73951721f01bU);
}

int
main(void)
{
	RUN(test_id_never_changes);
	return (tap_done());
}
