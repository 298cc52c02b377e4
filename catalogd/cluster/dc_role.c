/* Tells what this datacenter owns; see dc_role.h. */
#include "catalogd/catalogd.h"
#include "catalogd/core/acl/acl.h"
#include "catalogd/core/store/index.h"
#include "dc_role.h"

struct slice
dc_role_primary(const struct catalogd *c)
{
	return (slice_of_text(c->daemon->config->primary_datacenter));
}

bool
dc_role_is_primary(const struct catalogd *c)
{
	return (slice_is(dc_role_primary(c), c->daemon->config->datacenter));
}

bool
dc_role_has_policies(const struct catalogd *c)
{
	return (state_count(c->state, TABLE_ACL_POLICIES) > 0);
}

/* The anonymous token shows that copies have arrived. */
bool
dc_role_has_tokens(const struct catalogd *c)
{
	const struct config *config = c->daemon->config;

	if (dc_role_is_primary(c))
		return (config->is_server);
	return (
	    config->keys.acl.enable_token_replication &&
	    dc_role_has_policies(c) &&
	    acl_find(c->state, ACL_TOKENS, SLICE(ACL_ANONYMOUS_ID)) != NULL);
}

bool
dc_role_awaits_bootstrap(const struct catalogd *c)
{
	return (dc_role_is_primary(c) &&
		index_of(c->state, INDEX_ACL_BOOTSTRAP) == 0);
}

bool
dc_role_awaits_initial(const struct catalogd *c)
{
	return (c->daemon->config->keys.acl.tokens.initial.count > 0 &&
		dc_role_awaits_bootstrap(c));
}
