/* Refuses what some servers could not keep; see older_servers.h. */
#include <stdlib.h>
#include <string.h>

#include "catalogd/catalogd.h"
#include "catalogd/core/acl/acl.h"
#include "catalogd/core/fsm/object.h"
#include "catalogd/core/fsm/txn.h"
#include "catalogd/core/mesh/intention_entries.h"
#include "catalogd/core/sharing/shared_rows.h"
#include "common/acl/rules.h"
#include "common/base/xmalloc.h"
#include "common/ipc/mark.h"
#include "common/metrics/condition.h"
#include "common/model/enroll_types.h"
#include "common/model/errors.h"
#include "common/model/mesh/virtual_types.h"
#include "common/model/safeguard_types.h"
#include "common/model/traffic_mark_types.h"
#include "dc_role.h"
#include "older_servers.h"

#define NEEDS_UPGRADE " needs proconsul" UPGRADE_WORDS "%s"

struct older_server {
	LIST_ENTRY(older_server) entry;
	struct arena arena; /* of the texts */
	struct slice name, datacenter;
	enum level level;  /* LEVEL_ANY for Consul 1.8 */
	const char *later; /* the version of Consul from 1.9 on; or NULL */
	struct slice old_release; /* if it is alive and too old */
	bool is_wan;
};

/* --- The list. --- */

enum level
older_servers_level_of(const struct serf_member *m)
{
	if (!slice_is(member_tag(m, "role"), "consul") || member_is_gone(m))
		return (LEVEL_OWN);
	return (member_level(m));
}

void
older_servers_member(struct older_servers *all, const struct serf_member *m,
    bool is_wan, const char *here)
{
	struct older_server *l;

	LIST_FOREACH(l, all, entry)
		if (l->is_wan == is_wan && slice_equal_fold(l->name, m->name))
			break;
	if (l != NULL) {
		LIST_REMOVE(l, entry);
		arena_deinit(&l->arena);
		free(l);
	}
	if (older_servers_level_of(m) >= LEVEL_OWN ||
	    (member_is_too_old(m) && slice_is(member_tag(m, "dc"), here)))
		return;
	l = xcalloc(1, sizeof(*l));
	l->name = arena_copy(&l->arena, m->name);
	l->datacenter = arena_copy(&l->arena, member_tag(m, "dc"));
	l->level = member_is_newer(m) ? LEVEL_OWN : older_servers_level_of(m);
	if (member_is_newer(m))
		l->later = arena_text(&l->arena, member_version(m));
	if (m->status == MEMBER_ALIVE && member_is_too_old(m))
		l->old_release = arena_copy(&l->arena, member_release(m));
	l->is_wan = is_wan;
	LIST_INSERT_HEAD(all, l, entry);
}

/* A server of our datacenter is in both pools. */
static bool
is_repeated(const struct older_servers *all, const struct older_server *wan)
{
	const struct older_server *l;

	LIST_FOREACH(l, all, entry)
		if (wan->is_wan && !l->is_wan &&
		    slice_equal(l->datacenter, wan->datacenter))
			return (true);
	return (false);
}

bool
older_servers_name(const struct older_servers *all, enum level needed,
    const struct slice *datacenter, struct buf *out)
{
	const struct older_server *l;
	bool has_any = false;

	LIST_FOREACH(l, all, entry) {
		if (l->level >= needed ||
		    (datacenter != NULL &&
			!slice_equal(l->datacenter, *datacenter)) ||
		    is_repeated(all, l))
			continue;
		buf_printf(
		    out, "%s%.*s", has_any ? ", " : "", SLICE_ARGS(l->name));
		has_any = true;
	}
	return (has_any);
}

struct pair_list
older_servers_too_old(const struct older_servers *all, struct arena *arena)
{
	struct pair_list found = {};
	const struct older_server *l;
	size_t count = 0;

	LIST_FOREACH(l, all, entry)
		count++;
	found.items = arena_array(arena, count + 1, sizeof(*found.items));
	LIST_FOREACH(l, all, entry)
		if (l->is_wan && l->old_release.size > 0)
			found.items[found.count++] =
			    (struct pair){ arena_copy(arena, l->name),
				    arena_copy(arena, l->old_release) };
	return (found);
}

