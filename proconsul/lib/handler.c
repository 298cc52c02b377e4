/* Runs the program of `watch`, `changes` or `lock`; see handler.h. */
#include <ctype.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/xmalloc.h"
#include "common/log/log.h"
#include "files.h"
#include "handler.h"
#include "signals.h"

#define DEFAULT_SHELL "/bin/sh"

/* The arguments as one line, as a shell's -c takes it. */
static char *
words_join(int argc, char **argv)
{
	struct buf text = { 0 };
	char *line;
	int i;

	for (i = 0; i < argc; i++)
		buf_printf(&text, "%s%s", i > 0 ? " " : "", argv[i]);
	line = xstrdup(buf_text(&text));
	buf_deinit(&text);
	return (line);
}

static bool
is_replaced(struct slice old, const struct slice_list *variables)
{
	size_t end = slice_find(old, '=', 0);

	for (size_t i = 0; end != SIZE_MAX && i < variables->count; i++)
		if (slice_starts_with(
			variables->items[i], slice_head(old, end + 1)))
			return (true);
	return (false);
}

/* Returns our environment with these variables, which replace those of the same
 * names. */
static char **
environment_with(const struct slice_list *variables, struct arena *arena)
{
	size_t count = 0, kept = 0;
	char **made;

	while (environ[count] != NULL)
		count++;
	made = arena_array(arena, count + variables->count + 1, sizeof(*made));
	for (size_t i = 0; i < count; i++)
		if (!is_replaced(slice_of_text(environ[i]), variables))
			made[kept++] = environ[i];
	for (size_t i = 0; i < variables->count; i++)
		made[kept++] = arena_text(arena, variables->items[i]);
	return (made);
}

/* Start the program. Signals that we block or ignore are reset to their
 * defaults in the child. */
static int
spawn(const struct handler_plan *plan, char **argv, pid_t *pid)
{
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attributes;
	sigset_t none, defaults;
	struct arena arena;
	int error;

	sigemptyset(&none);
	sigemptyset(&defaults);
	sigaddset(&defaults, SIGPIPE);
	sigaddset(&defaults, SIGINT);
	if (posix_spawn_file_actions_init(&actions) != 0 ||
	    posix_spawnattr_init(&attributes) != 0)
		fatal("out of memory");
	posix_spawnattr_setsigmask(&attributes, &none);
	posix_spawnattr_setsigdefault(&attributes, &defaults);
	posix_spawnattr_setflags(
	    &attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
	posix_spawn_file_actions_adddup2(&actions, plan->input, STDIN_FILENO);
	arena_init(&arena);
	error = posix_spawnp(pid, argv[0], &actions, &attributes, argv,
	    environment_with(&plan->variables, &arena));
	posix_spawnattr_destroy(&attributes);
	posix_spawn_file_actions_destroy(&actions);
	arena_deinit(&arena);
	return (error);
}

enum err
handler_start(const struct handler_plan *plan, pid_t *pid, struct buf *why)
{
	char *shell = getenv("SHELL"), default_shell[] = DEFAULT_SHELL;
	char option[] = "-c", *line = NULL, **argv = plan->argv;
	char *shell_argv[4] = { NULL };
	int error;

	if (plan->uses_shell) {
		line = words_join(plan->argc, plan->argv);
		shell_argv[0] =
		    shell != NULL && *shell != '\0' ? shell : default_shell;
		shell_argv[1] = option;
		shell_argv[2] = line;
		argv = shell_argv;
	}
	error = spawn(plan, argv, pid);
	if (error == ENOENT && strchr(argv[0], '/') == NULL) {
		buf_printf(why,
		    "exec: \"%s\": executable file not found in $PATH",
		    argv[0]);
	} else if (error != 0) {
		buf_printf(why, "fork/exec %s: ", argv[0]);
		errno_put(why, error);
	}
	free(line);
	return (error == 0 ? ERR_OK : ERR_IO);
}

/* Send each process SIGTERM only once: many programs take a second one as an
 * order to end at once. */
static void
ask_to_end(pid_t pid, int signal, struct buf *asked)
{
	size_t i;

	for (i = 0; signal != SIGKILL && i < asked->size; i += sizeof(pid)) {
		if (memcmp(asked->data + i, &pid, sizeof(pid)) == 0)
			return;
	}
	buf_put(asked, &pid, sizeof(pid));
	kill(pid, signal);
}

bool
handler_end(pid_t handler, int signal, struct buf *asked)
{
	bool is_alone = true;
	char path[64];
	FILE *children;
	int pid;

	/* From now on orphans are our children, not those of init. */
	prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0);
	snprintf(path, sizeof(path), "/proc/self/task/%d/children", getpid());
	children = fopen(path, "re");
	if (children == NULL) { /* a kernel without this file */
		if (waitid(P_PID, (id_t)handler, &(siginfo_t){ 0 },
			WEXITED | WNOHANG | WNOWAIT) == 0)
			ask_to_end(handler, signal, asked);
		return (true);
	}
	while (fscanf(children, "%d", &pid) == 1) {
		if (pid != handler && waitpid(pid, NULL, WNOHANG) == pid)
			continue;
		is_alone = is_alone && pid == handler;
		ask_to_end(pid, signal, asked);
	}
	fclose(children);
	return (is_alone);
}

