/* Counts the blocking reads of one list; see crowd.h. */
#include <stdlib.h>

#include "common/base/xmalloc.h"
#include "crowd.h"

/* For fewer reads, a view and a listing cost more than they save. */
#define LARGE_COUNT 3

struct crowd {
	struct idmap_node node;
	size_t count;
};

struct crowd *
crowd_join(struct idmap *all, uint64_t family)
{
	struct crowd *crowd = idmap_get(all, family);

	if (crowd == NULL) {
		crowd = xcalloc(1, sizeof(*crowd));
		crowd->node.id = family;
		idmap_put(all, &crowd->node);
	}
	crowd->count++;
	return (crowd);
}

void
crowd_leave(struct idmap *all, struct crowd *crowd)
{
	if (crowd != NULL && --crowd->count == 0)
		free(idmap_take(all, crowd->node.id));
}

bool
crowd_is_large(const struct crowd *crowd)
{
	return (crowd != NULL && crowd->count >= LARGE_COUNT);
}
