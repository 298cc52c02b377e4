/*
 * Checks acl.tokens.initial; see config_check.h. The rules are left to the
 * leader. No error shows a secret.
 *
 * Tests  tests/system/enroll/init_test.py
 */
#include <ctype.h>
#include <stdio.h>

#include "common/base/uuid.h"
#include "common/model/acl_types.h"
#include "config_check_parts.h"
#include "config_secrets.h"

#define POLICY_NAME_BYTES_MAX 128

static bool
is_policy_name(struct slice name)
{
	for (size_t i = 0; i < name.size; i++)
		if (!isalnum(name.data[i]) && name.data[i] != '-' &&
		    name.data[i] != '_')
			return (false);
	return (name.size > 0 && name.size <= POLICY_NAME_BYTES_MAX);
}

static bool
is_token_id(struct slice id)
{
	return (uuid_is_valid(id) &&
		!slice_starts_with(id, SLICE(ACL_RESERVED_PREFIX)));
}

static bool
has_id(const struct acl_initial_keys *token, struct slice id)
{
	return (slice_equal_fold(token->accessor_id, id) ||
		slice_equal_fold(token->secret_id, id));
}

/* Returns what is wrong with one token of the list, or NULL. */
static const char *
fault_of(const struct acl_initial_keys *all, size_t index)
{
	const struct acl_initial_keys *one = &all[index];

	if (index == 0 && (!slice_is(one->policy, "global-management") ||
			      one->rules.size > 0))
		return ("the first token in this list must have the policy "
			"global-management, and must not have rules");
	if (!is_policy_name(one->policy))
		return (
		    "policy must be a name of 1 to 128 letters, digits, '-' "
		    "and '_'");
	if (!is_token_id(one->accessor_id) || !is_token_id(one->secret_id) ||
	    slice_equal_fold(one->accessor_id, one->secret_id))
		return ("accessor_id and secret_id must be two different "
			"random UUIDs");
	for (size_t i = 0; i < index; i++)
		if (slice_equal_fold(all[i].policy, one->policy) ||
		    has_id(&all[i], one->accessor_id) ||
		    has_id(&all[i], one->secret_id))
			return ("an earlier token in this list has the same "
				"policy, accessor_id or secret_id");
	return (NULL);
}

enum err
config_check_initial_tokens(struct check *c)
{
	const struct acl_tokens_keys *keys = &c->config->keys.acl.tokens;
	const struct acl_initial_keys *all = keys->initial.items;

	/* All daemons but catalogd get stand-ins. */
	if (keys->initial.count == 0 ||
	    slice_starts_with(all->policy, SLICE(CONFIG_WITHHELD)))
		return (ERR_OK);
	for (size_t i = 0; i < keys->initial.count; i++) {
		const char *fault = fault_of(all, i);
		char path[64];

		if (fault == NULL)
			continue;
		snprintf(path, sizeof(path), "acl.tokens.initial[%zu]", i);
		return (REFUSE(c, path, "%s: %s", path, fault));
	}
	return (ERR_OK);
}
