/*
 * The calls about shared instances that the healthd of a server makes: those
 * for its users, the results of the leader's checks, and the return of
 * instances when sharing ends.
 */
#include "catalogd/calls/quota.h"
#include "catalogd/catalogd.h"
#include "catalogd/cluster/peer.h"
#include "catalogd/core/catalog/node.h"
#include "catalogd/core/sharing/replicas.h"
#include "catalogd/core/sharing/shared_return.h"
#include "catalogd/write/on_writes.h"
#include "catalogd/write/unchanged.h"
#include "common/model/errors.h"
#include "common/model/outage_texts.h"
#include "sharing.h"

static void
answer_whether(struct call *call, bool value)
{
	call_answer(call, &boolean_type, &(struct boolean){ value });
}

/* A call whose subject the state lacks; in the arena of the call. */
struct unknown {
	struct catalogd *owner; /* lent */
	struct call *call;
	uint64_t term;
};

static void
on_verified(void *arg, const struct answer *answer)
{
	const struct unknown *u = arg;

	if (call_is_orphan(u->call) ||
	    (answer->err == ERR_OK && role_can_write(u->owner) &&
		u->owner->raft.state.term == u->term))
		answer_whether(u->call, false);
	else
		forward_again(u->call, error_slice(ERROR_NO_LEADER));
}

/* A leader that was deposed without knowing it lacks the newer instances. It
 * would refuse their heartbeats, and acknowledge their removal without effect.
 */
static void
answer_unknown(struct catalogd *c, struct call *call)
{
	struct unknown *u = arena_alloc(&call->arena, sizeof(*u));

	*u = (struct unknown){ c, call, c->raft.state.term };
	edge_ask(c->daemon->edges[DAEMON_raftd], METHOD_Raft_Verify,
	    &empty_type, &(struct empty){}, SECONDS(10), on_verified, u);
}

/* --- Registrations. --- */

/* Another agent may have made the call, so check it as healthd does. */
static enum err
entry_prepare(struct catalogd *c, struct shared_entry *e, struct arena *arena,
    struct buf *why)
{
	struct node_service *service = arena_alloc(arena, sizeof(*service));

	if (!slice_is_among(e->op, "register deregister add-check remove-check "
				   "maintain resume adopt"))
		return (FAIL(why, ERR_INVALID,
		    "Invalid shared operation '%.*s'", SLICE_ARGS(e->op)));
	for (size_t i = 0; i < e->checks.count; i++)
		if (e->checks.items[i].type != NULL &&
		    !shared_can_run(e->checks.items[i].type))
			return (FAIL(why, ERR_INVALID,
			    "a shared instance (registered with the cluster, "
			    "not with one agent) cannot have this kind of "
			    "check"));
	if (!placement_fits(arena, e))
		return (FAIL(why, ERR_INVALID,
		    "an ID is too long for a shared instance (registered with "
		    "the cluster, not with one agent)"));
	if (e->service == NULL)
		return (ERR_OK);
	if (e->service->kind.size > 0)
		return (FAIL(why, ERR_INVALID,
		    "proxies and gateways cannot be shared instances "
		    "(registered with the cluster, not with one agent)"));
	*service = *e->service;
	e->service = service;
	return (service_prepare(c, service, why));
}

/* A new instance always changes the state, so its entry needs no trial. */
static void
registration_propose(
    struct catalogd *c, struct call *call, const struct shared_entry *e)
{
	struct placement p = placement_of(c->state, &call->arena, e);

	if (p.updated == NULL &&
	    sharing_mode(c->state, &call->arena) == SHARING_ON) {
		propose_call(c, call, SHARED_ENTRY_TYPE, &shared_entry_type, e);
		return;
	}
	if (p.updated != NULL)
		sharing_runs_renew(c, &p, &call->arena);
	sharing_reuse_note(c, e, &p, &call->arena);
	propose_change(c, call, SHARED_ENTRY_TYPE, &shared_entry_type, e);
}

/* The rule has judged the same entry. That leaves out the caller's token. */
void
on_shared_apply(
    struct daemon *d, struct call *call, const struct shared_request *request)
{
	struct shared_entry e = request->entry;
	struct catalogd *c = catalogd_of(d);
	struct buf why = {};

	if (!placement_decide(c->state, &call->arena, &e))
		answer_unknown(c, call);
	else if (entry_prepare(c, &e, &call->arena, &why) != ERR_OK)
		call_fail_text(call, buf_slice(&why));
	else if (slice_is(e.op, "register") && e.service != NULL)
		registration_propose(c, call, &e);
	else
		propose_change(
		    c, call, SHARED_ENTRY_TYPE, &shared_entry_type, &e);
	buf_deinit(&why);
}

/* --- Heartbeats. --- */

