/* Sums up the rights of a proxy's token; see proxy_rights.h. */
#include "common/model/proxy_types.h"
#include "hide.h"
#include "proxy_rights.h"

/* httpd must notice when a token no longer gets whole answers, and the
 * anonymous token is never told that. */
static bool
reads_catalog(const struct call *call)
{
	const struct identity *caller = judge_caller(call);

	if (call->trial == NULL)
		return (true);
	return (
	    hide_is_told(call) &&
	    rights_allow_all(caller->rights, RESOURCE_SERVICE, ACCESS_READ) &&
	    rights_allow_all(caller->rights, RESOURCE_NODE, ACCESS_READ));
}

uint64_t
proxy_rights(const struct call *call, struct slice identity)
{
	uint64_t rights = 0;

	if (reads_catalog(call))
		rights |= PROXY_READS_CATALOG;
	if (judge_allows(call, RESOURCE_INTENTION, identity, ACCESS_READ))
		rights |= PROXY_READS_INTENTIONS;
	return (rights);
}
