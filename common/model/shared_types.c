/* Tables of the structs about shared services; see shared_types.h. */
#include "shared_types.h"

/* clang-format off */
SHARED_TYPES(TYPE_DEFINE)
/* clang-format on */

bool
shared_can_run(const struct check_type *check)
{
	size_t target_size = 0;

#define X(id, name, field, ...) target_size += check->field.size;
	CHECK_PROBES(X)
#undef X
	if (check->script_args.count > 0 ||
	    check->docker_container_id.size > 0 || check->alias_node.size > 0 ||
	    check->alias_service.size > 0)
		return (false);
	return (check->ttl.ns > 0 || target_size > 0);
}
