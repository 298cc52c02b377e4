/* The health of instances; see instance_health.h. */
#include "instance_health.h"
#include "maintenance_id.h"
#include "traffic_mark_types.h"

/* clang-format off */
INSTANCE_HEALTH_TYPES(TYPE_DEFINE)
/* clang-format on */

const char *const instance_health_names[INSTANCE_HEALTH_COUNT] = {
	[INSTANCE_PASSING] = "passing",
	[INSTANCE_WARNING] = "warning",
	[INSTANCE_CRITICAL] = "critical",
	[INSTANCE_MAINTENANCE] = "maintenance",
};

bool
instance_check_is_maintenance(struct slice check_id)
{
	struct slice service_id;

	return (maintenance_id_parse(check_id, &service_id) ||
		traffic_mark_is_check(check_id));
}

enum instance_health
instance_health_of_check(struct slice check_id, struct slice status)
{
	if (slice_is(status, "passing"))
		return (INSTANCE_PASSING);
	if (instance_check_is_maintenance(check_id))
		return (INSTANCE_MAINTENANCE);
	return (
	    slice_is(status, "warning") ? INSTANCE_WARNING : INSTANCE_CRITICAL);
}

uint64_t *
instance_counts_at(struct instance_counts *c, enum instance_health health)
{
	uint64_t *const members[INSTANCE_HEALTH_COUNT] = {
		[INSTANCE_PASSING] = &c->passing,
		[INSTANCE_WARNING] = &c->warning,
		[INSTANCE_CRITICAL] = &c->critical,
		[INSTANCE_MAINTENANCE] = &c->maintenance,
	};

	return (members[health]);
}
