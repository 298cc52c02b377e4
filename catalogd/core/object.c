/*
 * Rows as Consul's structs; see object.h.
 *
 * Tests  tests/catalogd/state_digest_test.c
 */
#include "check.h"
#include "common/model/fsm_kinds.h"
#include "object.h"
#include "service.h"

struct object
object_of_row(const struct row *row, struct arena *arena)
{
	void *made;

	switch (row->table) {
	case TABLE_NODES:
		return ((struct object){ &node_type, NODE_OF(row) });
	case TABLE_SERVICES:
		made = arena_alloc(arena, node_service_type.size);
		service_to_node_service(SERVICE_OF(row), arena, made);
		return ((struct object){ &node_service_type, made });
	case TABLE_CHECKS:
		made = arena_alloc(arena, health_check_type.size);
		check_to_health_check(CHECK_OF(row), arena, made);
		return ((struct object){ &health_check_type, made });
	case TABLE_KV:
		return ((struct object){ &dir_entry_type, KV_OF(row) });
	case TABLE_SESSIONS:
		return ((struct object){ &session_type, SESSION_OF(row) });
	case TABLE_INTENTIONS:
		return ((struct object){ &intention_type, INTENTION_OF(row) });
	case TABLE_CA:
		return ((struct object){ fsm_kind_of(CA_OF(row)->type).record,
		    &CA_OF(row)->object });
	case TABLE_QUERIES:
		return ((struct object){ &prepared_query_type, QUERY_OF(row) });
	case TABLE_AUTOPILOT:
		return ((struct object){
		    &autopilot_config_type, AUTOPILOT_OF(row) });
	case TABLE_ENTRIES:
		return ((struct object){ &config_entry_type, ENTRY_OF(row) });
	case TABLE_WITHDRAWALS:
		return (
		    (struct object){ &withdrawal_type, WITHDRAWAL_OF(row) });
	case TABLE_SAFEGUARDS:
		return ((struct object){ &safeguard_type, SAFEGUARD_OF(row) });
	default:
		assert(row_is_acl(row));
		return ((struct object){
		    acl_kinds[ACL_KIND_OF(row)].type, ACL_OF(row) });
	}
}