/* Returns the lowest level among the servers of our datacenter. */
static enum level
lowest_here(const struct catalogd *c)
{
	enum level lowest = LEVEL_OWN;
	const struct older_server *l;

	LIST_FOREACH(l, &c->older_servers, entry)
		if (l->level < lowest &&
		    slice_is(l->datacenter, c->daemon->config->datacenter))
			lowest = l->level;
	return (lowest);
}

bool
older_servers_are_here(const struct catalogd *c, enum level needed)
{
	return (lowest_here(c) < needed);
}

enum level
older_servers_level_of_entry(const struct config_entry *e)
{
	return (
	    entry_kind_is_newer(e->kind) ||
		    type_find_newer(&config_entry_type, e, WIRE_NEWER).size > 0
		? LEVEL_BASE
		: LEVEL_ANY);
}

/* --- Which level has what. --- */

/* A finder looks at a member of a request or a row. It returns NULL unless the
 * feature is used there, and otherwise the word that names it, or "". */
typedef const char *find_fn(const void *member);

static const char *
always(const void *)
{
	return ("");
}

static const char *
if_true(const void *flag)
{
	return (*(const bool *)flag ? "" : NULL);
}

static const char *
if_given(const void *text)
{
	return (((const struct slice *)text)->size > 0 ? "" : NULL);
}

static const char *
if_nodes(const void *row)
{
	return (SHARED_OF(row)->has_nodes ? "" : NULL);
}

static const char *
if_delete_cas(const void *op)
{
	return (slice_is(*(const struct slice *)op, "delete-cas") ? "" : NULL);
}

static const char *
if_exact(const void *op)
{
	return (intention_op_is_exact(*(const struct slice *)op) ? "" : NULL);
}

static const char *
newer_kind(const void *member)
{
	struct slice kind = *(const struct slice *)member;

	if (!entry_kind_is_newer(kind))
		return (NULL);
	return ((const char *)entry_kind_name(entry_kind_of(kind)).data);
}

static const char *
api_kind(const void *kind)
{
	return (entry_kind_is_of_api(*(const struct slice *)kind)
		    ? newer_kind(kind)
		    : NULL);
}

static const char *
if_oidc(const void *type)
{
	return (slice_is(*(const struct slice *)type, "oidc") ? "" : NULL);
}

static const char *
newer_binding(const void *member)
{
	struct slice type = *(const struct slice *)member;

	if (slice_is(type, "templated-policy"))
		return ("templated-policy");
	return (slice_is(type, "policy") ? "policy" : NULL);
}

static const char *
newer_rule(const void *rules)
{
	return (rules_find_newer(*(const struct slice *)rules));
}

/* Leaders write the built-in policies by themselves, also among older
 * servers. */
static const char *
stored_rule(const void *member)
{
	const struct acl_policy *policy = member;

	if (slice_starts_with(policy->id, SLICE(ACL_RESERVED_PREFIX)))
		return (NULL);
	return (rules_find_newer(policy->rules));
}

static const char *
newer_verb(const void *member)
{
	struct txn_ops ops;

	memcpy(&ops, member, sizeof(ops));
	for (size_t i = 0; i < ops.count; i++)
		if (ops.items[i].kv != NULL &&
		    slice_is(ops.items[i].kv->verb, "get-or-empty"))
			return ("get-or-empty");
	return (NULL);
}

/* clang-format off */
#define CALL(method, type, member) \
	0, METHOD_##method, ORDER_COUNT, offsetof(struct type, member)
#define ROW(order, type, member) \
	0, METHOD_COUNT, ORDER_##order, offsetof(struct type, member)
#define WHOLE_ROW(order) 0, METHOD_COUNT, ORDER_##order, 0
#define FIELDS(flag) flag, METHOD_COUNT, ORDER_COUNT, 0, NULL, ""

