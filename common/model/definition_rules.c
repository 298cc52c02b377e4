/* The faults of services and checks; see definition_rules.h. */
#include <assert.h>

#include "common/base/ip.h"
#include "definition_rules.h"
#include "definition_types.h"

#define WEIGHT_MAX 65535

/* Returns a fault from the function if the condition holds. */
#define FAULT_IF(condition, ...)                                              \
	do {                                                                  \
		static const struct definition_fault fault = { __VA_ARGS__ }; \
                                                                              \
		if (condition)                                                \
			return (&fault);                                      \
	} while (0)

/* --- Services. --- */

#define ADD_NAME "This service has no name. Add name = \"web\"."

const struct definition_fault fault_of_unnamed_service = {
	"Service name missing", "", ADD_NAME
};

const struct definition_fault *
definition_service_fault(const struct service_definition *s)
{
	FAULT_IF(s->name.size == 0, "Missing service name", "", ADD_NAME);
	FAULT_IF(slice_is(s->address, "0.0.0.0") ||
		     slice_is(s->address, "::") || slice_is(s->address, "[::]"),
	    "Invalid service address", "address",
	    "Set an address that clients can reach, or remove the address "
	    "key.");
	return (NULL);
}

const struct definition_fault *
definition_weights_fault(const struct weights *w)
{
	if (w == NULL)
		return (NULL);
	FAULT_IF(w->passing < 1, "Passing must be greater than 0",
	    "weights.passing", "Set a weight from 1 to 65535.");
	FAULT_IF(w->warning < 0, "Warning must be greater or equal than 0",
	    "weights.warning", "Set a weight from 0 to 65535.");
	FAULT_IF(w->passing > WEIGHT_MAX || w->warning > WEIGHT_MAX,
	    "DNS Weight must be between 0 and 65535", "weights",
	    "Set each weight to 65535 or less.");
	return (NULL);
}

#define TAGGED_NEEDS(name, family, bytes)                                 \
	FAULT_IF(slice_is(tagged->key, name) && size != (bytes),          \
	    "Service tagged address \"" name "\" must be a valid " family \
	    " address",                                                   \
	    "tagged_addresses", "tagged_addresses is set here.")

/* As in Go, an IPv6 address that holds an IPv4 one counts as IPv4. wan_ipv6 is
 * not checked, because Consul accepts IPv4 addresses there. */
const struct definition_fault *
definition_tagged_fault(const struct service_address_entry *tagged)
{
	size_t size = ip_unmap(ip_parse(tagged->value.address)).size;

	TAGGED_NEEDS("lan_ipv4", "ipv4", IP_V4_BYTES);
	TAGGED_NEEDS("wan_ipv4", "ipv4", IP_V4_BYTES);
	TAGGED_NEEDS("lan_ipv6", "ipv6", IP_V6_BYTES);
	return (NULL);
}

/* --- Checks. --- */

/* The keys of the checks that need an interval: as the keys of a fault, and as
 * words of a hint. */
#define AS_KEY(id, name, ...)  name " "
#define AS_WORD(id, name, ...) name ", "
#define TIMED_KEYS	       CHECK_PROBES(AS_KEY) "args"
#define TIMED_WORDS	       CHECK_PROBES(AS_WORD) "args"

#define ALIAS_KEYS "alias_service alias_node"
#define ALIAS_ALONE                                                          \
	"An alias check cannot also have a ttl or another check type, such " \
	"as http or tcp."

const struct definition_fault fault_of_unnamed_check = { "CheckID missing", "",
	"This check has no name. Add one." };

const struct definition_fault fault_of_local_script = {
	"Scripts are disabled on this agent; to enable, configure "
	"'enable_script_checks' or 'enable_local_script_checks' to true",
	"args",
	"This script needs enable_local_script_checks = true. That key takes "
	"effect only when the agent restarts."
};

const struct definition_fault fault_of_remote_script = {
	"Scripts are disabled on this agent from remote calls; to enable, "
	"configure 'enable_script_checks' to true",
	"args",
	"This check runs a script, so it cannot be registered through the API. "
	"With enable_local_script_checks, the agent accepts script checks only "
	"from its local configuration files."
};

static bool
needs_interval(const struct check_type *t)
{
#define X(id, name, field, ...) t->field.size > 0 ||
	return (CHECK_PROBES(X) t->script_args.count > 0);
#undef X
}

const struct definition_fault *
definition_check_fault(const struct check_type *t)
{
	bool is_timed = needs_interval(t);
	bool is_alias = t->alias_node.size > 0 || t->alias_service.size > 0;

	FAULT_IF(t->interval.ns > 0 && t->ttl.ns > 0,
	    "Interval and TTL cannot both be specified", "ttl",
	    "A check cannot have both ttl and interval. Remove one of them.");
	FAULT_IF(is_timed && t->interval.ns <= 0,
	    "Interval must be > 0 for Script, HTTP, or TCP checks",
	    "interval " TIMED_KEYS,
	    "This check has no interval. Add interval = \"10s\".");
	FAULT_IF(is_timed && is_alias,
	    "Interval cannot be set for Alias checks", ALIAS_KEYS, ALIAS_ALONE);
	FAULT_IF(is_alias && t->ttl.ns > 0,
	    "TTL must be not be set for Alias checks", ALIAS_KEYS, ALIAS_ALONE);
	FAULT_IF(!is_timed && !is_alias && t->ttl.ns <= 0,
	    "TTL must be > 0 for TTL checks", "ttl",
	    "This check has no check type. Add one of the keys " TIMED_WORDS
	    " or ttl.");
	FAULT_IF(t->output_max_size < 0, "MaxOutputMaxSize must be positive",
	    "output_max_size",
	    "Set output_max_size to a value above 0, or remove the key.");
	FAULT_IF(t->failures_before_warning > 0 &&
		     t->failures_before_warning > t->failures_before_critical,
	    "FailuresBeforeWarning can't be higher than FailuresBeforeCritical",
	    "failures_before_warning",
	    "Set failures_before_critical to at least the value of "
	    "failures_before_warning.");
	return (NULL);
}

const struct definition_fault *
definition_status_fault(const struct check_type *t)
{
	FAULT_IF(t->status.size > 0 &&
		     !slice_is_among(t->status, "passing warning critical"),
	    "Status for checks must 'passing', 'warning', 'critical'", "status",
	    "Set status to \"passing\", \"warning\" or \"critical\".");
	return (NULL);
}

struct slice
definition_check_id(const struct check_type *t, struct slice service_id,
    size_t n, size_t count, struct arena *arena)
{
	assert(n < count);
	if (t->check_id.size > 0)
		return (t->check_id);
	if (count == 1)
		return (arena_printf(
		    arena, "service:%.*s", SLICE_ARGS(service_id)));
	return (arena_printf(
	    arena, "service:%.*s:%zu", SLICE_ARGS(service_id), n + 1));
}

#define COPY(from, kind, member, ...) .member = (from)->member,

void
definition_to_check_type(
    const struct check_definition *d, struct check_type *out)
{
	*out =
	    (struct check_type){ .check_id = d->id, CHECK_FIELDS(COPY, d, ) };
}
