/* Tables of discovery chains and the defaults of proxies; see chain_types.h. */
#include "chain_types.h"

/* clang-format off */
CHAIN_TYPES(TYPE_DEFINE)
TYPE_DEFINE_BOXED(defaults_response, defaults_response, DEFAULTS_RESPONSE, NULL, NULL)

#define BREAKER_KEYS(F) \
	F(PTR, given_number, connections, "max_connections", 0, WIRE_OMITEMPTY) \
	F(PTR, given_number, pending_requests, "max_pending_requests", 0, WIRE_OMITEMPTY) \
	F(PTR, given_number, concurrent_requests, "max_concurrent_requests", 0, WIRE_OMITEMPTY)
#define PASSIVE_KEYS(F) \
	F(DURATION, _, interval, "interval", 0, WIRE_OMITEMPTY) \
	F(INT, _, max_failures, "max_failures", 0, WIRE_OMITEMPTY) \
	F(PTR, given_number, enforcing_5xx, "enforcing_consecutive_5xx", 0, WIRE_OMITEMPTY) \
	F(PTR, given_number, enforcing_gateway, "enforcing_consecutive_gateway_failure", 0, WIRE_OMITEMPTY) \
	F(PTR, given_number, consecutive_5xx, "consecutive_5xx", 0, WIRE_OMITEMPTY) \
	F(PTR, given_number, consecutive_gateway, "consecutive_gateway_failure", 0, WIRE_OMITEMPTY) \
	F(PTR, given_number, max_ejection_percent, "max_ejection_percent", 0, WIRE_OMITEMPTY) \
	F(PTR, given_duration, base_ejection_time, "base_ejection_time", 0, WIRE_OMITEMPTY)
#define UPSTREAM_KEYS(F) \
	F(STR, _, protocol, "protocol", 0, WIRE_OMITEMPTY) \
	F(INT, _, connect_timeout_ms, "connect_timeout_ms", 0, WIRE_OMITEMPTY) \
	F(PTR, breaker_keys, limits, "limits", 0, WIRE_OMITEMPTY) \
	F(PTR, passive_keys, passive_check, "passive_health_check", 0, WIRE_OMITEMPTY) \
	F(STR, _, balance, "balance_outbound_connections", 0, WIRE_OMITEMPTY)
TYPE_DEFINE_FACE(breaker_keys, BREAKER_KEYS, upstream_limits)
TYPE_DEFINE_FACE(passive_keys, PASSIVE_KEYS, passive_check)
TYPE_DEFINE_FACE(upstream_keys, UPSTREAM_KEYS, upstream_config)
/* clang-format on */
