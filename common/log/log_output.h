/*
 * Writes the log to standard output and standard error, and keeps a reader that
 * has stopped, or a volume that is frozen, from blocking the process.
 *
 * By default the caller writes each line itself. A program that serves others
 * leaves that to a thread (log_writer.h).
 * O_NONBLOCK would be simpler, but it would also apply to all other programs
 * that share the pipe, the socket or the terminal.
 *
 * Order    a forked child writes its lines itself again
 * Threads  any thread may add lines
 * Tests    tests/system/agent/unread_log_test.py, frozen_log_test.py
 */
#ifndef COMMON_LOG_OUTPUT_H
#define COMMON_LOG_OUTPUT_H

#include "common/base/bytes.h"

/* Stop waiting for the reader, in a process that may not have a thread yet.
 * A regular file is still waited for, since poll() always calls it ready. */
void log_output_prepare(void);
/* Stop waiting for the reader, and start the thread. Call this after the
 * process has given up its capabilities and entered Landlock, which only later
 * threads inherit, and before seccomp. */
void log_output_start(void);
/* Write lines, which end in newlines, to standard output. */
void log_output_put(struct slice lines);
/* The same for standard error. */
void log_output_put_error(struct slice lines);
/* Wait for the lines to be written, but at most a second. exit() and the report
 * of a crash do this by themselves, and _exit() does not. */
void log_output_flush(void);

/* Sets the name by which this process appears in its lines. The text must last.
 * crash_report_start() and crash_report_rename() call this. */
void log_set_process(const char *name);

/* Any thread may call the rest. It is in log.c, which knows the format. */

/* Is the log in the JSON form? Does it go to the journal? */
bool log_is_json(void);
bool log_is_journal(void);
/* Append the line which says that `count` lines were dropped. */
void log_put_dropped(uint64_t count, bool is_for_output, struct buf *out);
/* Log an error on standard output only, without the tap of log.h. */
void log_trouble(const char *message, const char *why);

#endif
