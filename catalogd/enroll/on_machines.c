/*
 * Enroll.Join, and the refusals that it shares with Enroll.Certify; see
 * enroll.h.
 *
 * Trust    none. These calls come without a certificate or an ACL token
 * Secrets  a caller's name is logged only if it is a valid name, because a
 *          mistake may have put a secret in its place
 */
#include <assert.h>

#include "catalogd/acl/dc_role.h"
#include "catalogd/catalogd.h"
#include "catalogd/core/acl.h"
#include "catalogd/core/enrollment.h"
#include "catalogd/core/node.h"
#include "catalogd/core/trust.h"
#include "common/base/uuid.h"
#include "common/base/xmalloc.h"
#include "common/hash/hash.h"
#include "common/log/log.h"

#define ASK_DEADLINE SECONDS(5) /* of gossipd */
#define TOO_MANY                                                          \
	"too many refused enrollment calls have come from this address; " \
	"one a second is answered"

struct enroll_facts
enroll_facts_of(struct catalogd *c, struct call *call, struct slice name,
    struct slice join_token)
{
	const struct member *m = members_find(&c->leader.members, name);
	struct arena *arena = &call->arena;
	struct enroll_facts f = {
		.machine = machine_find(c->state, arena, name),
		.has_node = node_find(c->state, arena, name) != NULL ||
			    (m != NULL && !member_is_gone(&m->serf)),
		.now = wall_now(),
	};
	struct join_token_parts parts;

	if (join_token_parse(join_token, &parts))
		f.token = join_token_find(c->state, arena, parts.id);
	f.has_acl_token =
	    f.machine != NULL &&
	    acl_find(c->state, ACL_TOKENS, f.machine->accessor_id) != NULL;
	return (f);
}

/* --- Refusals. --- */

bool
enroll_throttle(struct catalogd *c, struct call *call)
{
	struct enroll *e = &c->enroll;

	if (e->throttle == NULL) {
		e->throttle = xcalloc(1, sizeof(*e->throttle));
		e->throttle->seed = hash_seed();
	}
	if (throttle_admits(e->throttle, sender_agent(c, call), instant_now()))
		return (false);
	call_fail(call, TOO_MANY);
	return (true);
}

void
enroll_refuse(struct catalogd *c, struct call *call, struct slice name,
    enum enroll_verdict verdict)
{
	log_warn(ENROLL_LOG, "refused a machine",
	    "method=%s node=%.*s from=%.*s error=\"%s\"",
	    method_rows[call->method].name,
	    SLICE_ARGS(enroll_is_name(name) ? name : SLICE("(invalid)")),
	    SLICE_ARGS(sender_agent(c, call)), enroll_refusal(verdict));
	call_fail(call, ENROLL_REFUSED "%s", enroll_refusal(verdict));
}

/* Our state may lack a token that is very new. So within the limit, even a call
 * that we would refuse goes on to the leader. */
bool
enroll_refuse_flood(struct catalogd *c, struct call *call, const void *request)
{
	const struct join_request *q = request;
	struct enroll_facts facts;

	if (call->method != METHOD_Enroll_Join)
		return (false);
	facts = enroll_facts_of(c, call, q->name, q->join_token);
	return (*enroll_refusal(enroll_judge_join(q, &facts)) != '\0' &&
		enroll_throttle(c, call));
}

bool
enroll_is_on(const struct catalogd *c, struct call *call)
{
	if (c->enroll.signer == NULL)
		call_fail(call,
		    ENROLL_REFUSED "enrollment is off, because the server %s "
				   "has no enroll.ca_key",
		    c->daemon->config->node_name);
	else if (!dc_role_has_tokens(c))
		call_fail(call,
		    ENROLL_REFUSED "a secondary datacenter needs "
				   "acl.enable_token_replication for it");
	else
		return (true);
	return (false);
}

/* --- Enroll.Join, on the leader. --- */

/* Lives in the arena of its call. */
struct joining {
	struct catalogd *owner; /* lent */
	struct call *call;
	const struct join_request *request;
};

struct slice_list
enroll_servers(struct catalogd *c, bool wants_rpc, struct arena *arena)
{
	struct slice_list list = {
		arena_array(arena, RAFT_SERVERS_MAX, sizeof(struct slice)), 0
	};
	const struct member *m;

	SERVERS_EACH(&c->leader.members, m) {
		struct slice ip = m->serf.addr;
		bool is_v6 = slice_find(ip, ':', 0) != SIZE_MAX;

		if (list.count < RAFT_SERVERS_MAX &&
		    m->serf.status == MEMBER_ALIVE &&
		    member_is_server(&m->serf, c->daemon->config->datacenter))
			list.items[list.count++] =
			    arena_printf(arena, "%s%.*s%s:%u", is_v6 ? "[" : "",
				SLICE_ARGS(ip), is_v6 ? "]" : "",
				wants_rpc ? member_port(&m->serf)
					  : (unsigned)m->serf.port);
	}
	return (list);
}

