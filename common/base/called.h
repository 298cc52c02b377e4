/*
 * Advice under the name by which the program was called.
 *
 * The source says "proconsul status" and "raftd(8)". Whoever has installed the
 * zip as consul reads "consul status" and "`consul help raftd`". As with
 * gettext(3), a format is reworded before its arguments are put in, so the
 * keys, names and paths of users never change.
 *
 * The field Advice of a status is the exception. It travels to other machines
 * as the source has it, and whoever shows it calls called_reword().
 * tests/lint/advice finds advice that is not marked.
 *
 * Threads  called_set() comes before the first thread; the rest is safe.
 * Tests    tests/common/called_test.c,
 *          tests/system/commands/program_name_test.py
 */
#ifndef COMMON_CALLED_H
#define COMMON_CALLED_H

#include "arena.h"
#include "bytes.h"

/* The launcher tells its name to the daemons in this variable. */
#define CALLED_VARIABLE "PROCONSUL_CALLED"
#define CALLED_NAME_MAX 64

/* Mark a literal, also a format, that names a command or a manual page. */
#define ADVICE(literal)	      called_text("" literal)
#define ADVICE_SLICE(literal) slice_of_text(ADVICE(literal))

/* Set the name. NULL, and a name that a shell would not read as one plain
 * word, mean "proconsul". Advice names `help` in place of manual pages if the
 * program has another name, or is the single file. */
void called_set(const char *name, bool is_single);
const char *called_name(void);

/* Returns a text with the name in it. Both last as long as the process, so
 * pass only a literal, or a text of a constant table. */
const char *called_text(const char *) __attribute__((format_arg(1)));
/* Returns the Advice of a status with the name in it. Words in a shell's
 * quotes stay, since advice_word() has made them from the names of users. */
struct slice called_reword(struct arena *, struct slice advice);

#endif
