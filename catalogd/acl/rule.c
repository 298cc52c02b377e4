/* The rules of methods, but for those of the catalog; see rule.h. */
#include "catalogd/access/anonymous_usage.h"
#include "catalogd/access/hide.h"
#include "catalogd/catalogd.h"
#include "catalogd/core/catalog/queries.h"
#include "catalogd/core/catalog/session.h"
#include "catalogd/write/on_writes.h"
#include "catalogd/core/sharing/shared_rows.h"
#include "common/model/change_types.h"
#include "common/model/history_types.h"
#include "common/model/mesh/intention_types.h"
#include "common/model/readers_types.h"
#include "common/model/shared_types.h"
#include "common/model/user_event.h"
#include "rule.h"

/* --- Rules that are the same for any request. --- */

bool
rule_known_token(struct catalogd *, struct call *call, const void *)
{
	return (judge_caller(call) != NULL);
}

bool
rule_filtered(struct catalogd *c, struct call *call, const void *request)
{
	anonymous_usage_note_rows(c, call, SLICE(""));
	return (rule_known_token(c, call, request));
}

bool
rule_acl_read(struct catalogd *, struct call *call, const void *)
{
	return (judge_needs(call, RESOURCE_ACL, SLICE(""), ACCESS_READ));
}

bool
rule_acl_write(struct catalogd *, struct call *call, const void *)
{
	return (judge_needs(call, RESOURCE_ACL, SLICE(""), ACCESS_WRITE));
}

bool
rule_agent_read(struct catalogd *c, struct call *call, const void *)
{
	return (judge_needs_stored(call, RESOURCE_AGENT,
	    slice_of_text(c->daemon->config->node_name), ACCESS_READ));
}

static bool
reads_all(struct call *call, enum resource resource)
{
	if (!judge_needs(call, resource, SLICE(""), ACCESS_READ))
		return (false);
	return (rights_allow_all(
	    judge_caller(call)->rights, resource, ACCESS_READ));
}

/* An answer of DNS may tell of any node or service. */
bool
rule_catalog_read(struct catalogd *, struct call *call, const void *)
{
	return (reads_all(call, RESOURCE_NODE) &&
		reads_all(call, RESOURCE_SERVICE));
}

bool
rule_agent_write(struct catalogd *c, struct call *call, const void *)
{
	return (judge_needs_stored(call, RESOURCE_AGENT,
	    slice_of_text(c->daemon->config->node_name), ACCESS_WRITE));
}

bool
rule_operator_read(struct catalogd *, struct call *call, const void *)
{
	return (judge_needs(call, RESOURCE_OPERATOR, SLICE(""), ACCESS_READ));
}

bool
rule_operator_write(struct catalogd *, struct call *call, const void *)
{
	return (judge_needs(call, RESOURCE_OPERATOR, SLICE(""), ACCESS_WRITE));
}

/* --- Acting as a service. --- */

bool
rule_serve(struct catalogd *, struct call *call, const struct service_claim *q)
{
	return (judge_needs(call, RESOURCE_SERVICE, q->name, ACCESS_WRITE));
}

/* --- Gossip. --- */

bool
rule_keyring(
    struct catalogd *, struct call *call, const struct keyring_request *q)
{
	bool is_list = slice_is(q->operation, "list");

	judge_words(call, is_list ? "Reading keyring denied by ACLs"
				  : "Modifying keyring denied due to ACLs");
	return (judge_needs(call, RESOURCE_KEYRING, SLICE(""),
	    is_list ? ACCESS_READ : ACCESS_WRITE));
}

/* Agents act on the name inside the payload, which Consul does not look at. */
bool
rule_event_write(
    struct catalogd *, struct call *call, const struct event_fire_request *q)
{
	struct user_event_entry event;

	return (
	    judge_needs(call, RESOURCE_EVENT, q->name, ACCESS_WRITE) &&
	    (user_event_decode(q->payload, &event) != ERR_OK ||
		judge_needs(call, RESOURCE_EVENT, event.name, ACCESS_WRITE)));
}

/* --- Keys. --- */

bool
rule_key_read(struct catalogd *, struct call *call, const struct key_request *q)
{
	return (judge_needs(call, RESOURCE_KEY, q->key, ACCESS_READ));
}

static bool
may_list(struct catalogd *c, struct call *call, struct slice prefix)
{
	anonymous_usage_note_rows(c, call, prefix);
	return (!c->daemon->config->keys.acl.enable_key_list_policy ||
		judge_needs(call, RESOURCE_KEY, prefix, ACCESS_LIST));
}

