/*
 * Bootstrap: anybody may ask for the first management token. Each further one
 * takes a file in the leader's data directory that names the index of the last.
 *
 * Source  docs/consul/acl.md 2
 * Tests   tests/compat/acl_objects.py
 */
#include <inttypes.h>

#include "catalogd/catalogd.h"
#include "catalogd/core/index.h"
#include "catalogd/handlers.h"
#include "catalogd/on_writes.h"
#include "objects.h"

void
on_acl_bootstrap(struct daemon *d, struct call *call, const void *request)
{
	struct catalogd *c = catalogd_of(d);
	uint64_t last = index_of(c->state, INDEX_ACL_BOOTSTRAP);
	struct acl_bootstrap_entry entry = { 0 };

	(void)request;
	if (entry.reset_index == last) {
		entry.token =
		    acl_token_manager(&call->arena, uuid_new(&call->arena),
			"Bootstrap Token (Global Management)");
		propose_call(c, call, FSM_ACL_BOOTSTRAP,
		    &acl_bootstrap_entry_type, &entry);
	} else if (entry.reset_index == 0) {
		call_fail(call,
		    ACL_BOOTSTRAP_IS_OVER " (reset index: %" PRIu64 ")", last);
	} else {
		call_fail(call,
		    "Invalid bootstrap reset index (specified %" PRIu64
		    ", reset index: %" PRIu64 ")",
		    entry.reset_index, last);
	}
}

/* Real agents call this while they are in legacy mode. It knows no reset. */
void
on_acl_legacy_bootstrap(
    struct daemon *d, struct call *call, const void *request)
{
	struct catalogd *c = catalogd_of(d);
	const struct acl_legacy_request entry = {
		.op = SLICE("bootstrap-now"),
		.acl.id = uuid_new(&call->arena),
		.acl.name = SLICE("Bootstrap Token"),
		.acl.type = SLICE("management"),
	};

	(void)request;
	if (index_of(c->state, INDEX_ACL_BOOTSTRAP) != 0)
		call_fail(call, ACL_BOOTSTRAP_IS_OVER);
	else
		propose_call(
		    c, call, FSM_ACL_LEGACY, &acl_legacy_request_type, &entry);
}