/* healthd replies with false while it does not have the check yet, as after an
 * election or its own restart. */
static void
on_updated(void *arg, const struct answer *answer)
{
	struct call *call = arg;
	struct boolean is_known = { false };

	if (answer->err == ERR_REFUSED)
		call_fail_text(call, answer->text);
	else if (answer->err == ERR_OK &&
		 type_decode_all(&boolean_type, answer->body, &call->arena,
		     &is_known) == ERR_OK &&
		 is_known.value)
		answer_whether(call, true);
	else if (call_is_orphan(call))
		answer_whether(call, false);
	else
		forward_again(
		    call, SLICE(OUTAGE_LEADER_LACKS_CHECK
			      " its healthd is not running the check"));
}

/* A heartbeat shows that a held instance lives. The next one repeats this. */
static void
hold_end(struct catalogd *c, const struct row *check, struct arena *arena)
{
	const struct service_row *service =
	    sharing_service_of(c->state, arena, check);
	const struct shared_entry e = {
		.op = SLICE("unhold"), .node = service->node, .id = service->id
	};

	if (sharing_added_find(c->state, arena, SHARED_HOLD_PREFIX, service) !=
		NULL &&
	    sharing_has_nodes(c->state, arena))
		propose(c, SHARED_ENTRY_TYPE, &shared_entry_type, &e, NULL,
		    SLICE(""));
}

/* Only healthd has the timer, and it reports if the result has changed. */
void
on_shared_update(
    struct daemon *d, struct call *call, const struct shared_update *request)
{
	struct shared_update q = *request;
	struct catalogd *c = catalogd_of(d);
	const struct row *row = replicas_find(
	    c->state, &call->arena, TABLE_CHECKS, q.check_id, &q.caller);
	const struct shared_record *record;

	if (row == NULL) {
		answer_unknown(c, call);
		return;
	}
	if ((record = sharing_record_of(c->state, &call->arena, row)) == NULL) {
		call_fail(call, "CheckID \"%.*s\" does not have associated TTL",
		    SLICE_ARGS(q.check_id));
		return;
	}
	if (record->type != NULL && record->type->ttl.ns > 0)
		hold_end(c, row, &call->arena);
	q.check_id =
	    shared_key_of(&call->arena, CHECK_OF(row)->node, CHECK_OF(row)->id);
	q.create_index = CHECK_OF(row)->indexes.create_index;
	q.write.token = SLICE("");
	edge_ask(d->edges[DAEMON_healthd], METHOD_Agent_SharedUpdate,
	    &shared_update_type, &q,
	    instant_since(call->deadline, instant_now()), on_updated, call);
}

/* --- Results. --- */

/* Results of an earlier round may be older than those of another leader. */
static bool
round_refuse(const struct catalogd *c, struct call *call, uint64_t round)
{
	if (round != 0 && round == c->shared->runs.round)
		return (false);
	call_fail(call,
	    OUTAGE_SHARED_CHECKS_MOVED " of shared instances (those registered "
				       "with the cluster, not with one agent)");
	return (true);
}

void
on_shared_report(
    struct daemon *d, struct call *call, const struct shared_report *q)
{
	struct catalogd *c = catalogd_of(d);
	struct register_request results = { .node = SHARED_NODE,
		.checks = { q->checks.items, q->checks.count } };
	struct shared_entry e = { .op = SLICE("report") };

	if (round_refuse(c, call, q->round))
		return;
	quota_cut_outputs(c, &results, &call->arena);
	e.checks.count = q->checks.count;
	e.checks.items = arena_array(
	    &call->arena, q->checks.count + 1, sizeof(*e.checks.items));
	for (size_t i = 0; i < q->checks.count; i++) {
		struct health_check *check = &e.checks.items[i].check;
		struct slice node;

		*check = results.checks.items[i];
		node = shared_key_split(&check->check_id);
		if (shared_node_is_of_machine(node))
			check->node = node;
	}
	propose_change(c, call, SHARED_ENTRY_TYPE, &shared_entry_type, &e);
}

/* Hold an instance whose address and port another service has taken, unless it
 * has changed since healthd has judged it. A server of 19.4.0 would never end
 * the hold. */
static void
taken_hold(struct catalogd *c, struct call *call, const struct row *row,
    struct shared_entry e)
{
	e.op = SLICE("hold");
	if (row == NULL || e.node.size == 0 ||
	    !sharing_runs_are_current(c, row, &call->arena) ||
	    sharing_record_of(c->state, &call->arena, row)->owner.size == 0)
		answer_whether(call, false);
	else
		propose_change(
		    c, call, SHARED_ENTRY_TYPE, &shared_entry_type, &e);
}

