/*
 * The message by which the runner has a subreaper (subreaper.h) start a script.
 * It carries the arguments and the descriptors of the script.
 *
 * The subreaper starts the script with vfork(), which copies no memory. Only
 * the child receives the descriptors. A script may stop its subreaper at once,
 * and the runner would never see the end of a pipe that the subreaper still
 * holds.
 */
#ifndef HEALTHD_RUNNER_LAUNCH_H
#define HEALTHD_RUNNER_LAUNCH_H

#include <sys/types.h>

#include "healthd/health_types.h"
#include "script_rules.h"

enum launch_fd {
	LAUNCH_INPUT,
	LAUNCH_OUTPUT,
	LAUNCH_FAILURE, /* gets the errno if the script cannot be started */
	LAUNCH_FD_COUNT,
};

struct launch {
	const char *path;
	const struct slice_list *args;
	const char *file; /* the last argument, unless it is NULL */
	const struct slice_list *environment; /* follows the runner's own */
	bool is_check;
	int fds[LAUNCH_FD_COUNT];
};

/* In the runner: returns 0, or the errno. */
int launch_send(int line, const struct launch *);
/* In the subreaper: start the script of the next message, which has `size`
 * bytes. The child sends the first subreaper_word. Returns its process id, or
 * -1. */
pid_t launch_start(int line, size_t size, const struct script_limits *);

#endif
