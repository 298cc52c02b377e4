/* What other servers have told; see told.h. */
#include <string.h>

#include "catalogd/catalogd.h"
#include "told.h"

static uint32_t
bucket_of(enum gen_kind kind)
{
	return (genpage_bucket(kind, SLICE("")));
}

static uint32_t
bucket_of_writes(enum realm realm)
{
	return (bucket_of(
	    realm == REALM_KEYS ? GEN_WROTE_KEYS : GEN_WROTE_CATALOG));
}

/* --- Tickets. --- */

void
told_reset(struct catalogd *c)
{
	struct told *told = &c->told;

	memset(told->changed, 0, sizeof(told->changed));
	memset(told->checked_at, 0, sizeof(told->checked_at));
	told->floor = told->confirmed = told->history = 0;
	told->resets++;
	/* Every stamped answer has this bucket. */
	genpage_raise(c->page, bucket_of(GEN_TOLD_ACL));
}

/* GEN_ACL of our own page also ends the TTLs of fetched tokens. */
static void
change_raise(struct catalogd *c, uint32_t bucket)
{
	genpage_raise(c->page,
	    bucket == bucket_of(GEN_ACL) ? bucket_of(GEN_TOLD_ACL) : bucket);
}

/* A ticket that was made before the known change may have been overtaken, so it
 * ends the stamps, but views must still show that change. */
static void
leaders_change_hear(
    struct catalogd *c, uint32_t bucket, uint64_t index, uint64_t applied)
{
	uint64_t *known = &c->told.changed[bucket];

	if (index != *known)
		change_raise(c, bucket);
	if (applied >= *known)
		*known = index;
}

/* Every ticket of the leader has the bucket of ACLs. Up to there, a follower
 * differs only if it names its snapshot. */
static void
followers_change_hear(struct catalogd *c, uint32_t bucket, uint64_t index)
{
	if (index <= c->told.changed[bucket] ||
	    (bucket == bucket_of(GEN_ACL) && index <= c->told.confirmed))
		return;
	c->told.changed[bucket] = index;
	change_raise(c, bucket);
}

/* A follower may lag, so only the leader can take a change back, or bring back
 * an earlier history. A log gets its identity with its first write. */
void
told_hear(struct catalogd *c, const struct view_ticket *t, bool is_leaders)
{
	struct told *told = &c->told;

	if (t->history != told->history) {
		if (!is_leaders && t->applied < told->floor)
			return;
		if (told->history != 0)
			told_reset(c);
		told->history = t->history;
	}
	if (is_leaders && t->rules != told->rules) {
		told->rules = t->rules;
		genpage_raise(c->page, bucket_of(GEN_TOLD_ACL));
	}
	if (t->applied > told->floor)
		told->floor = t->applied;
	if (is_leaders && t->applied > told->confirmed)
		told->confirmed = t->applied;
	for (size_t i = 0; i < t->changes.count; i += 2) {
		uint32_t bucket = (uint32_t)t->changes.items[i];
		uint64_t index = (uint64_t)t->changes.items[i + 1];

		if (is_leaders)
			leaders_change_hear(c, bucket, index, t->applied);
		else
			followers_change_hear(c, bucket, index);
	}
}

uint64_t
told_changed(const struct catalogd *c, const struct view_ticket *t)
{
	uint64_t last = 0;

	for (size_t i = 0; i < t->changes.count; i += 2) {
		uint32_t bucket = (uint32_t)t->changes.items[i];
		uint64_t own = ledger_changed(&c->ledger, bucket);

		if (c->told.changed[bucket] > last)
			last = c->told.changed[bucket];
		if (own > last)
			last = own;
	}
	return (last);
}

static void
stamp(const struct catalogd *c, struct call *call, uint32_t bucket)
{
	call_stamp(call, bucket, genpage_generation(c->page, bucket));
}

