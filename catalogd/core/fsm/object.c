/*
 * Rows as Consul's structs; see object.h.
 *
 * Tests  tests/catalogd/state_digest_test.c
 */
#include "catalogd/core/catalog/check.h"
#include "catalogd/core/catalog/service.h"
#include "common/model/fsm_kinds.h"
#include "object.h"

struct object
object_of_row(const struct row *row, struct arena *arena)
{
	const struct type *type = state_tables[row->table].type;
	void *made;

	switch (row->table) {
	case TABLE_SERVICES:
		made = arena_alloc(arena, type->size);
		service_to_node_service(SERVICE_OF(row), arena, made);
		return ((struct object){ type, made });
	case TABLE_CHECKS:
		made = arena_alloc(arena, type->size);
		check_to_health_check(CHECK_OF(row), arena, made);
		return ((struct object){ type, made });
	case TABLE_CA:
		return ((struct object){ fsm_kind_of(CA_OF(row)->type).record,
		    &CA_OF(row)->object });
	default:
		assert(type != NULL);
		if (row_is_acl(row))
			return ((struct object){ type, ACL_OF(row) });
		return ((struct object){ type, row_object(row, row->table) });
	}
}
