/* The method table and its hash; see rpc_methods.h. */
#include <stdio.h>
#include <stdlib.h>

#include "rpc_methods.h"

/* clang-format off */
#define X(service, method, owner, request, reply, kind, rule, from)            \
	{ #service "." #method, DAEMON_##owner, &request##_type,               \
	    &reply##_type, METHOD_##kind, from },
const struct method_row method_rows[METHOD_COUNT] = {
	METHODS(X)
};
#undef X

#define OF(kind, batch_read)                                                   \
	{ METHOD_ACL_##kind##Read, METHOD_ACL_##kind##List, batch_read,        \
	    METHOD_ACL_##kind##Set, METHOD_ACL_##kind##Delete }
const struct acl_methods acl_methods[ACL_KIND_COUNT] = {
	[ACL_TOKENS]        = OF(Token,       METHOD_ACL_TokenBatchRead),
	[ACL_POLICIES]      = OF(Policy,      METHOD_ACL_PolicyBatchRead),
	[ACL_ROLES]         = OF(Role,        METHOD_ACL_RoleBatchRead),
	[ACL_BINDING_RULES] = OF(BindingRule, METHOD_COUNT),
	[ACL_AUTH_METHODS]  = OF(AuthMethod,  METHOD_COUNT),
};

/* All rows as text, for the hash. Macros in them are expanded, so that the
 * values of limits and flags count and not their names. */
#define LINE_OF(...) #__VA_ARGS__ "\n"
#define METHOD(...) LINE_OF(__VA_ARGS__)
#define FIELD(kind, type, member, name, limit, flags)                          \
	LINE_OF(kind type name limit flags)
#define STRUCT(name, rows, go_name) LINE_OF(name) rows(FIELD)
static const char tables_text[] = METHODS(METHOD) RPC_MAP_TYPES(STRUCT)
    "bare\n" RPC_BARE_TYPES(STRUCT) "local\n" LOCAL_TYPES(STRUCT)
    "ca\n" CA_TYPES(STRUCT)
    "changes\n" CHANGE_TYPES(STRUCT)
    "acl\n" ACL_TYPES(STRUCT);
/* clang-format on */

enum method
method_find(struct slice name)
{
	for (enum method m = 0; m < METHOD_COUNT; m++)
		if (slice_is(name, method_rows[m].name))
			return (m);
	return (METHOD_COUNT);
}

uint32_t
method_table_hash(void)
{
	uint64_t hash = slice_hash(slice_of_text(tables_text));

	return ((uint32_t)(hash ^ hash >> 32));
}
