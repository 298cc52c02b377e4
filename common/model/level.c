/* Reads and names the levels of agents; see level.h. */
#include <assert.h>

#include "level.h"

/* Returns the number at the start of the text, but at most `limit`. */
static unsigned
leading_number(struct slice text, unsigned limit, size_t *digit_count)
{
	unsigned number = 0;
	size_t at = 0;

	for (; at < text.size && text.data[at] >= '0' && text.data[at] <= '9';
	     at++) {
		number = number * 10 + (unsigned)(text.data[at] - '0');
		if (number > limit)
			number = limit;
	}
	*digit_count = at;
	return (number);
}

/* A tag that is not a number counts as absent, which refuses more, not less. */
enum level
level_of_agent(struct slice tag, struct slice release)
{
	size_t plus = slice_find(release, '+', 0), digit_count;
	unsigned announced = leading_number(tag, LEVEL_OWN, &digit_count);

	if (digit_count > 0 && digit_count == tag.size)
		return (announced);
	if (plus != SIZE_MAX)
		release = slice_tail(release, plus + 1);
	return (leading_number(release, LEVEL_UNTAGGED, &digit_count));
}

const char *
level_words(enum level level)
{
#define X(name, number, words) [number] = words,
	static const char *const all[] = { LEVELS(X) };
#undef X

	assert(level <= LEVEL_OWN);
	assert(all[level] != NULL);
	return (all[level]);
}
