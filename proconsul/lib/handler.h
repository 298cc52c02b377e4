/*
 * The program that watch, changes and lock run, directly or through a shell.
 *
 * The program is the child of a guard, a small process that outlives even a
 * SIGKILL of the command. If the command asks for it or dies, the guard ends the
 * program and all its descendants: by SIGTERM, and after HANDLER_GRACE by
 * SIGKILL. All three stay in one process group, so the program can use the
 * terminal.
 *
 * Errors  in the words of Go's os/exec, which Consul prints
 */
#ifndef PROCONSUL_HANDLER_H
#define PROCONSUL_HANDLER_H

#include <sys/types.h>

#include "common/base/bytes.h"
#include "common/base/clock.h"
#include "common/base/err.h"
#include "common/codec/type.h"

#define HANDLER_GRACE SECONDS(5) /* between SIGTERM and SIGKILL */

struct handler_plan {
	int argc; /* the program and its arguments, or a shell's words */
	char **argv;
	bool uses_shell;	     /* $SHELL, or /bin/sh */
	struct slice_list variables; /* "NAME=value", for the environment */
	int input; /* descriptor of its standard input; lent */
};

struct handler {
	pid_t pid; /* of the program */
	pid_t guard;
	int socket; /* owned; its end of file tells the guard to end the program */
};

/* Call signals_open() first, whose mask the guard inherits. *why: "fork/exec /x:
 * no such file or directory". */
enum err handler_start(
    const struct handler_plan *, struct handler *, struct buf *why);
/* Have the program ended, with all that it has started. Does not wait. */
void handler_stop(const struct handler *);
/* Whether the handler has ended, and after handler_stop() its descendants too.
 * Then it is freed, and *why is "exit status 3", "signal: killed", or empty on
 * success. Does not wait; SIGCHLD announces the end. */
bool handler_has_ended(const struct handler *, struct buf *why);
/* Append those words for a status of waitpid(). */
void handler_put_status(struct buf *why, int status);
/*
 * Run the handler with `input` in place of the plan's, and wait for it. If one
 * of `signals` (signals.h) asks us to stop, end it and set *is_stopped.
 * ERR_IO: it did not start. ERR_REFUSED: it failed.
 */
enum err handler_run(const struct handler_plan *, struct slice input,
    int signals, bool *is_stopped, struct buf *why);

#endif
