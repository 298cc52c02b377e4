/* Decides what a call may do; see judge.h. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "agent_tokens.h"
#include "audit.h"
#include "catalogd/catalogd.h"
#include "common/codec/box.h"
#include "common/codec/msgpack.h"
#include "common/ipc/mark.h"
#include "judge.h"
#include "rule.h"

/* What the judge knows of a call; in its arena. Every call has one if ACLs are
 * on, and none otherwise. */
struct trial {
	struct resolving resolving;
	struct call *call;
	const void *request;
	call_fn *then;
	struct slice secret;
	struct identity *caller; /* a reference, or NULL */
	uint64_t generation;	 /* in which the caller was resolved */
	bool has_changed;
	struct right missing;
	struct slice words; /* of the refusal */
	bool is_denied;
	struct buf granted; /* struct right, not yet in the audit log */
};

/* --- Rights. --- */

const struct identity *
judge_caller(const struct call *call)
{
	const struct trial *t = call->trial;

	return (t != NULL ? t->caller : NULL);
}

bool
judge_allows(const struct call *call, enum resource resource, struct slice name,
    enum access access)
{
	const struct trial *t = call->trial;

	if (t == NULL)
		return (true);
	return (t->caller != NULL &&
		rights_allow(t->caller->rights, resource, name, access));
}

/* Note a right for the audit log, unless it is the one noted last. */
static void
granted_add(struct trial *t, struct right right)
{
	const struct right *all = (const void *)t->granted.data;
	size_t count = t->granted.size / sizeof(right);

	if (count > 0 && all[count - 1].resource == right.resource &&
	    all[count - 1].access == right.access &&
	    slice_equal(all[count - 1].name, right.name))
		return;
	right.name = arena_copy(&t->call->arena, right.name);
	buf_put(&t->granted, &right, sizeof(right));
}

static void
granted_log(struct trial *t)
{
	const struct right *all = (const void *)t->granted.data;

	for (size_t i = 0; !t->is_denied && i < t->granted.size / sizeof(*all);
	     i++)
		audit_allowed(t->call, &all[i]);
	buf_deinit(&t->granted);
}

bool
judge_needs(struct call *call, enum resource resource, struct slice name,
    enum access access)
{
	const struct right right = { resource, name, access };
	struct trial *t = call->trial;

	if (t == NULL)
		return (true);
	if (!judge_allows(call, resource, name, access)) {
		t->missing = right;
		t->missing.name = arena_copy(&call->arena, name);
		return (false);
	}
	usage_note(t->resolving.owner, call, resource, name, access);
	if (access >= ACCESS_WRITE && audit_is_wanted(t->resolving.owner, call))
		granted_add(t, right);
	return (true);
}

bool
judge_needs_stored(struct call *call, enum resource resource, struct slice name,
    enum access access)
{
	struct trial *t = call->trial;
	bool is_allowed = judge_needs(call, resource, name, access);

	if (!is_allowed)
		t->missing.is_name_hidden =
		    !judge_allows(call, resource, name, ACCESS_READ) &&
		    (resource != RESOURCE_AGENT ||
			!judge_allows(call, RESOURCE_NODE, name, ACCESS_READ));
	return (is_allowed);
}

/* --- Refusals. --- */

void
judge_words(struct call *call, const char *format, ...)
{
	struct trial *t = call->trial;
	char text[1024];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	t->words = arena_copy(&call->arena, slice_of_text(text));
}

void
judge_log_denial(struct call *call)
{
	struct trial *t = call->trial;

	t->is_denied = true;
	audit_denied(t->resolving.owner, call, &t->missing);
}

void
judge_deny(struct call *call)
{
	const struct trial *t = call->trial;
	struct buf text = { 0 };

	judge_log_denial(call);
	buf_put_slice(&text, t->words.size > 0 ? t->words : SLICE(ACL_DENIED));
	if (t->missing.access != ACCESS_NONE &&
	    mark_get(call->body, MARK_CLIENT).size > 0) {
		buf_put_text(&text, MARK_REASON);
		audit_put_reason(&text, call, &t->missing);
	}
	call_fail_text(call, buf_slice(&text));
	buf_deinit(&text);
}

/* --- Judging. --- */

static bool
has_expired(const struct identity *identity)
{
	return (acl_token_is_expired(&identity->token, wall_now()));
}

static void
caller_set(struct trial *t, struct identity *caller)
{
	struct identity *former = t->caller;

	t->has_changed |= former != NULL && former->rights != caller->rights;
	t->caller = identity_hold(caller);
	t->generation = resolve_generation(t->resolving.owner);
	identity_release(former);
}

static void
admit(struct trial *t)
{
	enum method method = t->call->method;
	struct catalogd *c = t->resolving.owner;

	/* Some writes, such as a login, need no right. A transaction asks for
	 * its rights later. */
	if (t->granted.size == 0 && method_rows[method].kind == METHOD_WRITE &&
	    method != METHOD_Txn_Apply && audit_is_wanted(c, t->call))
		audit_attempted(t->call);
	granted_log(t);
	t->then(c->daemon, t->call, t->request);
}

static void
on_resolved(struct resolving *r, struct identity *caller, struct slice error)
{
	struct trial *t = (struct trial *)r;
	struct call *call = t->call;

	call->on_cancel = NULL;
	if (caller != NULL)
		caller_set(t, caller);
	if (caller == NULL || has_expired(caller)) {
		t->words = caller == NULL ? error : RESOLVE_NOT_FOUND;
		judge_deny(call);
	} else if (!slice_equal(
		       rule_secret(r->owner, call, t->request), t->secret)) {
		/* A prepared query was replaced while we asked for its token.
		 */
		judge_call(r->owner->daemon, call, t->request, t->then);
	} else if (rule_of(call->method, t->request)(
		       r->owner, call, t->request)) {
		admit(t);
	} else {
		judge_deny(call);
	}
}

