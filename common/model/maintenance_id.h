/*
 * The IDs of the checks that show maintenance mode. Other programs may register
 * them too, but only with the right to set that mode.
 *
 * Tests  tests/system/acl/maintenance_rights_test.py
 */
#ifndef COMMON_MAINTENANCE_ID_H
#define COMMON_MAINTENANCE_ID_H

#include "common/base/bytes.h"

#define NODE_MAINTENANCE_ID	   "_node_maintenance"
#define SERVICE_MAINTENANCE_PREFIX "_service_maintenance:"

/* Returns whether a check has an ID of maintenance mode. If so,
 * *service_id is the instance that it names, or empty for the node. Like the
 * catalog, this ignores case. */
static inline bool
maintenance_id_parse(struct slice check_id, struct slice *service_id)
{
	const struct slice prefix = SLICE(SERVICE_MAINTENANCE_PREFIX);

	if (slice_equal_fold(check_id, SLICE(NODE_MAINTENANCE_ID))) {
		*service_id = SLICE("");
		return (true);
	}
	if (check_id.size <= prefix.size ||
	    !slice_equal_fold(slice_head(check_id, prefix.size), prefix))
		return (false);
	*service_id = slice_tail(check_id, prefix.size);
	return (true);
}

#endif
