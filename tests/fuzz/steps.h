/*
 * Splits the input of a fuzzer into steps.
 *
 * A step is a letter for its action, a character for a number ('0' is 0), and
 * data. A newline and '@' stand between two steps. The format has no lengths,
 * so a mutation that inserts or removes bytes spoils only one step.
 */
#ifndef TESTS_FUZZ_STEPS_H
#define TESTS_FUZZ_STEPS_H

#include <string.h>

#include "common/base/bytes.h"

/* Further steps are ignored, so that no input takes long. */
#define STEPS_MAX 200

struct step {
	uint8_t action;
	uint8_t number;
	struct slice data; /* lent by the input */
};

/* Remove the first step from *rest, and return it. */
static inline struct step
step_take(struct slice *rest)
{
	const uint8_t *end = memmem(rest->data, rest->size, "\n@", 2);
	size_t size = end != NULL ? (size_t)(end - rest->data) : rest->size;
	struct step step = { .data = SLICE("") };

	if (size > 0)
		step.action = rest->data[0];
	if (size > 1) {
		step.number = (uint8_t)(rest->data[1] - '0');
		step.data = slice(rest->data + 2, size - 2);
	}
	*rest = slice_tail(*rest, end != NULL ? size + 2 : size);
	return (step);
}

/* Returns a byte of the step's data as a number, or 0 if there is none. */
static inline uint8_t
step_argument(struct step step, size_t index)
{
	return (index < step.data.size ? (uint8_t)(step.data.data[index] - '0')
				       : 0);
}

#endif
