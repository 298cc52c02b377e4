/* Tables of the structs of access control; see acl_types.h. */
#include <assert.h>
#include <ctype.h>

#include "acl_types.h"
#include "fsm_kinds.h"

#define IDENTITY_CHARACTERS_MAX 256

/* clang-format off */
ACL_MAP_TYPES(TYPE_DEFINE)
ACL_BARE_TYPES(TYPE_DEFINE_BARE)
ACL_FACES(TYPE_DEFINE_FACE)

#define KIND(noun, title, name, stub, set, delete, id)                         \
	{ noun, title, &name##_type, &stub##_type, set, delete,                \
	    offsetof(struct name, id), offsetof(struct name, indexes) }
const struct acl_kind_row acl_kinds[ACL_KIND_COUNT] = {
	[ACL_TOKENS]        = KIND("token",        "Token",        acl_token,        acl_token_stub,       FSM_TOKEN,        FSM_TOKEN_DELETE,        accessor_id),
	[ACL_POLICIES]      = KIND("policy",       "Policy",       acl_policy,       acl_policy_stub,      FSM_POLICY,       FSM_POLICY_DELETE,       id),
	[ACL_ROLES]         = KIND("role",         "Role",         acl_role,         acl_role,             FSM_ROLE,         FSM_ROLE_DELETE,         id),
	[ACL_BINDING_RULES] = KIND("binding rule", "Binding Rule", acl_binding_rule, acl_binding_rule,     FSM_BINDING_RULE, FSM_BINDING_RULE_DELETE, id),
	[ACL_AUTH_METHODS]  = KIND("auth method",  "Auth Method",  acl_auth_method,  acl_auth_method_stub, FSM_AUTH_METHOD,  FSM_AUTH_METHOD_DELETE,  name),
};
/* clang-format on */

void *
acl_object_at(enum acl_kind kind, struct acl_objects objects, size_t index)
{
	assert(index < objects.count);
	return ((char *)objects.items + index * acl_kinds[kind].type->size);
}

struct slice *
acl_id_of(enum acl_kind kind, const void *object)
{
	return ((void *)((uintptr_t)object + acl_kinds[kind].id));
}

struct raft_index *
acl_indexes_of(enum acl_kind kind, const void *object)
{
	return ((void *)((uintptr_t)object + acl_kinds[kind].indexes));
}

bool
acl_is_identity_name(struct slice name)
{
	for (size_t i = 0; i < name.size; i++) {
		uint8_t c = name.data[i];
		bool is_inside = i > 0 && i + 1 < name.size;

		if (!islower(c) && !isdigit(c) &&
		    !(is_inside && (c == '-' || c == '_')))
			return (false);
	}
	return (name.size > 0 && name.size <= IDENTITY_CHARACTERS_MAX);
}

bool
acl_token_is_expired(const struct acl_token *token, struct wall now)
{
	const struct wire_time *end = &token->expiration_time;
	int64_t seconds = now.seconds + WIRE_TIME_UNIX;

	return (end->is_set && end->seconds != 0 &&
		(end->seconds < seconds ||
		    (end->seconds == seconds && end->ns < now.ns)));
}
