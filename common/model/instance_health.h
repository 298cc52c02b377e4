/*
 * The health of an instance in one word, and the reply of Health.Counts, which
 * counts the instances of each service by that word. type.h explains the rows.
 *
 * Tests  tests/system/status/happened_test.py
 */
#ifndef COMMON_INSTANCE_HEALTH_H
#define COMMON_INSTANCE_HEALTH_H

#include "rpc_types.h"

/* An instance has the highest value of its own checks and those of its node.
 * Maintenance is the highest, because it explains the failures that go with
 * it. */
enum instance_health {
	INSTANCE_PASSING,
	INSTANCE_WARNING,
	INSTANCE_CRITICAL,
	INSTANCE_MAINTENANCE,
	INSTANCE_HEALTH_COUNT
};

extern const char *const instance_health_names[INSTANCE_HEALTH_COUNT];

/* Returns whether a check only shows maintenance mode or a traffic mark. */
bool instance_check_is_maintenance(struct slice check_id);
/* Returns the health that one check gives to its instance. An unknown status
 * counts as critical. */
enum instance_health instance_health_of_check(
    struct slice check_id, struct slice status);

/* A check flaps if it has become worse so many times within this time. */
constexpr size_t FLAP_FALLS_MIN = 4;
constexpr int64_t FLAP_WINDOW_S = 10 * 60;

/* clang-format off */
#define INSTANCE_COUNTS(F) \
	F(STR, _, service, "Service", NAME_BYTES_MAX, 0) \
	F(U64, _, passing, "Passing", 0, WIRE_OMITEMPTY) \
	F(U64, _, warning, "Warning", 0, WIRE_OMITEMPTY) \
	F(U64, _, critical, "Critical", 0, WIRE_OMITEMPTY) \
	F(U64, _, maintenance, "Maintenance", 0, WIRE_OMITEMPTY)

#define INDEXED_INSTANCE_COUNTS(F) \
	F(LIST, instance_counts, services, "Services", 0, 0) \
	F(INC, query_meta, meta, "", 0, 0)

#define INSTANCE_HEALTH_TYPES(X) \
	X(instance_counts, INSTANCE_COUNTS, "InstanceCounts") \
	X(indexed_instance_counts, INDEXED_INSTANCE_COUNTS, "IndexedInstanceCounts")

INSTANCE_HEALTH_TYPES(TYPE_DECLARE)
/* clang-format on */

/* Returns the member that counts the instances with this health. */
uint64_t *instance_counts_at(struct instance_counts *, enum instance_health);

#endif
