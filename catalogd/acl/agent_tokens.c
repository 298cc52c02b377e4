/* The agent's own tokens; see agent_tokens.h. */
#include <stdio.h>

#include "agent_tokens.h"
#include "catalogd/catalogd.h"
#include "catalogd/connect/auto_encrypt.h"
#include "common/codec/secret.h"
#include "common/ipc/mark.h"
#include "common/ipc/status.h"
#include "common/log/log.h"
#include "rule.h"

#define KEEP_DEADLINE SECONDS(20)

/* clang-format off */
#define AT(member) offsetof(struct config, keys.acl.tokens.member)

static const struct {
	const char *name, *old_name;
	size_t at;
} kinds[AGENT_TOKEN_COUNT] = {
	[AGENT_TOKEN_DEFAULT]      = { "default",      "acl_token",              AT(default_token) },
	[AGENT_TOKEN_AGENT]        = { "agent",        "acl_agent_token",        AT(agent) },
	[AGENT_TOKEN_AGENT_MASTER] = { "agent_master", "acl_agent_master_token", AT(agent_master) },
	[AGENT_TOKEN_REPLICATION]  = { "replication",  "acl_replication_token",  AT(replication) },
};
/* clang-format on */

/* A call that waits for raftd; in its arena. */
struct held_call {
	TAILQ_ENTRY(held_call) entry;
	struct catalogd *owner; /* lent */
	struct call *call;
	const void *request;
};

/* Returns AGENT_TOKEN_COUNT for an unknown name. */
static enum agent_token
kind_find(struct slice name)
{
	enum agent_token i = 0;

	while (i < AGENT_TOKEN_COUNT && !slice_is(name, kinds[i].name) &&
	       !slice_is(name, kinds[i].old_name))
		i++;
	return (i);
}

static struct slice
configured(const struct config *config, enum agent_token which)
{
	const void *token = (const char *)config + kinds[which].at;

	return (*(const struct slice *)token);
}

struct slice
agent_token(const struct catalogd *c, enum agent_token which)
{
	struct slice token = configured(c->daemon->config, which);

	if (c->tokens.of_api[which].is_set)
		token = buf_slice(&c->tokens.of_api[which].secret);
	if (token.size == 0 && which == AGENT_TOKEN_AGENT)
		return (agent_token(c, AGENT_TOKEN_DEFAULT));
	return (token);
}

/* --- Using them. --- */

/* Returns whether a call of healthd or gossipd is about the agent's own node
 * or the defaults of its proxies, or part of a remote execution. They can use
 * the agent token for no other. */
static bool
is_agent_work(
    const struct config *config, const struct call *call, const void *request)
{
	const struct deregister_request *removal = request;
	const struct coordinate_update_request *coordinate = request;
	const struct register_request *registration = request;
	const struct node_specific_request *node = request;
	const struct kvs_request *write = request;
	const struct key_request *read = request;
	bool has_exec = !config->keys.disable_remote_exec;

	switch (call->method) {
	case METHOD_Coordinate_Update:
		return (slice_is(coordinate->node, config->node_name));
	case METHOD_Catalog_Register:
		return (slice_is(registration->node, config->node_name) &&
			registration->service == NULL &&
			registration->check == NULL &&
			registration->checks.count == 0);
	case METHOD_Catalog_Deregister:
		return (slice_is(removal->node, config->node_name) &&
			removal->service_id.size + removal->check_id.size > 0 &&
			mark_get(call->body, MARK_AS_AGENT).size > 0);
	case METHOD_Catalog_NodeServiceList:
	case METHOD_Health_NodeChecks:
		return (slice_is(node->node, config->node_name));
	case METHOD_ConfigEntry_ResolveServiceConfig:
		return (config->keys.enable_central_service_config);
	case METHOD_KVS_Get: /* unlike a watch, a job does not wait */
		return (has_exec && slice_ends_with(read->key, SLICE("/job")) &&
			read->options.max_query_time.ns == 0);
	case METHOD_KVS_Apply:
		return (has_exec && slice_is(write->op, "lock"));
	default:
		return (false);
	}
}

