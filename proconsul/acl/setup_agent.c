/* A visit of `acl setup` to the API of one agent; see setup.h. */
#include <ctype.h>
#include <poll.h>

#include "common/model/acl_types.h"
#include "setup.h"

#define VISIT_TIMEOUT SECONDS(5)
#define TOKEN_WAIT    SECONDS(10)
#define TOKEN_POLL_MS 50

struct visit {
	struct setup *setup;
	struct setup_agent *agent;
	struct run peer;	     /* the requests to this agent */
	const char *policy;	     /* name */
	const char *description;     /* by which its token is found again */
	const struct json *token;    /* NULL if it has none */
	const struct json *settings; /* DebugConfig */
};

struct setup_agent *
setup_agent_find(const struct setup *s, const char *name)
{
	struct setup_agent *agent = s->agents;

	while (agent != NULL && strcmp(agent->name, name) != 0)
		agent = agent->next;
	return (agent);
}

/* Names of policies are shorter and plainer than those of nodes, so a hash
 * keeps them apart. */
static const char *
policy_name(struct run *run, const char *node, const char *description)
{
	char *name = run_printf(run, "setup-agent-%.80s-%08" PRIx32, node,
	    (uint32_t)slice_hash(slice_of_text(description)));

	for (char *p = name; *p != '\0'; p++) {
		if (!isalnum((unsigned char)*p))
			*p = '-';
	}
	return (name);
}

/* The next two leave their reason for returning false in peer.why. */

static bool
reach(struct visit *v)
{
	const struct setup *s = v->setup;
	struct client_options options = s->options->client;
	struct run *peer = &v->peer;
	struct buf address = { 0 };

	if (v->agent->address != NULL) {
		options.http_addr = v->agent->address;
	} else if (strcmp(v->agent->name, s->node) != 0) {
		client_put_address_at(s->run->client, v->agent->ip, &address);
		options.http_addr = run_keep(peer, &address);
	}
	if ((peer->client = client_new(&options, &peer->why)) == NULL ||
	    client_set_token(peer->client, "", &peer->why) != ERR_OK)
		return (false);
	client_set_timeout(peer->client, VISIT_TIMEOUT);
	return (doc_get(peer, "/v1/status/leader") != NULL);
}

static bool
identify(struct visit *v)
{
	struct instant end = instant_add(instant_now(), TOKEN_WAIT);
	struct run *peer = &v->peer;
	const struct json *self;

	if (client_set_token(peer->client, doc_text(peer, v->token, "SecretID"),
		&peer->why) != ERR_OK)
		return (false);
	/* A client remembers for token_ttl that a token was unknown, so wait
	 * until the new one has reached the server that this agent asks. */
	while (doc_get(peer, "/v1/acl/token/self?stale") == NULL) {
		if (instant_before(end, instant_now()))
			return (false);
		buf_reset(&peer->why);
		poll(NULL, 0, TOKEN_POLL_MS);
	}
	/* Any other agent at this address refuses the token here. */
	if ((self = doc_get(peer, "/v1/agent/self")) == NULL)
		return (false);
	v->settings = json_get(self, "DebugConfig");
	v->agent->denies = doc_is(v->settings, "ACLDefaultPolicy", "deny");
	return (true);
}

static int
report_miss(struct visit *v)
{
	printf("   %s: %s: %s\n", v->agent->name,
	    v->agent->has_token ? "has its token, but" : "no token",
	    buf_text(&v->peer.why));
	return (0);
}

/* The policy denies the rest, or under default_policy = "allow" the token of
 * any agent could do everything. */
static int
grant(struct visit *v)
{
	const struct rule exec = { RESOURCE_KEY, true, SLICE("_rexec/"),
		ACCESS_WRITE };
	struct setup *s = v->setup;
	struct buf wanted = { 0 };
	const char *rules, *rest;

	setup_want(&wanted, RESOURCE_NODE, v->agent->name, ACCESS_WRITE);
	setup_want(&wanted, RESOURCE_AGENT, v->agent->name, ACCESS_WRITE);
	setup_want(&wanted, RESOURCE_SERVICE, NULL, ACCESS_READ);
	if (doc_is(v->settings, "DisableRemoteExec", "false"))
		buf_put(&wanted, &exec, sizeof(exec));
	rules = setup_rules_extend(
	    s->run, setup_policy_read(s, v->policy), &wanted);
	buf_deinit(&wanted);
	if ((rest = setup_rules_deny_rest(s->run, rules)) == NULL)
		return (1);
	return (setup_policy_write(s, v->policy,
	    run_printf(s->run, "%s%s", rules, rest), s->datacenter));
}

/* Read the agent's token with its secret, or create it. */
static int
token_get(struct visit *v)
{
	struct run *run = v->setup->run;
	struct json *token = doc_of_pair(run, "Description", v->description);

	doc_push(run, token, "Policies", doc_of_pair(run, "Name", v->policy));
	if (v->token == NULL)
		v->token = object_put(run, &token_kind, "", token);
	else
		v->token = doc_ask(run, "GET", token_kind.path,
		    doc_text(run, v->token, "AccessorID"), NULL);
	if (v->token == NULL)
		return (run_fail(
		    run, "Error getting a token for %s", v->agent->name));
	if (doc_is(v->token, "SecretID", ACL_HIDDEN))
		return (
		    say_error("Your token may read ACLs, but not write them"));
	return (0);
}