/* The first row that matches names the feature in a refusal. Lifting a
 * traffic mark or a safeguard has no row: it is the way back to Consul. A table
 * that Consul lacks as a whole says so in its description
 * (core/store/tables.c). */
static const struct feature {
	enum level since;
	unsigned flag;	    /* of fields in any request or row; or 0 */
	enum method method; /* whose requests may use it */
	enum order order;   /* whose rows may use it */
	size_t offset;	    /* of the member that `find` gets */
	find_fn *find;
	const char *words;  /* for users; the finder's word follows */
	const char *consul; /* the first version that takes the call; or NULL */
} features[] = {
	{ LEVEL_MACHINE_NODES, WHOLE_ROW(SHARED), if_nodes, "a node for each machine of shared services" },
	{ LEVEL_BASE, CALL(ACL_AuthMethodSet, acl_write, object.auth_method.type), if_oidc, "an auth method of type oidc" },
	{ LEVEL_BASE, ROW(AUTH_METHODS, acl_row, object.auth_method.type), if_oidc, "an auth method of type oidc" },
	{ LEVEL_BASE, CALL(ACL_AuthMethodSet, acl_write, object.auth_method.token_name_format), if_given, "TokenNameFormat", "1.22" },
	{ LEVEL_BASE, ROW(AUTH_METHODS, acl_row, object.auth_method.token_name_format), if_given, "an auth method with TokenNameFormat" },
	{ LEVEL_BASE, CALL(ACL_TokenSet, acl_write, object.token.name), if_given, "a token with a Name", "1.22" },
	{ LEVEL_BASE, CALL(ACL_TokenClone, acl_write, object.token.name), if_given, "a token with a Name", "1.22" },
	{ LEVEL_BASE, ROW(TOKENS, acl_row, object.token.name), if_given, "a token with a Name" },
	{ LEVEL_BASE, CALL(ConfigEntry_Apply, config_entry_request, entry.kind), api_kind, "", "1.15" },
	{ LEVEL_BASE, CALL(ConfigEntry_Delete, config_entry_request, entry.kind), api_kind, "", "1.15" },
	{ LEVEL_BASE, CALL(Internal_AssignManualServiceVIPs, manual_ips_request, addresses), always, "a manually assigned virtual IP", "1.16" },
	{ LEVEL_BASE, CALL(Catalog_NodeServiceList, node_specific_request, merges_defaults), if_true, "merge-central-config", "1.13" },
	{ LEVEL_BASE, CALL(Catalog_ServiceNodes, service_specific_request, merges_defaults), if_true, "merge-central-config", "1.13" },
	{ LEVEL_BASE, CALL(Health_ServiceNodes, service_specific_request, merges_defaults), if_true, "merge-central-config", "1.13" },
	{ LEVEL_BASE, CALL(Enroll_TrustSet, trust_request, trust.step), if_given, "rotating the agents' CA or tokens" },
	{ LEVEL_BASE, CALL(Enroll_TrustGet, dc_specific_request, options), always, "rotating the agents' CA or tokens" },
	{ LEVEL_BASE, CALL(Enroll_TokenCreate, join_token_request, role), if_given, "a join token" },
	{ LEVEL_BASE, CALL(Enroll_MachineAdd, machine_request, name), if_given, "an enrolled machine" },
	{ LEVEL_BASE, CALL(Enroll_Join, join_request, name), if_given, "an enrolled machine" },
	{ LEVEL_BASE, CALL(Operator_LimitApply, safeguard_request, is_set), if_true, "a rate limit" },
	{ LEVEL_BASE, CALL(Catalog_FloorApply, safeguard_request, is_set), if_true, "a minimum of healthy instances" },
	{ LEVEL_BASE, FIELDS(WIRE_SESSION) },
	{ LEVEL_BASE, CALL(Catalog_Withdraw, traffic_mark_request, is_enabled), if_true, "taking an instance out of traffic" },
	{ LEVEL_BASE, CALL(ConfigEntry_Apply, config_entry_request, op), if_delete_cas, "deleting a config entry with cas", "1.11" },
	{ LEVEL_BASE, CALL(ConfigEntry_Delete, config_entry_request, op), if_delete_cas, "deleting a config entry with cas", "1.11" },
	{ LEVEL_BASE, CALL(ConfigEntry_List, config_entry_query, options.filter), if_given, "filtering config entries", "1.16" },
	{ LEVEL_BASE, CALL(ConfigEntry_Apply, config_entry_request, entry.kind), newer_kind, "", "1.9" },
	{ LEVEL_BASE, CALL(ConfigEntry_Delete, config_entry_request, entry.kind), newer_kind, "", "1.9" },
	{ LEVEL_BASE, CALL(ConfigEntry_Get, config_entry_query, kind), newer_kind, "", "1.9" },
	{ LEVEL_BASE, CALL(ConfigEntry_List, config_entry_query, kind), newer_kind, "", "1.9" },
	{ LEVEL_BASE, ROW(ENTRIES, entry_row, entry.kind), newer_kind, "" },
	{ LEVEL_BASE, CALL(Intention_Apply, intention_request, op), if_exact, "writing to intentions/exact", "1.9" },
	{ LEVEL_BASE, CALL(ACL_BindingRuleSet, acl_write, object.binding_rule.bind_type), newer_binding, "BindType ", "1.17" },
	{ LEVEL_BASE, ROW(BINDING_RULES, acl_row, object.binding_rule.bind_type), newer_binding, "BindType " },
	{ LEVEL_BASE, CALL(ACL_PolicySet, acl_write, object.policy.rules), newer_rule, "The rule ", "1.13" },
	{ LEVEL_BASE, ROW(POLICIES, acl_row, object.policy), stored_rule, "" },
	{ LEVEL_BASE, CALL(ACL_BootstrapTokens, acl_bootstrap_request, secret), if_given, "BootstrapSecret", "1.15" },
	{ LEVEL_BASE, CALL(Operator_Usage, dc_specific_request, options), always, "operator/usage", "1.15" },
	{ LEVEL_BASE, CALL(Catalog_ListServices, dc_specific_request, options.filter), if_given, "the filter parameter of catalog/services", "1.14" },
	{ LEVEL_BASE, CALL(Txn_Read, txn_read_request, ops), newer_verb, "", "1.14" },
	{ LEVEL_BASE, CALL(Txn_Apply, txn_request, ops), newer_verb, "", "1.14" },
	{ LEVEL_BASE, FIELDS(WIRE_NEWER) },
	{ LEVEL_ANY, FIELDS(0) } /* the end */
};
/* clang-format on */

