/* Judges which calls limits spare; see sparing.h. */
#include <string.h>

#include "catalogd/catalogd.h"
#include "catalogd/core/catalog/check.h"
#include "catalogd/core/catalog/kv.h"
#include "catalogd/core/catalog/service.h"
#include "catalogd/core/sharing/replicas.h"
#include "catalogd/core/catalog/session.h"
#include "catalogd/follow/followed.h"
#include "catalogd/follow/vector.h"
#include "common/ipc/mark.h"
#include "common/ipc/proxy_mark.h"
#include "common/ipc/spared.h"
#include "common/model/mesh/intention_types.h"
#include "common/model/shared_types.h"
#include "common/model/view_types.h"
#include "limiter.h"
#include "sparing.h"

/* So many first reads of the intentions of unregistered services are spared. */
#define STRANGERS_A_SECOND 10
#define STRANGERS_BURST	   100

/* httpd names its client, or itself if it asks for a proxy. */
static bool
is_of_user(const struct call *call)
{
	struct slice client = mark_get(call->body, MARK_CLIENT);

	return (client.size > 0 && !slice_is(client, CLIENT_XDS));
}

/* Returns whether a call is one by which an agent keeps its node, services and
 * checks in the catalog. Users of the HTTP API can make the same calls. */
static bool
is_sync(struct catalogd *c, const struct call *call, const void *request)
{
	size_t at =
	    type_offset(method_rows[call->method].request, KIND_STR, "Node");
	struct slice node;

	if (edge_peer(call->edge) == DAEMON_httpd || is_of_user(call))
		return (false);
	memcpy(&node, (const char *)request + at, sizeof(node));
	return (members_find(&c->leader.members, node) != NULL);
}

/* Agents of all kinds set the time to wait even in the first read of what they
 * follow, and users rarely do. */
static bool
is_followed(struct catalogd *c, const struct call *call, const void *request)
{
	return (
	    followed_options(c, call->method, request)->max_query_time.ns > 0 &&
	    !is_of_user(call));
}

static bool
is_enforcement(struct catalogd *c, const struct call *call,
    const struct intention_query *q)
{
	return (is_followed(c, call, q) && q->match != NULL &&
		slice_is(q->match->by, "destination") &&
		q->match->ends.count == 1);
}

/* Returns whether the form of a request lets it be spared. */
static bool
has_form(struct catalogd *c, const struct call *call, enum spared_if when,
    const void *request)
{
	const struct session_request *session = request;
	const struct kvs_request *write = request;
	const struct key_request *read = request;
	const struct acl_query *token = request;

	switch (when) {
	case SPARED_NEVER:
		break;
	case SPARED_ALWAYS:
		return (true);
	case SPARED_IF_SECRET:
		return (slice_is(token->id_type, "secret"));
	case SPARED_IF_SYNC:
		return (is_sync(c, call, request));
	case SPARED_IF_MESH:
		return (is_followed(c, call, request));
	case SPARED_IF_ENFORCED:
		return (is_enforcement(c, call, request));
	case SPARED_IF_RELEASE:
		return (slice_is(write->op, "unlock"));
	case SPARED_IF_LOCKED:
		/* Go's client watches its lock so, and gives it up at a 429. */
		return (read->options.require_consistent);
	case SPARED_IF_END:
		return (slice_is(session->op, "destroy"));
	}
	return (false);
}

/* --- Conditions on the state. --- */

/* An application can make its agent follow any number of invented services, by
 * agent/connect/authorize. But a native client need not be registered. */
static bool
is_of_real_service(struct catalogd *c, struct call *call, const void *request)
{
	const struct intention_query *q = request;
	struct slice name = q->match->ends.items[0].name;

	return (q->options.min_query_index > 0 ||
		service_name_is_there(c->state, &call->arena, name) ||
		state_first(c->state, ORDER_SERVICES_IN_MESH,
		    KEY(&call->arena, name)) != NULL ||
		allowance_take(&c->limiters->strangers, STRANGERS_A_SECOND,
		    STRANGERS_BURST));
}

/* Returns the session that has locked a key, or an empty text. */
static struct slice
holder_of(const struct catalogd *c, struct slice key)
{
	const struct row *row = kv_find(c->state, key);

	return (row != NULL ? KV_OF(row)->session : SLICE(""));
}

static bool
is_held(struct catalogd *c, struct call *, const void *request)
{
	const struct dir_entry *entry =
	    &((const struct kvs_request *)request)->dir_ent;

	return (entry->session.size > 0 &&
		slice_equal(holder_of(c, entry->key), entry->session));
}

static bool
is_locked(struct catalogd *c, struct call *, const void *request)
{
	const struct key_request *q = request;

	return (holder_of(c, q->key).size > 0);
}

