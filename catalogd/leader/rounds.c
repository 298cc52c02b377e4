/* Compares all members with all nodes, in short steps; see rounds.h. */
#include "catalogd/catalogd.h"
#include "catalogd/core/catalog/check.h"
#include "catalogd/core/catalog/node.h"
#include "catalogd/core/catalog/service.h"
#include "common/model/shared_node.h"
#include "common/metrics/condition.h"
#include "common/metrics/metrics.h"
#include "rounds.h"

#define AWAITED_S 5.0 /* between two counts */

typedef void node_fn(struct catalogd *, struct slice name);

/* Visit the nodes from a key on, and take each from `left`. Returns true after
 * the last node. Otherwise `from` is where to go on, even in another state. */
static bool
nodes_visit(struct catalogd *c, struct buf *from, size_t *left, node_fn *visit)
{
	struct btree_cursor cursor;
	const struct row *row = btree_first(&c->state->orders[ORDER_NODES],
	    SLICE(""), from->size > 0 ? buf_slice(from) : SLICE(""), &cursor);

	for (; row != NULL && *left > 0; row = btree_next(&cursor), --*left) {
		arena_reset(&c->scratch);
		visit(c, NODE_OF(row)->node);
	}
	buf_deinit(from);
	if (row != NULL)
		buf_put_slice(from, state_key_of(ORDER_NODES, row));
	return (row == NULL);
}

/* --- Nodes without a member. --- */

static bool
is_member(struct catalogd *c, struct slice name)
{
	return (members_find(&c->leader.members, name) != NULL);
}

static bool
is_passing(struct catalogd *c, struct slice name)
{
	struct row *check =
	    check_find(c->state, &c->scratch, name, SERF_CHECK_ID);

	return (check != NULL && slice_equal(CHECK_OF(check)->status, PASSING));
}

static bool
is_client(struct catalogd *c, struct slice name)
{
	return (
	    service_find(c->state, &c->scratch, name, SERVICE_CONSUL) == NULL);
}

static bool
is_healthy_client(struct catalogd *c, struct slice name)
{
	return (is_passing(c, name) && is_client(c, name));
}

/* Returns whether a node was alive in a restored snapshot, and may still join.
 * The servers of that cluster are replaced, so only their locks are awaited. */
static bool
is_awaited(struct catalogd *c, struct slice name)
{
	return (
	    !is_member(c, name) && reconcile_grace_left(c) > 0 &&
	    is_passing(c, name) &&
	    (is_client(c, name) || state_first(c->state, ORDER_SESSIONS_BY_NODE,
				       KEY(&c->scratch, name)) != NULL));
}

/* A restore renews the leadership, so the old servers go at once. */
static bool
may_reap(const struct catalogd *c)
{
	return (members_settled(&c->leader.members) ||
		(c->leader.rounds.is_moving_in && reconcile_grace_left(c) > 0));
}

/* --- The phases of a round. --- */

static void
members_step(struct catalogd *c, size_t *left)
{
	struct rounds *r = &c->leader.rounds;

	for (; r->next != NULL && *left > 0; --*left) {
		clones_reconcile(c, r->next);
		r->next = TAILQ_NEXT(r->next, entry);
	}
	if (r->next != NULL)
		return;
	r->may_reap = may_reap(c);
	r->client_count = r->unknown_count = 0;
	r->spares_clients = false;
	r->phase = r->may_reap && members_may_return(&c->leader.members)
		       ? ROUND_CLIENTS
		       : ROUND_NODES;
}

static void
client_count(struct catalogd *c, struct slice name)
{
	if (!is_healthy_client(c, name))
		return;
	c->leader.rounds.client_count++;
	c->leader.rounds.unknown_count += !is_member(c, name);
}

/* If a young list of members lacks most of the healthy clients, it is likelier
 * that the servers have not met them yet than that all died. It lacks only half
 * if each was replaced, as when a stack of containers is recreated. */
static void
clients_step(struct catalogd *c, size_t *left)
{
	struct rounds *r = &c->leader.rounds;

	if (!nodes_visit(c, &r->from, left, client_count))
		return;
	r->spares_clients = 2 * r->unknown_count > r->client_count;
	if (r->spares_clients)
		rounds_want_full(&c->leader.rounds);
	r->phase = ROUND_NODES;
}

static void
node_reconcile(struct catalogd *c, struct slice name)
{
	const struct rounds *r = &c->leader.rounds;

	reconcile_node(c, name,
	    r->may_reap && !is_member(c, name) && !is_awaited(c, name) &&
		!(r->spares_clients && is_healthy_client(c, name)));
}

static void
nodes_step(struct catalogd *c, size_t *left)
{
	struct rounds *r = &c->leader.rounds;

	r->may_reap &= may_reap(c); /* gossipd may have restarted */
	if (!nodes_visit(c, &r->from, left, node_reconcile))
		return;
	r->phase = ROUND_NONE;
	reconcile_review(&c->leader);
	metrics_add_since(METRIC_leader_reconcile, r->begun);
}

