/* A daemon gets its folders only after its sandbox has closed. */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/daemon/data_folders.h"
#include "tests/lib/tap.h"

static char top[] = "/tmp/data_folders_test.XXXXXX";
static const struct config config = { .data_dir = top };

/* Returns the exit status of a process that asks for a folder. */
static int
status_of_use(void)
{
	int status = -1;
	pid_t child;

	fflush(stdout);
	if ((child = fork()) == 0) {
		(void)data_folders_get("checks");
		_exit(0);
	}
	CHECK_EQ(waitpid(child, &status, 0), child);
	return (WIFEXITED(status) ? WEXITSTATUS(status) : -1);
}

static void
test_only_names_are_known_before_the_release(void)
{
	CHECK(mkdir("checks", 0700) == 0 && mkdir("elsewhere", 0700) == 0);
	CHECK_EQ(symlink("elsewhere", "services"), 0);
	CHECK_EQ(symlink("nowhere", "services/link"), 0);
	data_folders_open(DAEMON_healthd, &config);
	CHECK(data_folders_have("services", "link"));
	CHECK(!data_folders_have("checks", "state"));
	CHECK_EQ(status_of_use(), 1);
	data_folders_fill(&config);
	CHECK(data_folders_have("checks", "state"));
	CHECK_EQ(status_of_use(), 1);
}

static void
test_the_release_gives_a_daemon_its_own_folders(void)
{
	char held[FOLDER_HELD_MAX];

	data_folders_release();
	CHECK_EQ(status_of_use(), 0);
	CHECK_EQ(unlinkat(data_folders_get("services"), "link", 0), 0);
	CHECK_EQ(data_folders_get("services/configs"), -1);
	data_folders_path("checks/state", held);
	CHECK_EQ(access(held, W_OK), 0);
	data_folders_path("raft", held);
	CHECK_EQ(held[0], '\0');
}

int
main(void)
{
	const char *const made[] = { "checks/state", "checks", "services",
		"elsewhere", top };

	if (mkdtemp(top) == NULL || chdir(top) != 0)
		return (1);
	RUN(test_only_names_are_known_before_the_release);
	RUN(test_the_release_gives_a_daemon_its_own_folders);
	for (size_t i = 0; i < COUNT_OF(made); i++)
		(void)remove(made[i]);
	return (tap_done());
}