/* What the token may not read is left out of a stream. */
bool
rule_changes(
    struct catalogd *c, struct call *call, const struct changes_request *q)
{
	anonymous_usage_note_changes(c, call, q);
	for (size_t i = 0; i < q->prefixes.count; i++)
		if (!may_list(c, call, q->prefixes.items[i]))
			return (false);
	return (true);
}

bool
rule_key_list(
    struct catalogd *c, struct call *call, const struct key_request *q)
{
	return (may_list(c, call, q->key));
}

bool
rule_key_names(
    struct catalogd *c, struct call *call, const struct key_list_request *q)
{
	return (may_list(c, call, q->prefix));
}

static bool
may_write_key(struct call *call, struct slice verb, struct slice key)
{
	return (judge_needs(call, RESOURCE_KEY, key,
	    slice_is(verb, "delete-tree") ? ACCESS_WRITE_PREFIX
					  : ACCESS_WRITE));
}

bool
rule_key_write(
    struct catalogd *, struct call *call, const struct kvs_request *q)
{
	return (may_write_key(call, q->op, q->dir_ent.key));
}

bool
rule_key_past(
    struct catalogd *c, struct call *call, const struct key_past_request *q)
{
	if (q->range.is_prefix)
		return (may_list(c, call, q->range.key));
	return (judge_needs(call, RESOURCE_KEY, q->range.key, ACCESS_READ));
}

bool
rule_key_rollback(
    struct catalogd *, struct call *call, const struct rollback_request *q)
{
	return (judge_needs(call, RESOURCE_KEY, q->range.key,
	    q->range.is_prefix ? ACCESS_WRITE_PREFIX : ACCESS_WRITE));
}

bool
rule_key_forget(
    struct catalogd *, struct call *call, const struct forget_request *q)
{
	return (judge_needs(call, RESOURCE_KEY, q->range.key,
	    q->range.is_prefix ? ACCESS_WRITE_PREFIX : ACCESS_WRITE));
}

/* --- Readers. --- */

static bool
needs_name_write(struct call *call, const struct readers_name *about)
{
	if (slice_is(about->kind, READERS_SERVICE))
		return (judge_needs(
		    call, RESOURCE_SERVICE, about->name, ACCESS_WRITE));
	return (judge_needs(call, RESOURCE_KEY, about->name,
	    slice_is(about->kind, READERS_KEY) ? ACCESS_WRITE
					       : ACCESS_WRITE_PREFIX));
}

bool
rule_readers(
    struct catalogd *, struct call *call, const struct readers_request *q)
{
	return (needs_name_write(call, &q->about));
}

bool
rule_readers_poll(
    struct catalogd *, struct call *call, const struct readers_poll *q)
{
	return (needs_name_write(call, &q->question.about));
}

/* --- Sessions. --- */

/* Returns the node by whose rules the sessions on a node are judged. Those of
 * shared services were asked for at any of the servers, so the rule of any
 * server counts for them. */
static struct slice
session_subject(const struct catalogd *c, struct call *call, struct slice node,
    enum access access)
{
	const struct member *m;

	if (sharing_has_node(c->state, &call->arena, node))
		SERVERS_EACH(&c->leader.members, m)
			if (!member_is_gone(&m->serf) &&
			    judge_allows(
				call, RESOURCE_SESSION, m->serf.name, access))
				return (m->serf.name);
	return (node);
}

bool
rule_session_read(struct catalogd *c, struct call *call, const void *request)
{
	judge_note_shared_sessions(
	    call, judge_allows(call, RESOURCE_SESSION,
		      session_subject(c, call, SHARED_NODE, ACCESS_READ),
		      ACCESS_READ));
	return (rule_filtered(c, call, request));
}

/* A session that does not exist needs no right. */
static bool
may_write_session(struct catalogd *c, struct call *call, struct slice id)
{
	struct row *row;

	return (
	    session_find(c->state, id, &row, NULL) != ERR_OK || row == NULL ||
	    judge_needs_stored(call, RESOURCE_SESSION,
		session_subject(c, call, SESSION_OF(row)->node, ACCESS_WRITE),
		ACCESS_WRITE));
}

bool
rule_session_write(
    struct catalogd *c, struct call *call, const struct session_request *q)
{
	struct session new;

