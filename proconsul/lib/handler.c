/* Runs the program of `watch`, `changes` or `lock`; see handler.h. */
#include <ctype.h>
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/xmalloc.h"
#include "common/log/log.h"
#include "files.h"
#include "handler.h"
#include "handler_guard.h"
#include "signals.h"

#define DEFAULT_SHELL "/bin/sh"

/* The arguments as one line, as a shell's -c takes it. */
static char *
words_join(int argc, char **argv)
{
	struct buf text = {};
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

enum err
handler_start(
    const struct handler_plan *plan, struct handler *out, struct buf *why)
{
	char *shell = getenv("SHELL"), default_shell[] = DEFAULT_SHELL;
	char option[] = "-c", *line = NULL, *shell_argv[4] = { NULL };
	struct arena arena = {};
	struct program program = { plan->argv,
		environment_with(&plan->variables, &arena), plan->input };
	int error;

	if (plan->uses_shell) {
		line = words_join(plan->argc, plan->argv);
		shell_argv[0] =
		    shell != NULL && *shell != '\0' ? shell : default_shell;
		shell_argv[1] = option;
		shell_argv[2] = line;
		program.argv = shell_argv;
	}
	error = handler_guard_start(&program, out);
	if (error == ENOENT && strchr(program.argv[0], '/') == NULL) {
		buf_printf(why,
		    "exec: \"%s\": executable file not found in $PATH",
		    program.argv[0]);
	} else if (error != 0) {
		buf_printf(why, "fork/exec %s: ", program.argv[0]);
		errno_put(why, error);
	}
	free(line);
	arena_deinit(&arena);
	return (error == 0 ? ERR_OK : ERR_IO);
}

void
handler_stop(const struct handler *h)
{
	shutdown(h->socket, SHUT_WR);
}

void
handler_put_status(struct buf *why, int status)
{
	const char *name;

	if (WIFSIGNALED(status)) {
		name = strsignal(WTERMSIG(status));
		buf_printf(why, "signal: %c%s%s",
		    tolower((unsigned char)name[0]), name + 1,
		    WCOREDUMP(status) ? " (core dumped)" : "");
	} else if (WEXITSTATUS(status) != 0) {
		buf_printf(why, "exit status %d", WEXITSTATUS(status));
	}
}

bool
handler_has_ended(const struct handler *h, struct buf *why)
{
	int status;

	if (waitpid(h->guard, &status, WNOHANG) != h->guard)
		return (false);
	/* If the guard was killed, its own status stands for the program's. */
	(void)recv(h->socket, &status, sizeof(status), MSG_DONTWAIT);
	close(h->socket);
	handler_put_status(why, status);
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

enum err
handler_run(const struct handler_plan *plan, struct slice input, int signals,
    bool *is_stopped, struct buf *why)
{
	struct pollfd ready = { .fd = signals, .events = POLLIN };
	struct handler_plan with_input = *plan;
	bool is_asked = false;
	struct handler handler;
	enum err err;

	with_input.input = input_make(input);
	err = handler_start(&with_input, &handler, why);
	close(with_input.input);
	if (err != ERR_OK)
		return (err);
	do {
		poll(&ready, 1, 1000);
		if (signals_came(signals)) {
			handler_stop(&handler);
			is_asked = true;
		}
	} while (!handler_has_ended(&handler, why));
	*is_stopped |= is_asked;
	return (why->size > 0 && !is_asked ? ERR_REFUSED : ERR_OK);
}
