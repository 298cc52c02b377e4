/*
 * The program that watch, changes and lock run, directly or through a shell.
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

/* *why: "fork/exec /x: no such file or directory". */
MUST_CHECK enum err handler_start(
    const struct handler_plan *, pid_t *, struct buf *why);
/*
 * Send `signal` to the handler and to all that it leaves behind: a shell that
 * ends does not end its commands. True if nothing but the handler is left.
 * After handler_has_ended() has returned true, call this until it returns true,
 * too, with SIGKILL when time is up. `asked` collects the processes that got
 * SIGTERM; it is empty at first.
 */
MUST_CHECK bool handler_end(pid_t, int signal, struct buf *asked);
/* Whether the handler has ended; then *why is "exit status 3", "signal:
 * killed", or empty on success. Does not wait. */
bool handler_has_ended(pid_t, struct buf *why);
/*
 * Run the handler with `input` in place of the plan's, and wait for it. If one
 * of `signals` (signals.h) asks us to stop, end it and set *is_stopped.
 * ERR_IO: it did not start. ERR_REFUSED: it failed.
 */
MUST_CHECK enum err handler_run(const struct handler_plan *, struct slice input,
    int signals, bool *is_stopped, struct buf *why);

#endif