/* The result of an open write causes the next turn. */
static void
round_step(struct catalogd *c)
{
	const struct rounds *r = &c->leader.rounds;
	size_t left = ROUND_STEP_MAX;

	if (c->leader.open_count >= ROUND_STEP_MAX)
		return;
	if (r->phase == ROUND_MEMBERS)
		members_step(c, &left);
	if (r->phase == ROUND_CLIENTS)
		clients_step(c, &left);
	if (r->phase == ROUND_NODES)
		nodes_step(c, &left);
	if (r->phase != ROUND_NONE)
		daemon_turn_again(c->daemon);
}

/* Returns whether the mere passing of time may change what a round does. */
static bool
depends_on_time(const struct catalogd *c)
{
	return (!members_settled(&c->leader.members) ||
		reconcile_grace_left(c) > 0 || c->leader.restarts.active != 0);
}

/* What a server needs also depends on Raft's configuration, and on ours. */
static void
servers_reconcile(struct catalogd *c)
{
	struct instant begun = instant_now();
	struct member *m;

	SERVERS_EACH(&c->leader.members, m)
		clones_reconcile(c, m);
	metrics_add_since(METRIC_leader_reconcile, begun);
}

void
rounds_begin(struct catalogd *c)
{
	struct leader *l = &c->leader;
	struct rounds *r = &l->rounds;

	if (r->phase != ROUND_NONE)
		return;
	if (r->is_in_sync && !l->is_moving_in && !depends_on_time(c)) {
		servers_reconcile(c);
		return;
	}
	r->is_in_sync = !depends_on_time(c);
	r->phase = ROUND_MEMBERS;
	r->begun = instant_now();
	r->next = TAILQ_FIRST(&l->members.list);
	r->is_moving_in = l->is_moving_in;
	l->is_moving_in = l->has_failed = false;
	round_step(c);
}

void
rounds_stop(struct catalogd *c)
{
	c->leader.rounds.phase = ROUND_NONE;
	buf_deinit(&c->leader.rounds.from);
	rounds_want_full(&c->leader.rounds);
}

/* The nodes of shared instances come and go with them, and have no member. */
void
rounds_note_row(struct catalogd *c, const struct row *row)
{
	if ((row->table == TABLE_NODES &&
		(NODE_OF(row)->id.size > 0 ||
		    !shared_node_is_of_machine(NODE_OF(row)->node))) ||
	    row->table == TABLE_MACHINES ||
	    (row->table == TABLE_CHECKS &&
		slice_equal_fold(CHECK_OF(row)->id, SERF_CHECK_ID)) ||
	    (row->table == TABLE_SERVICES &&
		slice_equal_fold(SERVICE_OF(row)->id, SERVICE_CONSUL)))
		rounds_want_full(&c->leader.rounds);
}

/* --- The awaited nodes in `status`. --- */

static void
awaited_count(struct catalogd *c, struct slice name)
{
	struct awaited *a = &c->leader.rounds.awaited;

	if (is_awaited(c, name) && a->count++ == 0)
		buf_put_slice(&a->first, name);
}

static void
awaited_clear(struct awaited *a)
{
	a->is_counting = false;
	a->count = 0;
	buf_deinit(&a->from);
	buf_deinit(&a->first);
}

static void
awaited_step(struct catalogd *c)
{
	struct awaited *a = &c->leader.rounds.awaited;
	size_t left = ROUND_STEP_MAX;

	if (!nodes_visit(c, &a->from, &left, awaited_count)) {
		daemon_turn_again(c->daemon);
		return;
	}
	if (a->count > 0) {
		condition_raise(FAULT_NODES_AWAITED,
		    "%zu of the nodes restored from a snapshot have not "
		    "joined, such as %s; they will be deregistered in %ju min",
		    a->count, buf_text(&a->first),
		    (uintmax_t)(reconcile_grace_left(c) + 59) / 60);
	} else {
		condition_clear(FAULT_NODES_AWAITED);
		ev_timer_stop(c->daemon->loop, &a->timer);
	}
	awaited_clear(a);
}

static void
on_awaited(struct ev_loop *, ev_timer *w, int)
{
	struct awaited *a = w->data;

	a->is_counting = true;
}

void
rounds_grace_reset(struct catalogd *c)
{
	struct awaited *a = &c->leader.rounds.awaited;

	ev_timer_stop(c->daemon->loop, &a->timer);
	awaited_clear(a);
	condition_clear(FAULT_NODES_AWAITED);
	if (!c->leader.is_leading || reconcile_grace_left(c) == 0)
		return;
	ev_timer_init(&a->timer, on_awaited, 0, AWAITED_S);
	a->timer.data = a;
	ev_timer_start(c->daemon->loop, &a->timer);
}

void
rounds_turn(struct catalogd *c)
{
	if (c->leader.rounds.phase != ROUND_NONE)
		round_step(c);
	if (c->leader.rounds.awaited.is_counting)
		awaited_step(c);
}
