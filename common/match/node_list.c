/* Lists of node names with wildcards; see node_list.h. */
#include "node_list.h"

/* Remove from *rest the first occurrence of a part, and all that is before it.
 * Returns false if there is none. */
static bool
skip_past(struct slice *rest, struct slice part)
{
	for (; rest->size >= part.size; *rest = slice_tail(*rest, 1))
		if (slice_equal_fold(slice_head(*rest, part.size), part)) {
			*rest = slice_tail(*rest, part.size);
			return (true);
		}
	return (false);
}

/* The parts before the first star and after the last are tied to the ends of
 * the name. For each part between them, the earliest place is the best. */
static bool
entry_covers(struct slice entry, struct slice name)
{
	size_t first = slice_find(entry, '*', 0), end_size;
	struct slice middle;

	if (first == SIZE_MAX)
		return (slice_equal_fold(entry, name));
	end_size = entry.size - slice_find_last(entry, '*') - 1;
	if (name.size < first + end_size ||
	    !slice_equal_fold(
		slice_head(entry, first), slice_head(name, first)) ||
	    !slice_equal_fold(slice_tail(entry, entry.size - end_size),
		slice_tail(name, name.size - end_size)))
		return (false);
	middle = slice_tail(slice_head(entry, entry.size - end_size), first);
	name = slice_tail(slice_head(name, name.size - end_size), first);
	while (middle.size > 0)
		if (!skip_past(&name, slice_take_field(&middle, '*')))
			return (false);
	return (true);
}

bool
node_list_covers(const struct slice_list *list, struct slice name)
{
	for (size_t i = 0; i < list->count; i++)
		if (entry_covers(list->items[i], name))
			return (true);
	return (false);
}