/* Returns true, after appending the feature's name, if a request or the object
 * of a row uses it. Only features that are fields need the type. */
static bool
is_used(const struct feature *f, const struct type *type, const void *object,
    struct buf *what)
{
	const char *word;

	if (f->flag != 0) {
		struct slice field = type_find(type, object, f->flag, NULL);

		buf_put_slice(what, field);
		return (field.size > 0);
	}
	if ((word = f->find((const char *)object + f->offset)) != NULL)
		buf_printf(what, "%s%s", f->words, word);
	return (word != NULL);
}

/* --- Calls. --- */

/* Returns whether what a request writes is copied to all datacenters. Auth
 * methods and local tokens stay in their own. */
static bool
is_replicated(enum method method, const void *request)
{
	struct slice name = slice_of_text(method_rows[method].name);
	const struct acl_write *write = request;

	if (method == METHOD_ACL_AuthMethodSet ||
	    (method == METHOD_ACL_TokenSet && write->object.token.local))
		return (false);
	return (method_rows[method].kind == METHOD_WRITE &&
		(slice_starts_with(name, SLICE("ACL.")) ||
		    slice_starts_with(name, SLICE("ConfigEntry.")) ||
		    slice_starts_with(name, SLICE("Intention."))));
}

bool
older_servers_newer_lacks(const char *version, enum method method,
    const void *request, struct buf *what)
{
	const struct type *type = method_rows[method].request;
	const struct config_entry_request *q = request;
	struct slice field = SLICE("");

	for (const struct feature *f = features; f->since > 0; f++)
		if (f->method == method &&
		    (f->consul == NULL || strverscmp(f->consul, version) > 0) &&
		    is_used(f, type, request, what))
			return (true);
	if (method == METHOD_ConfigEntry_Apply)
		field = type_find(entry_face(&q->entry), &q->entry, 0, version);
	else if (type_find(type, request, WIRE_NEWER, NULL).size > 0)
		field = type_find(type, request, 0, version);
	buf_put_slice(what, field);
	return (field.size > 0);
}

