/* Addresses with a claim; see forwarded_for.h. */
#include "forwarded_for.h"

#define OPENING " (claims "

struct slice
forwarded_for_join(
    struct slice address, struct slice claimed, struct arena *arena)
{
	if (claimed.size == 0)
		return (address);
	return (arena_printf(arena, "%.*s" OPENING "%.*s)", SLICE_ARGS(address),
	    SLICE_ARGS(claimed)));
}

struct slice
forwarded_for_take(struct slice *text)
{
	size_t at = slice_find(*text, ' ', 0);
	struct slice claim;

	if (at == SIZE_MAX)
		return (SLICE(""));
	claim = slice_tail(*text, at);
	if (!slice_starts_with(claim, SLICE(OPENING)) ||
	    claim.data[claim.size - 1] != ')')
		return (SLICE(""));
	text->size = at;
	claim.size--;
	return (slice_tail(claim, SLICE(OPENING).size));
}
