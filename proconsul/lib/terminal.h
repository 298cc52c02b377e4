/*
 * Keeps what commands print from acting on a terminal. Others choose the names,
 * values and errors in it.
 *
 * Like ls(1), a command shows "?" for each byte of a control character, and for
 * each that is not UTF-8. Tabs and line ends stay. Pipes and files get the
 * exact bytes, and the programs that a command starts write by themselves.
 *
 * Tests  tests/system/commands/command_output_test.py
 */
#ifndef PROCONSUL_TERMINAL_H
#define PROCONSUL_TERMINAL_H

#include <stdbool.h>

/* Filter stdout and stderr from now on, as far as they are terminals. */
void terminal_guard(void);
/* Returns whether stdout is filtered, so that write(2) must not bypass it. */
bool terminal_is_stdout(void);
/* Stop filtering, in a child that redirects them. */
void terminal_unguard(void);

#endif
