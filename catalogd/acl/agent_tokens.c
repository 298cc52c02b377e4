/* The agent's own tokens; see agent_tokens.h. */
#include "agent_tokens.h"
#include "catalogd/catalogd.h"

struct slice
agent_token(const struct catalogd *c, enum agent_token which)
{
	const struct acl_tokens_keys *k = &c->daemon->config->keys.acl.tokens;
	const struct slice all[] = { k->default_token,
		k->agent.size > 0 ? k->agent : k->default_token,
		k->agent_master, k->replication };

	return (all[which]);
}