struct slice
agent_tokens_for(
    const struct catalogd *c, const struct call *call, const void *request)
{
	const struct config *config = c->daemon->config;
	enum daemon_id peer = edge_peer(call->edge);

	/* Consul's servers refuse a login that has a token. */
	if (peer == DAEMON_raftd || call->method == METHOD_ACL_Login)
		return (SLICE(""));
	if (!config->keys.acl.enabled &&
	    method_rows[call->method].owner != DAEMON_catalogd)
		return (SLICE(""));
	if ((peer == DAEMON_healthd || peer == DAEMON_gossipd) &&
	    is_agent_work(config, call, request))
		return (agent_token(c, AGENT_TOKEN_AGENT));
	return (agent_token(c, AGENT_TOKEN_DEFAULT));
}

static struct identity *
master_new(struct slice node)
{
	struct rule rules[] = {
		{ RESOURCE_AGENT, .name = node, .access = ACCESS_WRITE },
		{ RESOURCE_NODE, .is_prefix = true, .access = ACCESS_READ },
	};
	const struct rights_source source = {
		.origin = RIGHTS_LISTED,
		.name = SLICE("agent_master"),
		.rules = { rules, sizeof(rules) / sizeof(*rules) },
	};
	struct buf why = { 0 };
	struct rights *rights;

	if (rights_new(&source, 1, RIGHTS_DENY, &rights, &why) != ERR_OK)
		fatal("%s", buf_text(&why));
	return (identity_of_rights(source.name, rights));
}

struct identity *
agent_tokens_master(
    struct catalogd *c, const struct call *call, struct slice secret)
{
	if ((method_rows[call->method].from & PEER) != 0 || secret.size == 0 ||
	    !secret_equal(secret, agent_token(c, AGENT_TOKEN_AGENT_MASTER)))
		return (NULL);
	if (c->tokens.master == NULL)
		c->tokens.master =
		    master_new(slice_of_text(c->daemon->config->node_name));
	return (c->tokens.master);
}

/* --- Setting them. --- */

static struct held_call *
held_new(struct catalogd *c, struct call *call, const void *request)
{
	struct held_call *held = arena_alloc(&call->arena, sizeof(*held));

	*held =
	    (struct held_call){ .owner = c, .call = call, .request = request };
	return (held);
}

static void
token_set(struct catalogd *c, enum agent_token which, bool is_set,
    struct slice secret)
{
	c->tokens.of_api[which].is_set = is_set;
	secret_wipe(&c->tokens.of_api[which].secret);
	buf_put_slice(&c->tokens.of_api[which].secret, secret);
}

/* Drop the answers that were cached under the former tokens, and let healthd
 * try again what they were refused. */
static void
change_announce(struct catalogd *c)
{
	resolve_forget(c);
	auto_encrypt_retry(c);
	(void)edge_notify(c->daemon->edges[DAEMON_healthd],
	    METHOD_Edge_TokensChanged, &empty_type, &(struct empty){});
}

/* `arg` is the call that sets the token, or NULL if we have it already. */
static void
on_kept(void *arg, const struct answer *answer)
{
	const struct held_call *held = arg;
	const struct agent_set_token *q;

	if (held == NULL)
		return;
	if (answer->err != ERR_OK) {
		call_fail_text(held->call, answer->text);
		return;
	}
	q = held->request;
	token_set(held->owner, kind_find(q->name), true, q->secret);
	change_announce(held->owner);
	if (kind_find(q->name) == AGENT_TOKEN_REPLICATION)
		leader_replication_reset(held->owner);
	log_info("agent", "Updated agent's ACL token", "token=%.*s",
	    SLICE_ARGS(q->name));
	call_answer(held->call, &empty_type, &(struct empty){});
}

static void
keep(struct catalogd *c, enum agent_token which, struct slice secret,
    struct held_call *held)
{
	const struct agent_set_token q = { slice_of_text(kinds[which].name),
		secret };

	edge_ask(c->daemon->edges[DAEMON_raftd], METHOD_Raft_KeepToken,
	    &agent_set_token_type, &q, KEEP_DEADLINE, on_kept, held);
}

void
on_set_token(struct daemon *d, struct call *call, const void *request)
{
	const struct agent_set_token *q = request;
	enum agent_token which = kind_find(q->name);
	struct catalogd *c = catalogd_of(d);

	if (!d->config->keys.acl.enabled)
		call_fail_status(call, 401, SLICE("ACL support disabled"));
	else if (which == AGENT_TOKEN_COUNT)
		call_fail_status(call, 404,
		    arena_printf(&call->arena, "Token \"%.*s\" is unknown",
			SLICE_ARGS(q->name)));
	else
		keep(c, which, q->secret, held_new(c, call, request));
}

