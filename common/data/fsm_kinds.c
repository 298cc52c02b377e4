/* The types of log entries and snapshot records; see fsm_kinds.h. */
#include "fsm_kinds.h"
#include "rpc_types.h"

#define MAY_BE_IGNORED 0x80 /* a bit in the type of an entry */

/* clang-format off */
static const struct fsm_kind kinds[] = {
	[0]  = { "registration", &register_request_type, &register_request_type, true },
	[1]  = { "deregistration", &deregister_request_type },
	[2]  = { "key", &kvs_request_type, &dir_entry_type, true },
	[3]  = { "session", &session_request_type, &session_type, true },
	[4]  = { "legacy ACL", NULL, NULL, true },
	[5]  = { "tombstone", &tombstone_request_type, &dir_entry_type, true },
	[6]  = { "coordinates", &coordinates_type, &coordinates_type, true },
	[7]  = { "prepared query", &prepared_query_request_type, &prepared_query_type, true },
	[8]  = { "transaction", &txn_request_type },
	[9]  = { "autopilot", &autopilot_set_config_request_type, &autopilot_config_type, true },
	[10] = { "network area" },
	[11] = { "ACL bootstrap", NULL, NULL, true },
	[12] = { "intention", NULL, NULL, true },
	[13] = { "Connect CA", NULL, NULL, true },
	[14] = { "Connect CA provider state", NULL, NULL, true },
	[15] = { "Connect CA configuration", NULL, NULL, true },
	[16] = { "index", NULL, &index_entry_type, true },
	[17] = { "ACL token", NULL, NULL, true },
	[18] = { "ACL token deletion" },
	[19] = { "ACL policy", NULL, NULL, true },
	[20] = { "ACL policy deletion" },
	[21] = { "Connect leaf certificate" },
	[22] = { "config entry", NULL, NULL, true },
	[23] = { "ACL role", NULL, NULL, true },
	[24] = { "ACL role deletion" },
	[25] = { "ACL binding rule", NULL, NULL, true },
	[26] = { "ACL binding rule deletion" },
	[27] = { "ACL auth method", NULL, NULL, true },
	[28] = { "ACL auth method deletion" },
	[29] = { "pieces of large entries", NULL, NULL, true },
	[30] = { "federation state", &federation_state_request_type, NULL, true },
};
/* clang-format on */

struct fsm_kind
fsm_kind_of(uint8_t first)
{
	struct fsm_kind kind = { .name = "unknown to Consul 1.8" };
	size_t type = first & (MAY_BE_IGNORED - 1);

	if (type < sizeof(kinds) / sizeof(*kinds))
		kind = kinds[type];
	kind.is_entry_taken = kind.entry != NULL;
	if ((first & MAY_BE_IGNORED) != 0) {
		kind.is_entry_taken = true;
		kind.is_record_taken = false;
	}
	return (kind);
}