/* An agent's own services are never refused: the leader drops what is newer.
 * The agent that took a user's request has judged that. No agent's own check
 * has SessionName, so every agent on the way judges that field. */
bool
older_servers_refuse_request(const struct older_servers *all,
    enum method method, const void *request, bool is_of_user,
    struct slice datacenter, struct buf *why)
{
	struct buf names = {};
	bool is_own = method == METHOD_Catalog_Register && !is_of_user;
	bool is_global = is_replicated(method, request);
	bool is_refused = false;
	const struct older_server *l;

	LIST_FOREACH(l, all, entry)
		if (l->later != NULL && !is_own &&
		    (is_global || slice_equal(l->datacenter, datacenter)) &&
		    older_servers_newer_lacks(l->later, method, request, why)) {
			buf_printf(why,
			    " is not supported by Consul %s, which %.*s runs",
			    l->later, SLICE_ARGS(l->name));
			return (true);
		}
	for (const struct feature *f = features; f->since > 0 && !is_refused;
	    f++) {
		buf_reset(&names);
		is_refused =
		    (!is_own || f->flag == WIRE_SESSION) &&
		    (f->flag != 0 || f->method == method) &&
		    older_servers_name(all, f->since,
			is_global ? NULL : &datacenter, &names) &&
		    is_used(f, method_rows[method].request, request, why);
		if (is_refused)
			buf_printf(why, NEEDS_UPGRADE, buf_text(&names));
	}
	buf_deinit(&names);
	return (is_refused);
}

/* Returns the version of some server of a newer Consul, or NULL. */
static const char *
newer_server_find(const struct older_servers *all)
{
	const struct older_server *l = LIST_FIRST(all);

	while (l != NULL && l->later == NULL)
		l = LIST_NEXT(l, entry);
	return (l != NULL ? l->later : NULL);
}

bool
older_servers_have_newer(const struct older_servers *all)
{
	return (newer_server_find(all) != NULL);
}

/* Returns true if healthd reports a status with the agent token while Consul
 * may lead. That server would add the check if the catalog lacks it, although
 * ACLs have refused the check's own token. */
static bool
refuses_report(const struct catalogd *c, struct call *call, const void *request,
    struct slice datacenter, struct buf *why)
{
	const struct register_request *q = request;
	const struct older_server *l;

	if (call->method != METHOD_Catalog_Register ||
	    edge_peer(call->edge) != DAEMON_healthd || q->check == NULL ||
	    mark_get(call->body, MARK_AS_AGENT).size == 0)
		return (false);
	LIST_FOREACH(l, &c->older_servers, entry)
		if ((l->later != NULL || l->level < LEVEL_BASE) &&
		    slice_equal(l->datacenter, datacenter)) {
			buf_printf(why,
			    "reporting a check's status with the agent "
			    "token" NEEDS_UPGRADE,
			    arena_text(&call->arena, l->name));
			return (true);
		}
	return (false);
}

bool
older_servers_refuse(struct catalogd *c, struct call *call, const void *request)
{
	size_t at = c->forwarding.methods[call->method].datacenter;
	struct slice datacenter = SLICE("");
	struct buf why = {};

	if (LIST_EMPTY(&c->older_servers))
		return (false);
	if (at != SIZE_MAX)
		memcpy(&datacenter, (const char *)request + at,
		    sizeof(datacenter));
	if (datacenter.size == 0)
		datacenter = slice_of_text(c->daemon->config->datacenter);
	/* A newer Consul has "delete" without an ID for this. */
	if (call->method == METHOD_Intention_Apply &&
	    newer_server_find(&c->older_servers) != NULL &&
	    slice_is(mark_get(call->body, "Op"), "delete-exact")) {
		mark_put(&why, call->body, "Op", SLICE("delete"));
		call->body = arena_take(&call->arena, &why);
	}
	if (!refuses_report(c, call, request, datacenter, &why) &&
	    !older_servers_refuse_request(&c->older_servers, call->method,
		request, edge_peer(call->edge) == DAEMON_httpd, datacenter,
		&why))
		return (false);
	call_fail_text(call, buf_slice(&why));
	buf_deinit(&why);
	return (true);
}

