/*
 * The floor of a service: while less than that share of its instances is
 * healthy, readers also get the failing ones (proconsul-protect(1)).
 *
 * A server writes the floor into each row that it may keep, and leaves it out
 * of the others (catalogd/read/view_health.c). So a row still depends on no
 * other row, and each reader judges the share among those that its tags and
 * filters have selected. DNS, ?passing, prepared queries, xDS and `why` all
 * decide here.
 *
 * Tests  tests/common/floor_test.c, tests/system/catalog/floor_test.py
 */
#ifndef COMMON_FLOOR_H
#define COMMON_FLOOR_H

#include "rpc_types.h"

struct floor {
	/* Set by the caller: what counts as healthy. */
	bool is_only_passing;
	struct slice_list ignored; /* lent; IDs of checks */
	/* Set by floor_judge(): */
	uint64_t percent; /* 0 unless the floor holds */
	size_t healthy, counted;
	bool has_live_nodes;
};

/* Find out whether the floor holds among these instances. */
void floor_judge(
    struct floor *, const struct check_service_node *, size_t count);
/* Returns whether the floor holds and extends to this instance. */
bool floor_keeps(const struct floor *, const struct check_service_node *);
/* Returns whether the reader gets the instance: it is healthy, or kept. */
bool floor_admits(const struct floor *, const struct check_service_node *);

#endif