	if (slice_is(q->op, "destroy"))
		return (may_write_session(c, call, q->session.id));
	new = session_share(c->state, &call->arena, q);
	return (judge_needs(call, RESOURCE_SESSION,
	    session_subject(c, call, new.node, ACCESS_WRITE), ACCESS_WRITE));
}

bool
rule_session_renew(struct catalogd *c, struct call *call,
    const struct session_specific_request *q)
{
	return (may_write_session(
	    c, call, q->session_id.size > 0 ? q->session_id : q->session));
}

/* --- Transactions. --- */

static bool
key_operation(struct catalogd *c, struct call *call, const struct txn_kv_op *op)
{
	struct slice key = op->dir_ent.key;

	if (slice_is(op->verb, "get") || slice_is(op->verb, "get-tree") ||
	    slice_is(op->verb, "get-or-empty")) {
		anonymous_usage_note_rows(c, call, key);
		return (true);
	}
	if (slice_is(op->verb, "check-index") ||
	    slice_is(op->verb, "check-session"))
		return (judge_needs(call, RESOURCE_KEY, key, ACCESS_READ));
	return (may_write_key(call, op->verb, key));
}

/* An operation may have several parts, so each is judged, whichever runs. */
bool
rule_operation(struct catalogd *c, struct call *call, const struct txn_op *op)
{
	if (call->trial == NULL)
		return (true);
	return ((op->kv == NULL || key_operation(c, call, op->kv)) &&
		(op->session == NULL ||
		    may_write_session(c, call, op->session->session.id)) &&
		rule_catalog_operation(c, call, op));
}

/* --- Prepared queries. --- */

/* Returns the query with this id, or NULL. */
static const struct prepared_query *
query_stored(struct catalogd *c, struct slice id)
{
	struct row *row;

	if (query_find(c->state, id, &row, NULL) != ERR_OK || row == NULL)
		return (NULL);
	return (QUERY_OF(row));
}

/* Find the query that a request would run. Returns false if there is none. */
static bool
query_meant(struct catalogd *c, struct arena *arena,
    const struct prepared_query_execute_request *q, struct prepared_query *out)
{
	struct buf why = {};
	enum err err = query_resolve(
	    c->state, q->query_id_or_name, q->agent.segment, arena, out, &why);

	buf_deinit(&why);
	return (err == ERR_OK);
}

static bool
may_use_query(
    struct call *call, const struct prepared_query *query, enum access access)
{
	return (query == NULL || !hide_covers_query(query) ||
		judge_needs_stored(call, RESOURCE_QUERY, query->name, access));
}

bool
rule_query_read(struct catalogd *c, struct call *call,
    const struct prepared_query_specific_request *q)
{
	return (judge_allows(call, RESOURCE_ACL, SLICE(""), ACCESS_WRITE) ||
		may_use_query(call, query_stored(c, q->query_id), ACCESS_READ));
}

bool
rule_query_explain(struct catalogd *c, struct call *call,
    const struct prepared_query_execute_request *request)
{
	struct prepared_query query;

	if (judge_allows(call, RESOURCE_ACL, SLICE(""), ACCESS_WRITE) ||
	    !query_meant(c, &call->arena, request, &query))
		return (true);
	return (hide_covers_query(&query)
		    ? may_use_query(call, &query, ACCESS_READ)
		    : rule_acl_write(c, call, request));
}

bool
rule_query_write(struct catalogd *c, struct call *call,
    const struct prepared_query_request *q)
{
	if (q->query == NULL)
		return (true);
	if (hide_covers_query(q->query) &&
	    !judge_needs(call, RESOURCE_QUERY, q->query->name, ACCESS_WRITE))
		return (false);
	return (
	    may_use_query(call, query_stored(c, q->query->id), ACCESS_WRITE));
}

struct slice
rule_query_secret(struct catalogd *c, struct call *call, const void *request)
{
	const struct prepared_query_execute_remote_request *remote = request;
	struct slice secret = SLICE("");
	struct arena arena = {}; /* a subscription asks many times */
	struct prepared_query query;

	if (call->method == METHOD_PreparedQuery_ExecuteRemote)
		return (remote->query.token);
	if (call->method == METHOD_PreparedQuery_Execute &&
	    query_meant(c, &arena, request, &query) && query.token.size > 0)
		secret = arena_copy(&call->arena, query.token);
	arena_deinit(&arena);
	return (secret);
}
