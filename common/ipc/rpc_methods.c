/* The method table; see rpc_methods.h. */
#include <stdio.h>
#include <stdlib.h>

#include "common/model/change_types.h"
#include "common/model/compare_types.h"
#include "common/model/deploy_types.h"
#include "common/model/enroll_types.h"
#include "common/model/history_types.h"
#include "common/model/instance_health.h"
#include "common/model/load_types.h"
#include "common/model/local_types.h"
#include "common/model/mesh/ca_types.h"
#include "common/model/mesh/chain_types.h"
#include "common/model/mesh/dataplane_types.h"
#include "common/model/mesh/entry_types.h"
#include "common/model/mesh/gateway_binding_types.h"
#include "common/model/mesh/gateway_types.h"
#include "common/model/mesh/inferred_types.h"
#include "common/model/mesh/intention_types.h"
#include "common/model/mesh/proxy_types.h"
#include "common/model/mesh/served_types.h"
#include "common/model/mesh/topology_types.h"
#include "common/model/mesh/virtual_types.h"
#include "common/model/oidc_types.h"
#include "common/model/raft_types.h"
#include "common/model/readers_types.h"
#include "common/model/rpc_types.h"
#include "common/model/safeguard_types.h"
#include "common/model/serf_types.h"
#include "common/model/shared_types.h"
#include "common/model/status_types.h"
#include "common/model/view_types.h"
#include "common/model/why_types.h"
#include "common/model/traffic_mark_types.h"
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
/* clang-format on */

enum method
method_find(struct slice name)
{
	for (enum method m = 0; m < METHOD_COUNT; m++)
		if (slice_is(name, method_rows[m].name))
			return (m);
	return (METHOD_COUNT);
}

void
method_names_put(struct buf *out)
{
	for (enum method m = 0; m < METHOD_COUNT; m++) {
		buf_put_text(out, method_rows[m].name);
		buf_put_text(out, "\n");
	}
}

/* An event that is fired again would be delivered twice. */
bool
method_may_repeat(enum method method)
{
	enum method_kind kind = method_rows[method].kind;

	return ((kind == METHOD_READ || kind == METHOD_AGAIN) &&
		method != METHOD_Internal_EventFire);
}

bool
method_is_login(enum method method)
{
	return (
	    method == METHOD_ACL_Login || method == METHOD_ACL_OIDCCallback);
}
