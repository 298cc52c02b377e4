/*
 * Session.Apply, Session.Renew.
 *
 * Source  docs/consul/http.md 4; Consul's session_endpoint.go
 */
#include <string.h>

#include "catalogd/catalogd.h"
#include "catalogd/core/catalog/check.h"
#include "catalogd/core/catalog/node.h"
#include "catalogd/core/catalog/session.h"
#include "catalogd/core/sharing/replicas.h"
#include "catalogd/handlers.h"
#include "on_writes.h"
#include "unchanged.h"

#define TTL_MAX SECONDS(24 * 3600)

static struct duration
ttl_min_of(struct catalogd *c)
{
	struct duration min = c->daemon->config->keys.session_ttl_min;

	return (min.ns > 0 ? min : SECONDS(10));
}

static bool
ttl_is_valid(struct catalogd *c, struct call *call, struct slice text)
{
	struct duration ttl, min = ttl_min_of(c);
	struct buf shown = {};
	char why[128];

	if (text.size == 0)
		return (true);
	if (duration_parse(text, &ttl, why, sizeof(why)) != ERR_OK) {
		call_fail(call, "Session TTL '%.*s' invalid: %s",
		    SLICE_ARGS(text), why);
		return (false);
	}
	if (ttl.ns == 0 || (ttl.ns >= min.ns && ttl.ns <= TTL_MAX.ns))
		return (true);
	duration_print(min, &shown);
	buf_put_text(&shown, "=");
	duration_print(TTL_MAX, &shown);
	call_fail(call, "Invalid Session TTL '%jd', must be between [%s]",
	    (intmax_t)ttl.ns, buf_text(&shown));
	buf_deinit(&shown);
	return (false);
}

static bool
is_valid(struct catalogd *c, struct call *call, struct session_request *r)
{
	struct session *s = &r->session;

	if (s->id.size == 0 && slice_is(r->op, "destroy")) {
		call_fail(call, "Must provide ID");
		return (false);
	}
	if (s->node.size == 0 && slice_is(r->op, "create")) {
		call_fail(call, "Must provide Node");
		return (false);
	}
	if (s->behavior.size == 0)
		s->behavior = SESSION_RELEASE;
	if (!slice_equal(s->behavior, SESSION_RELEASE) &&
	    !slice_equal(s->behavior, SESSION_DELETE)) {
		call_fail(call, "Invalid Behavior setting '%.*s'",
		    SLICE_ARGS(s->behavior));
		return (false);
	}
	return (ttl_is_valid(c, call, s->ttl));
}

/* --- Sessions that belong to the cluster. --- */

/* Replace the ID of a check that a session names with its ID on a shared node,
 * and note that in *node. Returns false if it is not found, or lies on another
 * node than the checks before it. A server's own check comes before a shared
 * one, unless the caller has registered that one for itself. */
static bool
check_share(const struct state *s, struct arena *arena,
    const struct session_request *q, struct slice *id, struct slice *node)
{
	const struct shared_caller caller = { .address = q->caller,
		.is_own_only =
		    check_find(s, arena, q->session.node, *id) != NULL };
	const struct row *row =
	    replicas_find(s, arena, TABLE_CHECKS, *id, &caller);

	if (slice_equal(*id, SERF_CHECK_ID)) {
		*id = SHARED_NODE_CHECK;
		return (true);
	}
	if (row == NULL ||
	    (node->size > 0 && !slice_equal_fold(*node, CHECK_OF(row)->node)))
		return (false);
	*id = CHECK_OF(row)->id;
	*node = CHECK_OF(row)->node;
	return (true);
}

static void *
items_copy(struct arena *arena, const void *items, size_t count, size_t size)
{
	return (memcpy(arena_array(arena, count, size), items, count * size));
}

/* The same for a copy of a list, which replaces the list. */
static bool
checks_share(const struct state *s, struct arena *arena,
    const struct session_request *q, struct slice_list *ids, struct slice *node)
{
	if (ids->count > 0)
		ids->items = items_copy(
		    arena, ids->items, ids->count, sizeof(*ids->items));
	for (size_t i = 0; i < ids->count; i++)
		if (!check_share(s, arena, q, &ids->items[i], node))
			return (false);
	return (true);
}

struct session
session_share(
    const struct state *s, struct arena *arena, const struct session_request *q)
{
	struct session shared = q->session;
	size_t count = shared.service_checks.count;
	struct slice node = SLICE("");

	if (!q->may_share || sharing_mode(s, arena) == SHARING_OFF ||
	    node_find(s, arena, shared.node) == NULL ||
	    !checks_share(s, arena, q, &shared.checks, &node) ||
	    !checks_share(s, arena, q, &shared.node_checks, &node))
		return (q->session);
	if (count > 0)
		shared.service_checks.items =
		    items_copy(arena, shared.service_checks.items, count,
			sizeof(*shared.service_checks.items));
	for (size_t i = 0; i < count; i++)
		if (!check_share(
			s, arena, q, &shared.service_checks.items[i].id, &node))
			return (q->session);
	shared.node = slice_or(node, SHARED_NODE);
	return (shared);
}

/* --- Calls. --- */

void
on_session_apply(
    struct daemon *d, struct call *call, const struct session_request *request)
{
	struct catalogd *c = catalogd_of(d);
	struct session_request r = *request;

	if (!is_valid(c, call, &r))
		return;
	call_measure(call, METRIC_session_apply);
	/* The id is random, so it must be in the log entry. */
	if (slice_is(r.op, "create"))
		r.session.id = uuid_new(&call->arena);
	r.session = session_share(c->state, &call->arena, &r);
	r.may_share = false;
	r.caller = SLICE("");
	propose_change(c, call, FSM_SESSION, &session_request_type, &r);
}

void
on_session_renew(struct daemon *d, struct call *call,
    const struct session_specific_request *q)
{
	struct catalogd *c = catalogd_of(d);
	struct slice id = q->session_id.size > 0 ? q->session_id : q->session;
	struct indexed_sessions reply = {};
	struct buf why = {};
	struct session session;
	struct row *row;

	call_measure(call, METRIC_session_renew);
	if (session_find(c->state, id, &row, &why) != ERR_OK) {
		call_fail(call, "failed session lookup: %s", buf_text(&why));
		buf_deinit(&why);
		return;
	}
	reply.meta.index = c->applied;
	if (row != NULL) {
		session = *SESSION_OF(row);
		session_timer_reset(c, &session);
		reply.sessions.items = &session;
		reply.sessions.count = 1;
	}
	call_answer(call, &indexed_sessions_type, &reply);
}