/* Returns whether an entry sets the TLS of a registered proxy or gateway. */
static bool
sets_tls_of(const struct config_entry *e, const struct service_row *s)
{
	if (e->mesh_tls != NULL)
		return (s->kind.size > 0 && !slice_is(s->kind, "mesh-gateway"));
	return (entry_kind_of(e->kind) == ENTRY_INGRESS &&
		slice_equal(s->kind, e->kind) &&
		slice_equal_fold(s->name, e->name));
}

bool
older_servers_refuse_tls(struct catalogd *c, const struct config_entry *e,
    struct arena *arena, struct buf *why)
{
	const struct member *m;
	const struct row *row;

	if (type_find_newer(&config_entry_type, e, WIRE_MESH).size == 0)
		return (false);
	TAILQ_FOREACH(m, &c->leader.members.list, entry) {
		struct slice node = KEY(arena, m->serf.name);

		if (m->serf.status != MEMBER_ALIVE ||
		    member_level(&m->serf) >= LEVEL_BASE ||
		    member_applies_mesh_tls(&m->serf))
			continue;
		STATE_EACH(c->state, ORDER_SERVICES, node, row)
			if (sets_tls_of(e, SERVICE_OF(row))) {
				buf_printf(why,
				    "TLS needs proconsul on the agent of the "
				    "service %.*s; upgrade %.*s",
				    SLICE_ARGS(SERVICE_OF(row)->id),
				    SLICE_ARGS(m->serf.name));
				return (true);
			}
	}
	return (false);
}

/* --- States. --- */

static bool
is_in_order(const struct feature *f, const struct state *s, enum order order,
    struct buf *what)
{
	struct arena arena = {};
	bool is_found = false;
	struct row *row;

	STATE_EACH(s, order, SLICE(""), row) {
		struct object o = { NULL, row };

		arena_reset(&arena);
		if (f->flag != 0)
			o = object_of_row(row, &arena);
		if ((is_found = is_used(f, o.type, o.data, what)))
			break;
	}
	arena_deinit(&arena);
	return (is_found);
}

/* Returns true, after appending its name, if the state uses a feature. */
static bool
is_in_state(const struct feature *f, const struct state *s, struct buf *what)
{
	static const enum order with_fields[] = { ORDER_TOKENS, ORDER_POLICIES,
		ORDER_ROLES, ORDER_BINDING_RULES, ORDER_AUTH_METHODS,
		ORDER_ENTRIES, ORDER_INTENTIONS, ORDER_QUERIES, ORDER_SERVICES,
		ORDER_CHECKS };

	if (f->flag == 0)
		return (f->order != ORDER_COUNT &&
			is_in_order(f, s, f->order, what));
	for (size_t i = 0; i < COUNT_OF(with_fields); i++)
		if (is_in_order(f, s, with_fields[i], what))
			return (true);
	return (false);
}

/* Returns true, after appending its name, if the state has a table or uses a
 * feature that this level has added. */
static bool
uses_level(const struct state *s, enum level level, struct buf *what)
{
	for (enum table table = 0; table < TABLE_COUNT; table++)
		if (state_tables[table].since == level &&
		    state_count(s, table) > 0) {
			buf_put_text(what, state_tables[table].one_row);
			return (true);
		}
	for (const struct feature *f = features; f->since > 0; f++)
		if (f->since == level && is_in_state(f, s, what))
			return (true);
	return (false);
}

/* Returns the level that the state needs, after appending for what; or
 * LEVEL_ANY if a server of the given level can keep all of it. */
