/*
 * -format=json for commands that print their progress while they work. The
 * progress then goes to standard error, as does the output of child processes,
 * and standard output gets one object at the end.
 *
 * Tests  tests/system/enroll/enroll_repeat_test.py
 */
#ifndef PROCONSUL_OUTCOME_H
#define PROCONSUL_OUTCOME_H

#include "doc.h"

struct outcome {
	struct run *run;     /* lent */
	struct json *object; /* for the command to fill, in either format */
	int output;	     /* owned; the real standard output, or -1 */
	FILE *stream;	     /* lent; the real stdout */
};

/* Check the format, which is pretty or json. Returns 1 after printing an error.
 * Otherwise returns 0, and outcome_end() must follow. */
int outcome_begin(struct outcome *, struct run *, const char *format);
void outcome_set_bool(struct outcome *, const char *key, bool);
/* Print the object if the format is json, unless the command has failed with
 * the status 1. Returns the exit status. */
int outcome_end(struct outcome *, int status);

#endif
