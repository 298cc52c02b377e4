/* Declarations that the files of the manual page tool share; see pages.c. */
#ifndef MAN_PAGES_H
#define MAN_PAGES_H

#include "common/codec/newer.h"

/* Print a text of a table as mdoc, one sentence per line. */
void text_print(const char *);
/* Copy a page from standard input to standard output, and insert lists of
 * commands and flags. Returns the exit status. */
int commands_main(void);
/* Print the lists of proconsul-today(7). */
void today_print(void);
void newer_print(enum newer_fate);

#endif