static bool
is_alive(struct catalogd *c, struct call *, const void *request)
{
	const struct session_request *q = request;
	struct buf why = {};
	struct row *row = NULL;
	enum err err = session_find(c->state, q->session.id, &row, &why);

	buf_deinit(&why);
	return (err == ERR_OK && row != NULL);
}

typedef bool state_test_fn(struct catalogd *, struct call *, const void *);

static state_test_fn *const state_tests[SPARED_KIND_COUNT] = {
	[SPARED_IF_ENFORCED] = is_of_real_service,
	[SPARED_IF_RELEASE] = is_held,
	[SPARED_IF_LOCKED] = is_locked,
	[SPARED_IF_END] = is_alive,
};

/* A new view costs as much as the read that has caused it. */
static bool
is_view_update(struct call *call)
{
	struct view_options options;

	return (view_options_take(call, &options) && options.follows &&
		options.digest.size > 0);
}

enum sparing
sparing_of(struct catalogd *c, struct call *call, const void *request)
{
	enum spared_if when = spared_method(call->method);
	state_test_fn *test = state_tests[when];

	if (is_view_update(call))
		return (SPARING_YES);
	if (!has_form(c, call, when, request))
		return (SPARING_NO);
	if (test != NULL && !c->daemon->config->is_server)
		return (SPARING_UNKNOWN);
	return (
	    test == NULL || test(c, call, request) ? SPARING_YES : SPARING_NO);
}

bool
sparing_is_cleanup(struct catalogd *c, struct call *call, const void *request)
{
	enum spared_if when = spared_method(call->method);

	return ((when == SPARED_IF_RELEASE || when == SPARED_IF_END) &&
		has_form(c, call, when, request));
}

/* --- Pushes. --- */

static bool
is_critical(struct slice status)
{
	return (slice_is(status, "critical"));
}

/* Returns whether the catalog has the node or service of a check, and none of
 * its checks there is critical. */
static bool
is_in_service(const struct state *s, struct arena *arena, struct slice node,
    struct slice service_id)
{
	struct slice prefix = KEY(arena, node, service_id);
	struct row *row;

	if (service_id.size > 0 &&
	    service_find(s, arena, node, service_id) == NULL)
		return (false);
	STATE_EACH(s, ORDER_CHECKS_BY_SERVICE, prefix, row)
		if (is_critical(CHECK_OF(row)->status))
			return (false);
	return (true);
}

static bool
turns_critical(const struct state *s, struct arena *arena, struct slice node,
    const struct health_check *check)
{
	const struct row *stored;

	if (check == NULL || !is_critical(check->status))
		return (false);
	stored = check_find(s, arena, node, check->check_id);
	return (stored != NULL
		    ? !is_critical(CHECK_OF(stored)->status)
		    : is_in_service(s, arena, node, check->service_id));
}

bool
sparing_may_wait(struct catalogd *c, struct call *call, const void *request)
{
	const struct register_request *r = request;

	if (spared_method(call->method) != SPARED_IF_SYNC ||
	    mark_get(call->body, MARK_MAY_WAIT).size == 0)
		return (false);
	if (call->method != METHOD_Catalog_Register)
		return (call->method == METHOD_Catalog_Deregister);
	for (size_t i = 0; i < r->checks.count; i++)
		if (turns_critical(
			c->state, &call->arena, r->node, &r->checks.items[i]))
			return (false);
	return (!turns_critical(c->state, &call->arena, r->node, r->check));
}

struct pushed_row
sparing_pushed_row(struct catalogd *c, struct call *call, const void *request)
{
	const struct deregister_request *gone = request;
	const struct register_request *r = request;
	const struct shared_request *shared = request;
	struct arena *arena = &call->arena;
	struct slice node, id;
	bool is_new = false;

	if (call->method == METHOD_Catalog_Deregister) {
		node = gone->node;
		id = gone->check_id;
	} else if (call->method == METHOD_Shared_Apply) {
		node = SHARED_NODE;
		id = shared->entry.service != NULL ? shared->entry.service->id
						   : shared->entry.id;
		is_new = replicas_find(c->state, arena, TABLE_SERVICES, id,
			     &shared->entry.caller) == NULL;
	} else if (r->check != NULL) {
		node = r->node;
		id = r->check->check_id;
		is_new = check_find(c->state, arena, node, id) == NULL;
	} else {
		node = r->node;
		id = r->service != NULL ? r->service->id : SLICE("");
		is_new = service_find(c->state, arena, node, id) == NULL;
	}
	return (
	    (struct pushed_row){ slice_hash(KEY(arena, node, id)), is_new });
}
