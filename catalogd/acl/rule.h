/*
 * The rules of methods: which rights a request needs. The rule column of
 * common/ipc/rpc_methods.h names a row of RULES, or is ANYONE, for which the
 * token is not even resolved.
 *
 * A rule asks judge_needs() for each right, and returns false to refuse. Its
 * row names the request that it takes, or void if it suits any. methods.c does
 * not compile if a method with another request names the rule.
 *
 * Source  docs/consul/acl.md 5.1, 5.2
 */
#ifndef CATALOGD_ACL_RULE_H
#define CATALOGD_ACL_RULE_H

#include "catalogd/access/judge.h"

typedef bool rule_fn(struct catalogd *, struct call *, const void *request);

/* clang-format off */
#define RULES(X) \
	X(TOKEN,           rule_known_token,      void) /* the handler decides the rest */ \
	X(FILTERED,        rule_filtered,         void) /* rows are left out */ \
	X(ACL_READ,        rule_acl_read,         void) \
	X(ACL_WRITE,       rule_acl_write,        void) \
	X(AGENT_READ,      rule_agent_read,       void) \
	X(AGENT_WRITE,     rule_agent_write,      void) \
	X(CATALOG_READ,    rule_catalog_read,     void) /* all nodes and services */ \
	X(OPERATOR_READ,   rule_operator_read,    void) \
	X(OPERATOR_WRITE,  rule_operator_write,   void) \
	X(OWN_NODE,        rule_own_node_write,   void) \
	X(KEYRING,         rule_keyring,          struct keyring_request) \
	X(EVENT_WRITE,     rule_event_write,      struct event_fire_request) \
	X(KEY_READ,        rule_key_read,         struct key_request) \
	X(KEY_LIST,        rule_key_list,         struct key_request) \
	X(KEY_NAMES,       rule_key_names,        struct key_list_request) \
	X(KEY_WRITE,       rule_key_write,        struct kvs_request) \
	X(KEY_PAST,        rule_key_past,         struct key_past_request) \
	X(KEY_ROLLBACK,    rule_key_rollback,     struct rollback_request) \
	X(KEY_FORGET,      rule_key_forget,       struct forget_request) \
	X(READERS,         rule_readers,          struct readers_request) \
	X(READERS_POLL,    rule_readers_poll,     struct readers_poll) \
	X(READERS_REPORT,  rule_readers_report,   struct readers_delivery) \
	X(CHAIN_READ,      rule_chain_read,       struct chain_request) \
	X(DEFAULTS_READ,   rule_defaults_read,    struct defaults_request) \
	X(CHANGES,         rule_changes,          struct changes_request) \
	X(ENTRY_READ,      rule_entry_read,       struct config_entry_query) \
	X(ENTRY_WRITE,     rule_entry_write,      struct config_entry_request) \
	X(SESSION_READ,    rule_session_read,     void) \
	X(SESSION_WRITE,   rule_session_write,    struct session_request) \
	X(SESSION_RENEW,   rule_session_renew,    struct session_specific_request) \
	X(INTENTION_READ,  rule_intention_read,   struct intention_query) \
	X(INTENTION_MATCH, rule_intention_match,  struct intention_query) \
	X(INTENTION_CHECK, rule_intention_check,  struct intention_query) \
	X(INTENTION_WRITE, rule_intention_write,  struct intention_request) \
	X(SERVE,           rule_serve,            struct service_claim) \
	X(QUERY_READ,      rule_query_read,       struct prepared_query_specific_request) \
	X(QUERY_EXPLAIN,   rule_query_explain,    struct prepared_query_execute_request) \
	X(QUERY_WRITE,     rule_query_write,      struct prepared_query_request) \
	X(REGISTER,        rule_register,         struct register_request) \
	X(DEREGISTER,      rule_deregister,       struct deregister_request) \
	X(TRAFFIC_MARK,    rule_traffic_mark,     struct traffic_mark_request) \
	X(SHARED_WRITE,    rule_shared_write,     struct shared_request) \
	X(SHARED_UPDATE,   rule_shared_update,    struct shared_update) \
	X(SHARED_READ,     rule_shared_read,      struct shared_query) \
	X(RESULTS_READ,    rule_results_read,     struct check_results_request) \
	X(FLOOR_WRITE,     rule_floor_write,      struct safeguard_request) \
	X(GATEWAY_READ,    rule_gateway_read,     struct service_specific_request) \
	X(GATEWAY_SELF,    rule_gateway_self,     struct api_gateway_query) /* may act as the gateway */ \
	X(COORD_READ,      rule_coordinate_read,  struct node_specific_request) \
	X(COORD_WRITE,     rule_coordinate_write, struct coordinate_update_request)
/* clang-format on */

#define X(name, function, request) \
	bool function(struct catalogd *, struct call *, const request *);
RULES(X)
#undef X

/* Returns the token of the prepared query that a request would run, or an empty
 * text. It lasts as long as the call. */
struct slice rule_query_secret(
    struct catalogd *, struct call *, const void *request);

/* The rule of one operation of a transaction, whose refusals are part of its
 * reply. */
bool rule_operation(struct catalogd *, struct call *, const struct txn_op *);
/* Its part for nodes, services and checks. */
bool rule_catalog_operation(
    struct catalogd *, struct call *, const struct txn_op *);

#endif