/* --- Loading raftd's copy. --- */

static void
held_remove(struct call *call)
{
	struct held_call *held = call->keeper;

	TAILQ_REMOVE(&held->owner->tokens.held, held, entry);
	call->on_cancel = NULL;
}

bool
agent_tokens_intercept(struct daemon *d, struct call *call, const void *request)
{
	struct catalogd *c = catalogd_of(d);
	struct held_call *held;

	if (c->tokens.is_loaded || rule_of(call->method, request) == NULL)
		return (judge_intercept(d, call, request));
	held = held_new(c, call, request);
	TAILQ_INSERT_TAIL(&c->tokens.held, held, entry);
	call->keeper = held;
	call->on_cancel = held_remove;
	return (true);
}

static void
copy_take(struct catalogd *c, struct pair_list secrets)
{
	const struct config *config = c->daemon->config;
	char warning[128];

	for (enum agent_token i = 0; i < AGENT_TOKEN_COUNT; i++)
		token_set(c, i, false, SLICE(""));
	for (size_t i = 0; i < secrets.count; i++) {
		enum agent_token which = kind_find(secrets.items[i].key);

		if (which == AGENT_TOKEN_COUNT)
			continue;
		token_set(c, which, true, secrets.items[i].value);
		if (!config->keys.acl.enable_token_persistence ||
		    configured(config, which).size == 0)
			continue;
		snprintf(warning, sizeof(warning),
		    "\"%s\" token present in both the configuration and "
		    "persisted token store, using the persisted token",
		    kinds[which].name);
		log_warn("agent", warning, "");
	}
	if (c->tokens.is_loaded)
		change_announce(c);
}

static void
on_loaded(void *arg, const struct answer *answer)
{
	struct catalogd *c = arg;
	struct arena arena = { 0 };
	struct kept_tokens copy;
	struct held_call *held;

	if (answer->err == ERR_PEER_GONE && !c->tokens.is_loaded)
		return; /* its successor is asked */
	if (answer->err == ERR_OK && type_decode_all(&kept_tokens_type,
					 answer->body, &arena, &copy) == ERR_OK)
		copy_take(c, copy.secrets);
	else
		log_warn("agent", "unable to load persisted tokens",
		    "error=\"%.*s\"", SLICE_ARGS(answer->text));
	arena_deinit(&arena);
	c->tokens.is_loaded = true;
	leader_replication_reset(c);
	while ((held = TAILQ_FIRST(&c->tokens.held)) != NULL) {
		held_remove(held->call);
		judge_intercept(c->daemon, held->call, held->request);
	}
}

static void
load(struct catalogd *c, bool is_reload)
{
	const struct kept_tokens_request q = { is_reload };

	edge_ask(c->daemon->edges[DAEMON_raftd], METHOD_Raft_KeptTokens,
	    &kept_tokens_request_type, &q, KEEP_DEADLINE, on_loaded, c);
}

static bool
may_have_copy(const struct config *config)
{
	return (config->keys.acl.enabled ||
		config->keys.acl.enable_token_persistence);
}

void
agent_tokens_init(struct catalogd *c)
{
	TAILQ_INIT(&c->tokens.held);
	c->tokens.is_loaded = !may_have_copy(c->daemon->config);
}

void
agent_tokens_raftd_up(struct catalogd *c)
{
	if (!c->tokens.is_loaded)
		load(c, false);
	for (enum agent_token i = 0; i < AGENT_TOKEN_COUNT; i++)
		if (c->tokens.of_api[i].is_set)
			keep(
			    c, i, buf_slice(&c->tokens.of_api[i].secret), NULL);
}

void
agent_tokens_reload(struct daemon *d, const struct config *old)
{
	struct catalogd *c = catalogd_of(d);

	(void)old;
	if (!may_have_copy(d->config))
		return;
	if (!d->config->keys.acl.enable_token_persistence)
		for (enum agent_token i = 0; i < AGENT_TOKEN_COUNT; i++)
			token_set(c, i, false, SLICE(""));
	resolve_forget(c);
	load(c, true);
}