/* No floor hands a held instance out, so none keeps it. */
static bool
is_kept_by_floor(struct catalogd *c, const struct row *row,
    struct slice absence, struct arena *arena)
{
	struct deregister_request removal = { .check_id = absence };

	if (row == NULL || sharing_added_find(c->state, arena,
			       SHARED_HOLD_PREFIX, SERVICE_OF(row)) != NULL)
		return (false);
	removal.node = SERVICE_OF(row)->node;
	removal.service_id = SERVICE_OF(row)->id;
	return (floors_judge_removal(c, &removal, arena) != REMOVAL_ALLOWED);
}

void
on_shared_reap(
    struct daemon *d, struct call *call, const struct shared_report *q)
{
	struct catalogd *c = catalogd_of(d);
	struct shared_entry e = { .op = SLICE("reap"),
		.id = q->service_id,
		.before = c->shared->runs.known_index + 1 };
	struct slice node = shared_key_split(&e.id);
	const struct row *row =
	    sharing_service_find(c->state, &call->arena, node, e.id);

	if (round_refuse(c, call, q->round))
		return;
	if (sharing_has_nodes(c->state, &call->arena))
		e.node = node;
	if (q->is_taken)
		taken_hold(c, call, row, e);
	else if (is_kept_by_floor(c, row, q->absence, &call->arena))
		call_fail(call, "the instance is not removed, because the "
				"service has fewer healthy instances than the "
				"minimum that is configured for it");
	else
		propose_change(
		    c, call, SHARED_ENTRY_TYPE, &shared_entry_type, &e);
}

/* --- The return of instances. --- */

/* An application that calls one server expects its instance there. The leader
 * takes the instances of servers that are gone. */
static bool
is_ours_to_take(struct catalogd *c, struct slice server)
{
	const struct config *config = c->daemon->config;
	const struct member *m = members_find(&c->leader.members, server);

	if (m != NULL && m->serf.status == MEMBER_ALIVE &&
	    member_is_server(&m->serf, config->datacenter))
		return (
		    slice_equal_fold(server, slice_of_text(config->node_name)));
	return (c->leader.is_leading && c->leader.members.is_complete);
}

/* Returns the first instance after the one with this key that this server is to
 * take, or NULL. */
static struct row *
return_find(struct catalogd *c, struct slice after, struct arena *arena)
{
	struct slice prefix = KEY(arena, SHARED_OF_SERVICE);
	struct slice node = shared_key_split(&after);
	struct slice from = shared_node_is_of_machine(node)
				? KEY(arena, SHARED_OF_SERVICE, after, node)
				: KEY(arena, SHARED_OF_SERVICE, after);
	struct btree_cursor cursor;
	struct row *row =
	    btree_first(&c->state->orders[ORDER_SHARED], prefix, from, &cursor);

	for (; row != NULL; row = btree_next(&cursor))
		if (!slice_equal(state_key_of(ORDER_SHARED, row), from) &&
		    is_ours_to_take(c, SHARED_OF(row)->server))
			return (sharing_service_find(c->state, arena,
			    sharing_record_node(SHARED_OF(row)),
			    SHARED_OF(row)->id));
	return (NULL);
}

/* The reply has only the ID and the key of an instance on which a session
 * depends, so that healthd leaves it here and logs the reason. */
void
on_shared_next_return(
    struct daemon *d, struct call *call, const struct text *after)
{
	struct catalogd *c = catalogd_of(d);
	struct shared_instance reply = {};
	struct arena *arena = &call->arena;
	const struct row *row = NULL;

	if (sharing_mode(c->state, arena) == SHARING_ENDING)
		row = return_find(c, after->value, arena);
	if (row != NULL)
		reply = shared_return_read(
		    c->state, arena, row, slice_of_text(d->config->node_name));
	if (row != NULL && sharing_has_sessions(c->state, arena,
			       SERVICE_OF(row)->node, SERVICE_OF(row)->id))
		reply = (struct shared_instance){ .id = reply.id,
			.key = reply.key };
	call_answer(call, &shared_instance_type, &reply);
}

/* The token of the instance was never stored, so a server needs none. */
void
on_shared_release(
    struct daemon *d, struct call *call, const struct shared_request *request)
{
	const struct shared_entry *q = &request->entry;
	struct shared_entry e = { .op = SLICE("release"),
		.service = q->service,
		.server = q->server };
	struct catalogd *c = catalogd_of(d);

	if (q->id.size > 0 && sharing_has_nodes(c->state, &call->arena)) {
		e.id = q->id;
		e.node = shared_key_split(&e.id);
	}
	if (sharing_mode(c->state, &call->arena) == SHARING_OFF)
		answer_whether(call, false);
	else
		propose_change(
		    c, call, SHARED_ENTRY_TYPE, &shared_entry_type, &e);
}
