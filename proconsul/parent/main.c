/*
 * proconsul-parent: the launcher, the reader and the keeper, without the rest
 * of the command line. Only their commands execute it
 * (proconsul/commands/parents.c). Its arguments are there for ps(1) to show.
 *
 * Source  docs/internals/parents.md
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "common/base/called.h"
#include "common/base/file.h"
#include "common/log/crash_report.h"
#include "common/log/log.h"
#include "proconsul/launcher/checker.h"
#include "proconsul/launcher/parent.h"
#include "proconsul/launcher/programs.h"

/* The program proconsul that has started us, even if it was replaced since. */
static int command;
static char command_path[32];

/* An emulator of another processor opens the path once more, so the descriptor
 * has to survive the exec. */
static const char *
command_expose(void)
{
	(void)fcntl(command, F_SETFD, 0);
	return (command_path);
}

/* A proconsul that is too old to be a checker would print its usage into the
 * log. The parent reports the failure. */
void
child_become_checker(void)
{
	close(STDOUT_FILENO);
	close(STDERR_FILENO);
	setenv(CALLED_VARIABLE, called_name(), 1);
	execl(command_expose(), CHECKER_NAME, (char *)NULL);
	_exit(EXIT_CANNOT_EXECUTE);
}

void
child_become_restart(const char *run_dir)
{
	execl(command_expose(), program_invocation_name, "restart", "-run-dir",
	    run_dir, (char *)NULL);
	fprintf(
	    stderr, "==> Cannot restart the daemons: %s\n", strerror(errno));
	_exit(EXIT_CANNOT_EXECUTE);
}

/* Fills *invocation, which is lent by *bytes. */
static void
invocation_receive(struct invocation *invocation, struct buf *bytes)
{
	const char *number = getenv(PARENT_VARIABLE);
	int file = number != NULL ? (int)strtol(number, NULL, 10) : -1;

	if (!file_read_open(file, INT_MAX, bytes) ||
	    !fields_read(invocation_rows, buf_slice(bytes), invocation))
		fatal(ADVICE("this program is not meant to be started by hand: "
			     "run `proconsul agent`"));
	close(file);
	unsetenv(PARENT_VARIABLE);
}

int
main(void)
{
	static struct buf bytes;
	struct invocation invocation;

	crash_report_start("proconsul-parent", STDERR_FILENO);
	invocation_receive(&invocation, &bytes);
	(void)prctl(PR_SET_NAME, invocation.process_name);
	called_set(program_invocation_short_name, false);
	command = (int)invocation.command;
	(void)fcntl(command, F_SETFD, FD_CLOEXEC);
	snprintf(
	    command_path, sizeof(command_path), "/proc/self/fd/%d", command);
	programs_set_command(command_path);
	return (parent_main(&invocation));
}
