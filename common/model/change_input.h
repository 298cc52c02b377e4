/*
 * The input of a program that is run for changes, by `proconsul changes` or by
 * a watch of the configuration. proconsul-changes(1) describes it.
 */
#ifndef COMMON_CHANGE_INPUT_H
#define COMMON_CHANGE_INPUT_H

#include "common/codec/type.h"

struct change_input {
	struct slice lines;	     /* lent; for its standard input */
	struct slice index;	     /* of the last line, in decimal */
	struct slice_list variables; /* "NAME=value", of the last line */
};

/* Returns the input of the next run: the first of `lines`, or all of them if
 * `is_batch`. Each line is a JSON object and ends in a newline. */
struct change_input change_input_next(
    struct slice lines, bool is_batch, struct arena *);

#endif