static enum level
need_of_state(const struct state *s, enum level level, struct buf *what)
{
	for (enum level need = LEVEL_OWN; need > level; need--)
		if (uses_level(s, need, what))
			return (need);
	return (LEVEL_ANY);
}

/* Returns what a server must run to have a level. */
static const char *
program_of(enum level level)
{
	return (level > LEVEL_BASE ? "this release of proconsul" : "proconsul");
}

bool
older_servers_refuse_restore(struct catalogd *c, const struct state *s,
    bool is_converted, struct buf *why)
{
	struct slice datacenter = slice_of_text(c->daemon->config->datacenter);
	enum level need = LEVEL_BASE;
	struct buf names = {};

	if (is_converted && older_servers_are_here(c, need))
		buf_put_text(why, "a snapshot from a newer Consul version");
	else
		need = need_of_state(s, lowest_here(c), why);
	if (older_servers_name(&c->older_servers, need, &datacenter, &names))
		buf_printf(why, " needs %s" UPGRADE_WORDS "%s",
		    program_of(need), buf_text(&names));
	buf_deinit(&names);
	return (need != LEVEL_ANY);
}

bool
older_servers_refuse_server(
    struct catalogd *c, const struct serf_member *m, struct buf *why)
{
	struct buf what = {};
	enum level need;

	if (member_is_too_old(m))
		return (FAIL(why, true,
		    "release %.*s is too old to run beside this one; upgrade "
		    "%.*s",
		    SLICE_ARGS(member_release(m)), SLICE_ARGS(m->name)));
	need = need_of_state(c->state, older_servers_level_of(m), &what);
	if (need != LEVEL_ANY)
		buf_printf(why,
		    "the cluster's data contains %s, which needs %s; "
		    "upgrade %.*s",
		    buf_text(&what), program_of(need), SLICE_ARGS(m->name));
	buf_deinit(&what);
	return (need != LEVEL_ANY);
}

static bool
is_management_renamed(const struct state *s)
{
	const struct acl_policy *policy =
	    acl_find(s, ACL_POLICIES, SLICE(ACL_MANAGEMENT_ID));

	return (
	    policy != NULL &&
	    (!slice_is(policy->name, ACL_MANAGEMENT_NAME) ||
		!slice_is(policy->description, ACL_MANAGEMENT_DESCRIPTION)));
}

void
older_servers_review(struct catalogd *c)
{
	const char *version = c->leader.is_leading && dc_role_is_primary(c)
				  ? newer_server_find(&c->older_servers)
				  : NULL;
	struct buf what = {};
	const struct row *row;

	STATE_EACH(c->state, ORDER_INTENTIONS, SLICE(""), row)
		if (version == NULL || what.size > 0)
			break;
		else if (intention_spans_namespaces(INTENTION_OF(row)))
			buf_put_text(&what,
			    "the namespaces that an intention uses, so "
			    "the datacenter that runs Consul receives "
			    "no config entries");
		else if (!intention_is_portable(
			     c->state, &c->scratch, INTENTION_OF(row)))
			buf_put_text(&what,
			    "the Permissions that an intention uses, so the "
			    "datacenter that runs Consul denies that traffic");
	STATE_EACH(c->state, ORDER_ENTRIES, SLICE(""), row)
		if (version != NULL && what.size == 0)
			older_servers_newer_lacks(version,
			    METHOD_ConfigEntry_Apply,
			    &(struct config_entry_request){
				.entry = *ENTRY_OF(row) },
			    &what);
	if (version != NULL && what.size == 0 &&
	    is_management_renamed(c->state))
		buf_put_text(&what,
		    "proconsul's rules for the policy " ACL_MANAGEMENT_NAME
		    ", so a change of that policy's name or description is not "
		    "replicated to any secondary datacenter");
	if (what.size > 0)
		condition_raise_part(FAULT_REPLICATION_OMITS, "#later",
		    "Consul %s does not support %s", version, buf_text(&what));
	else
		condition_clear_part(FAULT_REPLICATION_OMITS, "#later");
	buf_deinit(&what);
}