static int
token_delete(struct visit *v)
{
	struct run *run = v->setup->run;

	if (v->token != NULL &&
	    doc_ask(run, "DELETE", token_kind.path,
		doc_text(run, v->token, "AccessorID"), NULL) == NULL)
		return (run_fail(
		    run, "Error deleting the token of %s", v->agent->name));
	v->agent->has_token = false;
	return (setup_policy_delete(v->setup, v->policy));
}

static int
token_set(struct visit *v, const char *secret)
{
	if (doc_ask(&v->peer, "PUT", "/v1/agent/token/", "agent",
		doc_of_pair(&v->peer, "Token", secret)) != NULL)
		return (0);
	return (run_fail(
	    &v->peer, "Error setting the token of %s", v->agent->name));
}

/* Returns true if the agent's word for a used right can be taken. */
static bool
is_credible(const struct visit *v, const struct rule *rule)
{
	bool is_own = !rule->is_prefix && slice_is(rule->name, v->agent->name);

	if (rule->resource == RESOURCE_ACL ||
	    rule->resource >= RESOURCE_INTENTION ||
	    !access_applies(rule->access, rule->resource))
		return (false);
	return (rule->resource != RESOURCE_AGENT || is_own);
}

static void
note_use(struct visit *v, const struct json *use)
{
	struct setup *s = v->setup;
	const char *word = doc_text(&v->peer, use, "Resource");
	const char *name = doc_text(s->run, use, "Segment");
	struct rule rule = {
		.resource = resource_of_word(slice(word, strcspn(word, "_"))),
		.is_prefix = strchr(word, '_') != NULL,
		.name = slice_of_text(name),
		.access = access_of_word(
		    slice_of_text(doc_text(&v->peer, use, "Access"))),
	};
	bool is_node = rule.resource == RESOURCE_NODE;

	/* DNS gets these for all names. */
	if ((is_node || rule.resource == RESOURCE_SERVICE) &&
	    rule.access == ACCESS_READ)
		return;
	/* From now on agents write their nodes with their own tokens. */
	if (is_node && setup_agent_find(s, name) != NULL)
		return;
	if (is_credible(v, &rule))
		buf_put(&s->wanted, &rule, sizeof(rule));
}

/* An agent of Consul keeps no such record, and answers 404. */
static int
read_usage(struct visit *v)
{
	const struct json *usage =
	    doc_ask(&v->peer, "GET", "/v1/internal/acl/anonymous", "", NULL);

	if (usage == NULL)
		return (run_fail(&v->peer, "Error asking %s", v->agent->name));
	v->agent->is_visited = true;
	v->agent->knows_usage = doc_is(usage, "Complete", "true");
	DOC_FOREACH(use, json_get(usage, "Used"))
		note_use(v, use);
	return (0);
}

static int
install(struct visit *v)
{
	bool is_new = v->token == NULL;

	if (!reach(v))
		return (report_miss(v));
	if (grant(v) != 0 || token_get(v) != 0)
		return (1);
	if (identify(v) &&
	    !doc_is(v->settings, "ACLEnableTokenPersistence", "true"))
		buf_put_text(&v->peer.why,
		    "it would forget a token, since "
		    "acl.enable_token_persistence is not set");
	if (v->peer.why.size > 0) {
		report_miss(v);
		/* A later run would take the token for installed. */
		return (is_new ? token_delete(v) : 0);
	}
	/* Its settings may call for more rights. */
	if (grant(v) != 0 || token_set(v, client_token(v->peer.client)) != 0)
		return (1);
	v->agent->has_token = true;
	printf("   %s: %s token %.8s\n", v->agent->name,
	    is_new ? "installed" : "has",
	    doc_text(&v->peer, v->token, "AccessorID"));
	return (read_usage(v));
}

static int
uninstall(struct visit *v)
{
	if (v->token == NULL)
		return (token_delete(v));
	if (token_get(v) != 0)
		return (1);
	if (reach(v) && identify(v) && v->agent->denies)
		buf_put_text(&v->peer.why, "its default_policy is still deny");
	if (v->peer.why.size > 0)
		return (report_miss(v));
	if (token_set(v, "") != 0 || token_delete(v) != 0)
		return (1);
	printf("   %s: removed its token\n", v->agent->name);
	return (0);
}

static int
visit(struct setup *s, struct setup_agent *agent, int (*work)(struct visit *))
{
	struct visit v = { .setup = s, .agent = agent };
	int status;

	v.description = run_printf(
	    s->run, "Agent %s of %s (acl setup)", agent->name, s->datacenter);
	v.policy = policy_name(s->run, agent->name, v.description);
	v.token = doc_find(s->tokens, "Description", v.description);
	agent->has_token = v.token != NULL;
	if (agent->is_skipped)
		return (0);
	arena_init(&v.peer.arena);
	status = work(&v);
	run_deinit(&v.peer);
	return (status);
}

int
setup_agent_install(struct setup *s, struct setup_agent *agent)
{
	return (visit(s, agent, install));
}

int
setup_agent_remove(struct setup *s, struct setup_agent *agent)
{
	return (visit(s, agent, uninstall));
}