static void
on_cancel(struct call *call)
{
	struct trial *t = call->trial;

	resolve_cancel(&t->resolving);
}

void
judge_call(
    struct daemon *d, struct call *call, const void *request, call_fn *then)
{
	struct catalogd *c = catalogd_of(d);
	struct trial *t = call->trial;
	struct identity *master;

	if (t == NULL) {
		then(d, call, request);
		return;
	}
	t->request = request;
	t->then = then;
	if (rule_of(call->method, t->request) == NULL) {
		admit(t);
		return;
	}
	t->resolving.secret = t->secret = rule_secret(c, call, request);
	master = agent_tokens_master(c, call, t->secret);
	if (master != NULL) {
		on_resolved(&t->resolving, master, SLICE(""));
		return;
	}
	call->on_cancel = on_cancel;
	resolve(&t->resolving);
}

/* --- New calls. --- */

static void
on_free(struct call *call)
{
	struct trial *t = call->trial;

	granted_log(t);
	identity_release(t->caller);
}

/* GET acl/token/self without a token asks for the one that was supplied. */
static void
self_supply(struct call *call, struct acl_query *q)
{
	struct buf body = { 0 };

	if (q->id.size > 0 || !slice_is(q->id_type, "secret"))
		return;
	q->id = q->options.token;
	mark_put(&body, call->body, "TokenID", q->id);
	call->body = arena_copy(&call->arena, buf_slice(&body));
	buf_deinit(&body);
}

/* Returns the request with the agent's token, if it has none of its own. The
 * encoded request gets it too, for the case that it is forwarded. */
static const void *
token_supply(struct catalogd *c, struct call *call, const void *request)
{
	size_t at = c->forwarding.methods[call->method].token;
	size_t size = method_rows[call->method].request->size;
	struct slice token = agent_tokens_for(c, call, request);
	struct buf body = { 0 };
	char *copy;

	if (at == SIZE_MAX || token.size == 0 ||
	    rule_token(c, call, request).size > 0)
		return (request);
	mark_put(&body, call->body, "Token", token);
	call->body = arena_copy(&call->arena, buf_slice(&body));
	buf_deinit(&body);
	token = arena_copy(&call->arena, token);
	copy = memcpy(arena_alloc(&call->arena, size), request, size);
	memcpy(copy + at, &token, sizeof(token));
	if (call->method == METHOD_ACL_TokenRead)
		self_supply(call, (void *)copy);
	return (copy);
}

bool
judge_intercept(struct daemon *d, struct call *call, const void *request)
{
	struct catalogd *c = catalogd_of(d);
	call_fn *handler = c->forwarding.methods[call->method].handler;

	if (d->config->keys.acl.enabled) {
		struct trial *t = arena_alloc(&call->arena, sizeof(*t));
		struct reader body = box_open(call->body);

		t->resolving =
		    (struct resolving){ .owner = c, .done = on_resolved };
		t->call = call;
		call->trial = t;
		call->on_free = on_free;
		/* No agent sends a list, which would hide the sender from the
		 * audit log, as it takes no mark. */
		if (unpack_peek(&body) == TOKEN_ARRAY &&
		    !method_rows[call->method].request->is_bare) {
			call_fail(
			    call, "with ACLs on, a request must be a map");
			return (true);
		}
	}
	request = token_supply(c, call, request);
	/* on_snapshot.c and forward.c come back if this agent answers. */
	if (call->method == METHOD_Snapshot_Open)
		handler(d, call, request);
	else if (!forward_intercept(d, call, request))
		judge_call(d, call, request, handler);
	return (true);
}

/* --- Answers that last. --- */

bool
judge_stamp(struct call *call, bool with_pass)
{
	uint32_t pass = genpage_bucket(GEN_PASS, SLICE(""));
	const struct trial *t = call->trial;

	if (t == NULL)
		return (true);
	if (t->caller == NULL || !t->caller->is_of_state ||
	    identity_expiry(t->caller).ns != INSTANT_NEVER.ns)
		return (false);
	call_stamp(call, genpage_bucket(GEN_ACL, SLICE("")), t->generation);
	/* With a pass, the anonymous token would read unnoticed by usage.h. */
	if (with_pass && !usage_is_noted(call))
		call_stamp(call, pass,
		    genpage_generation(t->resolving.owner->page, pass));
	return (true);
}

struct instant
judge_due(const struct call *call)
{
	const struct trial *t = call->trial;
	const struct catalogd *c = t->resolving.owner;
	struct duration ttl = c->daemon->config->keys.acl.token_ttl;
	struct instant expiry = identity_expiry(t->caller), renewal;

	if (t->generation != resolve_generation(c))
		return (instant_now());
	if (t->caller->is_of_state)
		return (expiry);
	renewal = instant_add(
	    instant_now(), ttl.ns > SECONDS(1).ns ? ttl : SECONDS(1));
	return (instant_before(renewal, expiry) ? renewal : expiry);
}

bool
judge_confirm(struct call *call)
{
	struct trial *t = call->trial;
	struct identity *caller = NULL;
	struct buf why = { 0 };

	if (t->caller->is_of_state)
		caller =
		    resolve_here(t->resolving.owner, t->resolving.secret, &why);
	buf_deinit(&why);
	if (caller == NULL || has_expired(caller))
		return (false);
	caller_set(t, caller);
	return (!t->has_changed);
}

bool
judge_has_changed(const struct call *call)
{
	const struct trial *t = call->trial;

	return (t != NULL && t->has_changed);
}