void
told_stamp(struct catalogd *c, struct call *call, const struct view_ticket *t)
{
	for (size_t i = 0; i < t->changes.count; i += 2)
		stamp(c, call, (uint32_t)t->changes.items[i]);
	stamp(c, call, bucket_of(GEN_TOLD_ACL));
	stamp(c, call, bucket_of_writes(followed_realm(call->method)));
}

/* --- Writes. --- */

/* A change of the catalog may end a session, and so release keys. */
static bool
may_change(enum method method, enum realm realm)
{
	switch (method) {
	case METHOD_Coordinate_Update:
	case METHOD_ConnectCA_Sign:
		return (false);
	case METHOD_KVS_Apply:
	case METHOD_KVS_Rollback:
	case METHOD_Session_Apply:
		return (realm == REALM_KEYS);
	case METHOD_Snapshot_Write:
		return (true);
	default:
		return (method_rows[method].kind == METHOD_WRITE);
	}
}

void
told_write(struct catalogd *c, enum method method)
{
	for (enum realm realm = 0; realm < REALM_COUNT; realm++) {
		if (!may_change(method, realm))
			continue;
		c->told.writes[realm]++;
		genpage_raise(c->page, bucket_of_writes(realm));
	}
}

bool
told_has_unchecked_writes(const struct catalogd *c, enum realm realm)
{
	return (c->told.checked[realm] != c->told.writes[realm] &&
		!instant_before(instant_now(), c->checks.useless_until));
}

/* --- Calls that are forwarded. --- */

/* Only the leader is sure to have the last writes, until a check has told their
 * entry. Only a client that keeps views makes such checks. */
static uint64_t
floor_of_stale(struct catalogd *c, enum realm realm)
{
	if (!c->source.is_running || !told_has_unchecked_writes(c, realm))
		return (c->told.floor);
	c->checks.is_wanted = true;
	return (UINT64_MAX);
}

bool
told_ask(struct catalogd *c, struct call *call, const void *request)
{
	enum daemon_id peer = edge_peer(call->edge);
	struct view_wish wish = { 0 };
	struct buf body = { 0 };

	if ((peer != DAEMON_httpd && peer != DAEMON_dnsd) ||
	    !c->daemon->config->keys.views.enabled ||
	    !followed_is_ours(c, call->method, request) ||
	    !servers_first_feeds(&c->servers))
		return (false);
	if (followed_options(c, call->method, request)->allow_stale)
		wish.floor = floor_of_stale(c, followed_realm(call->method));
	wish_put(&wish, call->body, &body);
	call->body = arena_copy(&call->arena, buf_slice(&body));
	buf_deinit(&body);
	return (true);
}

static void
check_answer(struct catalogd *c, struct call *call,
    const struct view_check *request, struct slice reply)
{
	struct view_ticket t;

	if (!ticket_decode(reply, &call->arena, &t)) {
		call_fail_text(call, TICKET_MALFORMED);
		return;
	}
	told_hear(c, &t, !request->options.allow_stale);
	servers_checked(&c->servers, t.leader);
	call_answer_bytes(call, reply);
}

/* Only httpd checks its cached answers, and only those that may not be stale;
 * nothing would end the stamps of any other. */
void
told_answer(struct catalogd *c, struct call *call, const void *request,
    const struct answer *answer)
{
	struct slice content = answer->body;
	struct view_ticket t;
	struct buf reply;

	if (call->method == METHOD_Views_Check) {
		check_answer(c, call, request, answer->body);
		return;
	}
	if (ticket_take(answer->body, &call->arena, &t, &content)) {
		bool is_leaders =
		    !followed_options(c, call->method, request)->allow_stale;

		told_hear(c, &t, is_leaders);
		if (is_leaders && t.is_lasting &&
		    edge_peer(call->edge) == DAEMON_httpd &&
		    told_changed(c, &t) <= t.applied)
			told_stamp(c, call, &t);
	}
	reply = answer_take(answer);
	call_answer_buf(call, &reply, reply.size - content.size);
}
