/* Selects instances whose checks pass; see passing.h. */
#include "passing.h"
#include "floor.h"

size_t
passing_keep(struct check_service_node *rows, size_t count)
{
	struct floor floor = { .is_only_passing = true };
	size_t i = 0;

	floor_judge(&floor, rows, count);
	while (i < count) {
		if (floor_admits(&floor, &rows[i]))
			i++;
		else
			rows[i] = rows[--count];
	}
	return (count);
}