bool
handler_has_ended(pid_t pid, struct buf *why)
{
	const char *name;
	int status;

	if (waitpid(pid, &status, WNOHANG) != pid)
		return (false);
	if (WIFSIGNALED(status)) {
		name = strsignal(WTERMSIG(status));
		buf_printf(why, "signal: %c%s%s",
		    tolower((unsigned char)name[0]), name + 1,
		    WCOREDUMP(status) ? " (core dumped)" : "");
	} else if (WEXITSTATUS(status) != 0) {
		buf_printf(why, "exit status %d", WEXITSTATUS(status));
	}
	return (true);
}

/* The child gets its input from a file: it might not fit into a pipe. */
static int
input_make(struct slice input)
{
	int fd = memfd_create("watch", MFD_CLOEXEC);

	if (fd == -1)
		fatal("memfd_create: %m");
	while (input.size > 0) {
		ssize_t size = write(fd, input.data, input.size);

		if (size <= 0)
			fatal("write: %m");
		input = slice_tail(input, (size_t)size);
	}
	if (lseek(fd, 0, SEEK_SET) != 0)
		fatal("lseek: %m");
	return (fd);
}

/* End the program and what it has started, by force after a while. */
static void
stop(pid_t pid, int signals, struct buf *why)
{
	struct instant until = instant_add(instant_now(), HANDLER_GRACE);
	struct pollfd ready = { .fd = signals, .events = POLLIN };
	struct buf asked = { 0 };
	bool has_ended = false;

	while (!handler_end(pid,
		   instant_before(instant_now(), until) ? SIGTERM : SIGKILL,
		   &asked) ||
	       !has_ended) {
		poll(&ready, 1, 100);
		signals_came(signals);
		has_ended = has_ended || handler_has_ended(pid, why);
	}
	buf_deinit(&asked);
}

enum err
handler_run(const struct handler_plan *plan, struct slice input, int signals,
    bool *is_stopped, struct buf *why)
{
	struct pollfd ready = { .fd = signals, .events = POLLIN };
	struct handler_plan with_input = *plan;
	enum err err;
	pid_t pid;

	with_input.input = input_make(input);
	err = handler_start(&with_input, &pid, why);
	close(with_input.input);
	if (err != ERR_OK)
		return (err);
	do {
		poll(&ready, 1, 1000);
		if (signals_came(signals)) {
			stop(pid, signals, why);
			*is_stopped = true;
			return (ERR_OK);
		}
	} while (!handler_has_ended(pid, why));
	return (why->size > 0 ? ERR_REFUSED : ERR_OK);
}
