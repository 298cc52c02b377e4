/* The types of log entries and snapshot records; see fsm_kinds.h. */
#include "fsm_kinds.h"
#include "acl_types.h"
#include "ca_types.h"
#include "entry_types.h"
#include "history_types.h"
#include "local_types.h"
#include "safeguard_types.h"
#include "status_types.h"
#include "withdrawal_types.h"

#define MAY_BE_IGNORED 0x80 /* a bit in the type of an entry */
#define USER_EVENT     (MAY_BE_IGNORED | 100) /* ours, far above Consul's */
#define FORGETTING     (MAY_BE_IGNORED | 101)
#define WITHDRAWING    102 /* as an entry, with MAY_BE_IGNORED */
#define BACKUP	       (MAY_BE_IGNORED | 103)
#define SAFEGUARDING   104 /* as an entry, with MAY_BE_IGNORED */

/* clang-format off */
static const struct fsm_kind kinds[] = {
	[0]  = { "registration", &register_request_type, &register_request_type, true },
	[1]  = { "deregistration", &deregister_request_type },
	[2]  = { "key", &kvs_request_type, &dir_entry_type, true },
	[3]  = { "session", &session_request_type, &session_type, true },
	[4]  = { "legacy ACL", &acl_legacy_request_type, &acl_legacy_type, true },
	[5]  = { "tombstone", &tombstone_request_type, &dir_entry_type, true },
	[6]  = { "coordinates", &coordinates_type, &coordinates_type, true },
	[7]  = { "prepared query", &prepared_query_request_type, &prepared_query_type, true },
	[8]  = { "transaction", &txn_request_type },
	[9]  = { "autopilot", &autopilot_set_config_request_type, &autopilot_config_type, true },
	[10] = { "network area" },
	[11] = { "ACL bootstrap", &acl_bootstrap_entry_type, &acl_legacy_bootstrap_type, true },
	[12] = { "intention", &intention_request_type, &intention_type, true },
	[13] = { "Connect CA", &ca_request_type, &ca_root_type, true },
	[14] = { "Connect CA provider state", NULL, &ca_provider_state_type, true },
	[15] = { "Connect CA configuration", NULL, &ca_configuration_type, true },
	[16] = { "index", NULL, &index_entry_type, true },
	[17] = { "ACL token", &acl_tokens_set_type, &acl_token_type, true },
	[18] = { "ACL token deletion", &acl_tokens_delete_type },
	[19] = { "ACL policy", &acl_policies_set_type, &acl_policy_type, true },
	[20] = { "ACL policy deletion", &acl_policies_delete_type },
	[21] = { "Connect leaf certificate" },
	[22] = { "config entry", &config_entry_request_type, &config_entry_request_type, true },
	[23] = { "ACL role", &acl_roles_set_type, &acl_role_type, true },
	[24] = { "ACL role deletion", &acl_roles_delete_type },
	[25] = { "ACL binding rule", &acl_binding_rules_set_type, &acl_binding_rule_type, true },
	[26] = { "ACL binding rule deletion", &acl_binding_rules_delete_type },
	[27] = { "ACL auth method", &acl_auth_methods_set_type, &acl_auth_method_type, true },
	[28] = { "ACL auth method deletion", &acl_auth_methods_delete_type },
	[29] = { "pieces of large entries", NULL, NULL, true },
	[30] = { "federation state", &federation_state_request_type, NULL, true },
};
/* clang-format on */

struct fsm_kind
fsm_kind_of(uint8_t first)
{
	struct fsm_kind kind = { .name = "unknown to Consul 1.8" };
	size_t type = first & (MAY_BE_IGNORED - 1);

	if (type < COUNT_OF(kinds))
		kind = kinds[type];
	else if (first == USER_EVENT)
		kind = (struct fsm_kind){ .name = "user event",
			.entry = &user_event_entry_type };
	else if (first == FORGETTING)
		kind = (struct fsm_kind){ .name = "forgetting of keys",
			.entry = &key_range_type };
	else if (first == (MAY_BE_IGNORED | WITHDRAWING))
		kind = (struct fsm_kind){ .name = "withdrawal",
			.entry = &withdrawal_entry_type };
	else if (first == WITHDRAWING)
		kind = (struct fsm_kind){ .name = "withdrawal",
			.record = &withdrawal_type,
			.is_record_taken = true };
	else if (first == BACKUP)
		kind = (struct fsm_kind){ .name = "note of a backup",
			.entry = &backup_done_type };
	else if (first == (MAY_BE_IGNORED | SAFEGUARDING))
		kind = (struct fsm_kind){ .name = "limit or floor",
			.entry = &safeguard_entry_type };
	else if (first == SAFEGUARDING)
		kind = (struct fsm_kind){ .name = "limit or floor",
			.record = &safeguard_type,
			.is_record_taken = true };
	kind.is_entry_taken = kind.entry != NULL;
	if ((first & MAY_BE_IGNORED) != 0) {
		kind.is_entry_taken = true;
		kind.is_record_taken = false;
	}
	return (kind);
}
