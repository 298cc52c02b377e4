/*
 * Compares two texts, which have no NUL, line by line.
 *
 * Limits  the diff is the shortest one if it has up to 2,048 changed lines;
 *         else it replaces all lines
 * Source  Myers, "An O(ND) Difference Algorithm and Its Variations", 3
 */
#ifndef PROCONSUL_DIFF_H
#define PROCONSUL_DIFF_H

#include <stdio.h>

#include "common/base/bytes.h"

/* Print the hunks of a unified diff. A missing newline at the end is only
 * marked if the other text has one. */
void diff_print(struct slice from, struct slice to, FILE *);

#endif
