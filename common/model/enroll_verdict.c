/* The words of the verdicts of enrollment; see enroll_verdict.h. */
#include <assert.h>

#include "enroll_types.h"
#include "enroll_verdict.h"
#include "errors.h"

static const char *const refusals[] = {
#define X(id, words) words,
	ENROLL_VERDICTS(X)
#undef X
};

const char *
enroll_refusal(enum enroll_verdict verdict)
{
	assert(verdict < COUNT_OF(refusals));
	return (refusals[verdict]);
}

enum enroll_verdict
enroll_verdict_of(struct slice error)
{
	struct slice reason;

	if (error_kind(error) != ERROR_NOT_ENROLLING)
		return (ENROLL_UNDECIDED);
	reason = slice_tail(error_cause(error), SLICE(ENROLL_REFUSED).size);
	for (size_t i = 0; i < COUNT_OF(refusals); i++)
		if (*refusals[i] != '\0' &&
		    slice_starts_with(reason, slice_of_text(refusals[i])))
			return ((enum enroll_verdict)i);
	return (ENROLL_UNDECIDED);
}
