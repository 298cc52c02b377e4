/* Sums up the rights of a proxy's token; see proxy_rights.h. */
#include "catalogd/access/hide.h"
#include "common/ipc/mark.h"
#include "common/ipc/proxy_mark.h"
#include "common/model/errors.h"
#include "common/model/mesh/proxy_types.h"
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

bool
proxy_rights_are_claimed(const struct call *call)
{
	return (judge_caller(call) != NULL &&
		mark_get(call->body, MARK_PROXY_RIGHTS).size > 0);
}

bool
proxy_rights_refuse(struct call *call)
{
	struct slice claim = mark_get(call->body, MARK_PROXY_RIGHTS), identity;

	if (claim.size == 0)
		return (false);
	identity = slice_tail(claim, 1);
	if (judge_allows(call, RESOURCE_SERVICE, identity, ACCESS_WRITE) &&
	    (claim.data[0] & ~proxy_rights(call, identity)) == 0)
		return (false);
	call_fail_text(call, error_slice(ERROR_RIGHT_LOST));
	return (true);
}