/* `role` must be the one that the state has, for the token or the machine. */
static struct join_reply
reply_of(const struct joining *j, struct slice role, struct slice gossip_key,
    const struct acl_token *token)
{
	const struct config *config = j->owner->daemon->config;
	const struct enroll_keys *keys = &config->keys.enroll;
	const struct state *state = j->owner->state;
	struct join_reply reply = {
		.gossip_key = gossip_key,
		.agent_token = token->secret_id,
		.dns_token =
		    slice_or(trust_secret(state, "dns"), keys->dns_token),
		.servers = enroll_servers(j->owner, false, &j->call->arena),
		.primary_datacenter = slice_of_text(config->primary_datacenter),
		.consul_version = config->keys.consul_version,
	};

	if (slice_equal(role, ENROLL_SERVER)) {
		reply.ca_cert = keys->ca_cert;
		reply.ca_key = keys->ca_key;
		reply.backup_token =
		    slice_or(trust_secret(state, "backup"), keys->backup_token);
		reply.cert_ttl = keys->cert_ttl;
	}
	return (reply);
}

static struct acl_token
node_token_new(const struct joining *j, struct wall now)
{
	struct arena *arena = &j->call->arena;
	struct acl_node_identity *node = arena_alloc(arena, sizeof(*node));
	struct acl_token token = {
		.accessor_id = uuid_new(arena),
		.secret_id = uuid_new(arena),
		.description = arena_printf(
		    arena, "Agent token of %.*s", SLICE_ARGS(j->request->name)),
		.node_identities = { node, 1 },
		.local = true,
		.create_time = wire_time_of(now),
	};

	node->node_name = j->request->name;
	node->datacenter = slice_of_text(j->owner->daemon->config->datacenter);
	acl_hash(ACL_TOKENS, &token, arena);
	return (token);
}

static void
machine_propose(const struct joining *j, const struct join_token *used,
    struct wall now, struct slice gossip_key)
{
	struct call *call = j->call;
	const struct acl_token token = node_token_new(j, now);
	const struct machine_entry entry = {
		.op = SLICE("join"),
		.machine = {
			.name = j->request->name,
			.role = used->role,
			.accessor_id = token.accessor_id,
			.join_token = used->id,
			.address = sender_agent(j->owner, call),
			.created = token.create_time,
			.forget_after = used->forget_after,
			.digest = enroll_digest(j->request->secret, &call->arena),
		},
		.token = token,
	};
	const struct join_reply reply =
	    reply_of(j, used->role, gossip_key, &token);

	propose_call_with(j->owner, call, FSM_MACHINE | FSM_IGNORE_UNKNOWN,
	    &machine_entry_type, &entry, &reply);
}

static void
machine_repeat(const struct joining *j, const struct enrolled_machine *m,
    struct slice gossip_key)
{
	const struct acl_token *token =
	    acl_find(j->owner->state, ACL_TOKENS, m->accessor_id);
	struct join_reply reply;

	assert(token != NULL);
	reply = reply_of(j, m->role, gossip_key, token);
	log_info(ENROLL_LOG, "an enrolled machine has joined again",
	    "node=%.*s role=%.*s from=%.*s", SLICE_ARGS(m->name),
	    SLICE_ARGS(m->role), SLICE_ARGS(sender_agent(j->owner, j->call)));
	call_answer(j->call, &join_reply_type, &reply);
}

/* The verdict comes last, so that the state cannot change before we act on it.
 * A leader that was deposed may not know of a removal. */
static void
on_gossip_key(void *arg, const struct answer *answer)
{
	const struct joining *j = arg;
	const struct join_request *q = j->request;
	struct catalogd *c = j->owner;
	struct call *call = j->call;
	struct enroll_facts facts =
	    enroll_facts_of(c, call, q->name, q->join_token);
	enum enroll_verdict verdict = enroll_judge_join(q, &facts);
	struct text key;

	assert(verdict != ENROLL_NEW || facts.token != NULL);
	assert(verdict != ENROLL_KNOWN || facts.machine != NULL);
	if (forward_if_deposed(call))
		return;
	if (verdict != ENROLL_NEW && verdict != ENROLL_KNOWN)
		enroll_refuse(c, call, q->name, verdict);
	else if (answer->err != ERR_OK || !c->leader.members.is_complete ||
		 type_decode_all(
		     &text_type, answer->body, &call->arena, &key) != ERR_OK)
		call_fail(call, "the leader's gossipd is not ready");
	else if (verdict == ENROLL_NEW)
		machine_propose(j, facts.token, facts.now, key.value);
	else
		machine_repeat(j, facts.machine, key.value);
}

void
on_enroll_join(struct daemon *d, struct call *call, const void *request)
{
	struct joining *j = arena_alloc(&call->arena, sizeof(*j));

	*j = (struct joining){ catalogd_of(d), call, request };
	if (enroll_is_on(j->owner, call))
		edge_ask(d->edges[DAEMON_gossipd], METHOD_Serf_PrimaryKey,
		    &empty_type, &(struct empty){}, ASK_DEADLINE, on_gossip_key,
		    j);
}
