/* Answers a call here or forwards it; see forward.h. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/calls/replica_wait.h"
#include "catalogd/calls/sender.h"
#include "catalogd/calls/transit.h"
#include "catalogd/catalogd.h"
#include "catalogd/cluster/issued_certificates.h"
#include "catalogd/cluster/peer.h"
#include "catalogd/cluster/remote.h"
#include "catalogd/cluster/servers.h"
#include "catalogd/follow/client.h"
#include "catalogd/readers/readers.h"
#include "common/base/entropy.h"
#include "common/ipc/ipc_extend.h"
#include "common/ipc/mark.h"
#include "common/log/log.h"
#include "common/metrics/metrics.h"
#include "common/model/errors.h"
#include "common/model/status_faults.h"
#include "limiter.h"
#include "sides.h"
#include "target.h"
#include "ways.h"

#define PAUSE_SHARE	  16 /* Consul's jitterFraction */
#define PAUSE_FIRST_MS	  8
#define INTERREGNUM	  SECONDS(1)
#define SHORTCUT_DEADLINE MILLISECONDS(500)
#define STRANDED_S	  11		    /* outlasts an attempt to connect */
#define HEARD_AFTER	  MILLISECONDS(500) /* longer than a packet travels */

/* A call that another server answers, or that waits; in the arena of the
 * call. */
struct forward {
	TAILQ_ENTRY(forward) entry; /* in `waiting` or `sent` */
	struct catalogd *owner;	    /* lent */
	struct call *call;
	const void *request;  /* lives as the call does */
	struct target target; /* of `request` */
	struct instant until; /* when to give up; set at the first failure */
	struct slice why;     /* the last failure */
	struct slice address; /* the server to which it was sent */
	struct instant put_at;
	struct instant undialled_at; /* since when dialling `address` fails */
	uint64_t ask;		     /* the open request to raftd, or 0 */
	unsigned servers_tried;
	uint32_t pause_ms; /* the bound of the last pause */
	bool is_listed;
	bool wants_vector;	    /* its body asks for a version vector */
	struct forwarded_read read; /* if it does */
	bool was_abandoned;
	bool is_stranded;  /* open at a server that has lost a contest */
	bool is_over_rate; /* it has MARK_OVER_RATE */
	bool is_shortcut;  /* sent to the leader, past our own server */
	ev_timer timer;	   /* ends a pause, or a stranded write */
	ev_timer silence;  /* runs while an answer is due at once */
	ev_timer waiver;   /* expires at read.waive_at */
};

/* --- Methods. --- */

bool
forward_is_for_servers(enum method method)
{
	const struct method_row *row = &method_rows[method];

	return (row->owner == DAEMON_catalogd &&
		(row->kind == METHOD_READ || row->kind == METHOD_WRITE));
}

static bool
is_read(const struct forward *f)
{
	return (method_rows[f->call->method].kind == METHOD_READ);
}

/* --- Waiting. --- */

static void
on_silence(struct ev_loop *, ev_timer *w, int)
{
	const struct forward *f = w->data;

	if (!f->owner->daemon->config->is_server && !f->is_stranded)
		ways_doubt(
		    f->owner->forwarding.ways, f->target.remote, f->address);
}

static void try(struct forward *);

static void
list_leave(struct forward *f)
{
	struct forwarding *all = &f->owner->forwarding;

	if (f->is_listed && f->ask != 0)
		TAILQ_REMOVE(&all->sent, f, entry);
	else if (f->is_listed)
		TAILQ_REMOVE(&all->waiting, f, entry);
	f->is_listed = false;
	ev_timer_stop(f->owner->daemon->loop, &f->timer);
	ev_timer_stop(f->owner->daemon->loop, &f->silence);
	ev_timer_stop(f->owner->daemon->loop, &f->waiver);
	f->call->on_cancel = NULL;
	f->call->user_data = NULL;
}

static void
on_cancel(struct call *call)
{
	struct forward *f = call->user_data;
	struct daemon *d = f->owner->daemon;
	uint64_t ask = f->ask;

	list_leave(f);
	f->ask = 0;
	if (ask != 0)
		edge_cancel(d->edges[DAEMON_raftd], ask);
}

static void
list_enter(struct forward *f, struct forwards *list)
{
	TAILQ_INSERT_TAIL(list, f, entry);
	f->is_listed = true;
	f->call->on_cancel = on_cancel;
	f->call->user_data = f;
	if (f->read.waive_at.ns == 0)
		return;
	ev_timer_set(&f->waiver,
	    duration_seconds(instant_since(f->read.waive_at, instant_now())),
	    0);
	ev_timer_start(f->owner->daemon->loop, &f->waiver);
}

/* Send a stale read again, so that a follower may answer it. */
static void
on_waiver(struct ev_loop *, ev_timer *w, int)
{
	struct forward *f = w->data;
	struct duration wait = f->target.options->max_query_time;

	if (wait.ns <= 0)
		wait = watch_wait_of(f->target.options);
	forwarded_note_late(f->owner, &f->read);
	on_cancel(f->call);
	forward_resume(f->owner, f->call, f->request,
	    NANOSECONDS(wait.ns - SECONDS(FOLLOW_WAIVE_S).ns));
}

static void
on_timer(struct ev_loop *, ev_timer *w, int)
{
	struct forward *f = w->data;
	bool is_open = f->ask != 0;

	on_cancel(f->call);
	if (!is_open) {
		try(f);
		return;
	}
	call_fail(f->call, "%s: %.*s may or may not have applied the request",
	    error_text(ERROR_SILENT), SLICE_ARGS(f->address));
}

/* Wait for `pause`, or until the Raft state changes. */
static void
wait_for(struct forward *f, struct duration pause)
{
	struct duration left = instant_since(f->until, instant_now());

	list_enter(f, &f->owner->forwarding.waiting);
	if (pause.ns > left.ns)
		pause = left;
	ev_timer_set(&f->timer, pause.ns > 0 ? duration_seconds(pause) : 0, 0);
	ev_timer_start(f->owner->daemon->loop, &f->timer);
}

static struct duration
hold_timeout(const struct forward *f)
{
	return (f->owner->daemon->config->keys.performance.rpc_hold_timeout);
}

/* Most failures last as long as a restart, so pauses begin short and grow to
 * Consul's. */
static struct duration
pause_random(struct forward *f)
{
	int64_t most = hold_timeout(f).ns / PAUSE_SHARE / 1000000;
	int64_t ms = f->pause_ms == 0 ? PAUSE_FIRST_MS : f->pause_ms * 3LL / 2;

	if (most > UINT32_MAX)
		most = UINT32_MAX;
	f->pause_ms = (uint32_t)(ms < most ? ms : most);
	return (
	    MILLISECONDS(1 + f->pause_ms / 2 + entropy_below(f->pause_ms / 2)));
}

/* Note a failure. Returns true if the time is up, after answering the call with
 * the error. */
static bool
has_ended(struct forward *f, struct slice why)
{
	struct instant now = instant_now();

	if (why.data != f->why.data)
		f->why = arena_copy(&f->call->arena, why);
	if (f->until.ns == 0)
		f->until = instant_add(now, hold_timeout(f));
	if (instant_before(now, f->until))
		return (false);
	call_fail_text(f->call, f->why);
	return (true);
}

/* --- Forwarding. --- */

/* Was the call certainly not handled by any server? */
static bool
was_not_taken(struct slice why)
{
	return (error_allows_retry(why, false));
}

/* Has only this one server failed, and at once? */
static bool
is_for_another(struct slice why)
{
	return (error_is_own_dial(why) || error_kind(why) == ERROR_TURNED_AWAY);
}

/* Set when to give up. If the other server reports that there is no leader, it
 * has waited for one itself, so that time counts. Any other failure after a
 * long time is a new problem (a blocking read has lost its leader, say), for
 * which the time starts again. So it does if a better server has been found. */
static void
until_set(struct forward *f, struct slice why)
{
	struct instant held = instant_add(f->put_at, hold_timeout(f));

	if (f->is_stranded)
		f->until.ns = 0;
	else if (was_not_taken(why) && !is_for_another(why))
		f->until = f->until.ns == 0 ? held : f->until;
	else if (instant_before(held, instant_now())) {
		f->until.ns = 0;
		f->servers_tried = f->pause_ms = 0;
	}
}

/* Has a limit refused a push that healthd will repeat? */
static bool
is_deferral(const struct forward *f, struct slice why)
{
	return (error_kind(why) == ERROR_RATE_EXCEEDED &&
		mark_get(f->call->body, MARK_MAY_WAIT).size > 0);
}

/* If we hear a leader that we cannot dial, no election will help. Returns true
 * after telling the calling agent to try another server. */
static bool
turn_away(struct forward *f, struct slice why)
{
	const struct raft_view *raft = &f->owner->raft;
	struct buf cause = {};

	if (!error_is_own_dial(why)) {
		f->undialled_at = INSTANT_NEVER;
		return (false);
	}
	f->undialled_at = instant_min(f->undialled_at, f->put_at);
	if (edge_peer(f->call->edge) != DAEMON_raftd ||
	    !slice_equal(f->address, raft->state.leader_address) ||
	    raft->contact.heard < f->undialled_at.ns + HEARD_AFTER.ns)
		return (false);
	buf_printf(&cause, "it cannot reach the leader (%.*s)",
	    SLICE_ARGS(status_error_brief(why)));
	call_fail(f->call, TURNED_AWAY_FORMAT,
	    f->owner->daemon->config->node_name, buf_text(&cause));
	buf_deinit(&cause);
	return (true);
}

static void
put_failed(struct forward *f, const struct answer *answer)
{
	struct slice why = peer_failure(answer);
	struct catalogd *c = f->owner;
	bool is_client = !c->daemon->config->is_server;

	f->call->cost.is_forwarded = !is_for_another(why);
	if (is_client && error_kind(why) != ERROR_TURNED_AWAY &&
	    !is_deferral(f, why)) {
		log_consul_error("agent.client", "RPC failed to server",
		    "method=%s server=%.*s error=\"%.*s\"",
		    method_rows[f->call->method].name, SLICE_ARGS(f->address),
		    SLICE_ARGS(why));
		metrics_add_for(METRIC_client_failed, f->address);
		enroll_call_failed(c, why);
	}
	if (is_client)
		ways_failed(
		    c->forwarding.ways, f->target.remote, f->address, answer);
	else if (turn_away(f, why))
		return;
	if (!error_allows_retry(why, method_may_repeat(f->call->method))) {
		call_fail_text(f->call, why);
		return;
	}
	until_set(f, why);
	if (has_ended(f, why) ||
	    (is_client && is_for_another(why) && follower_give_up(c, f->call)))
		return;
	/* Another server may be reachable. */
	if (is_client && is_for_another(why) &&
	    ++f->servers_tried < servers_count(&c->servers))
		try(f);
	else
		wait_for(f, pause_random(f));
}

static bool
is_our_check(const struct forward *f)
{
	return (f->call->method == METHOD_Views_Check &&
		edge_peer(f->call->edge) != DAEMON_raftd);
}

/* A reply that is older than an earlier answer is asked for again. */
static void
vector_answer(struct forward *f, const struct answer *answer)
{
	enum forwarded_verdict verdict =
	    forwarded_answer(f->owner, f->call, f->request, &f->read, answer);

	if (verdict == FORWARDED_PASS)
		return;
	if (verdict == FORWARDED_LEADERLESS) {
		call_fail_text(f->call, error_slice(ERROR_NO_LEADER));
		return;
	}
	if (verdict == FORWARDED_ELSEWHERE)
		servers_failed(&f->owner->servers, f->address);
	f->until = instant_add(instant_now(), hold_timeout(f));
	wait_for(f, pause_random(f));
}

static void
on_reply(void *arg, const struct answer *answer)
{
	struct forward *f = arg;

	list_leave(f);
	f->ask = 0;
	if (answer->err == ERR_OK)
		forwarded_note_write(f->owner, f->call->method);
	f->owner->servers.news += answer->err == ERR_OK;
	if (answer->err == ERR_OK && target_is_beyond_followers(&f->target))
		ways_arrived(
		    f->owner->forwarding.ways, f->target.remote, f->address);
	if (answer->err == ERR_OK && (f->wants_vector || is_our_check(f)))
		vector_answer(f, answer);
	else if (answer->err == ERR_OK)
		replica_wait_answer(
		    f->owner, f->call, f->target.datacenter, answer);
	else if (f->is_shortcut) {
		servers_checked(&f->owner->servers, SLICE(""));
		try(f);
	} else if (answer->err == ERR_PEER_GONE &&
		   method_may_repeat(f->call->method))
		try(f); /* our raftd restarts; the server is not to blame */
	else if (f->is_over_rate &&
		 error_kind(peer_failure(answer)) == ERROR_RATE_EXCEEDED)
		limiters_refuse_sending(f->owner, f->call);
	else
		put_failed(f, answer);
}

static bool
may_fetch(void *arg, size_t size)
{
	const struct forward *f = arg;

	return (transit_has_room(f->owner, f->call, size));
}

static void
on_extension(void *arg, bool is_arriving)
{
	struct forward *f = arg;
	struct ev_loop *loop = f->owner->daemon->loop;

	call_extend(f->call, is_arriving);
	timer_extend(loop, &f->timer);
	timer_extend(loop, &f->silence);
	timer_extend(loop, &f->waiver);
}

static void
put(struct forward *f, struct slice address)
{
	struct duration left = instant_since(f->call->deadline, instant_now());
	struct edge *raftd = f->owner->daemon->edges[DAEMON_raftd];
	struct buf marked = {};

	if (!slice_equal(f->address, address))
		f->undialled_at = INSTANT_NEVER;
	f->is_stranded = false;
	f->address = arena_copy(&f->call->arena, address);
	f->put_at = instant_now();
	if (!f->wants_vector)
		f->wants_vector =
		    forwarded_mark(f->owner, f->call, f->request, &f->read);
	f->ask = peer_ask_bytes(f->owner, address, f->call->method,
	    sender_mark(f->owner, f->call, &marked),
	    f->is_shortcut ? SHORTCUT_DEADLINE : left, on_reply, f);
	edge_gate(raftd, f->ask, may_fetch);
	edge_on_extension(raftd, f->ask, on_extension);
	buf_deinit(&marked);
	f->call->cost.is_forwarded = true;
	if (!target_may_block(&f->target))
		ev_timer_again(f->owner->daemon->loop, &f->silence);
	list_enter(f, &f->owner->forwarding.sent);
}

/* --- Deciding who answers. --- */

enum verdict {
	FOR_OTHERS,
	FOR_US,
	FOR_US_IF_LEADING, /* raftd must confirm that we lead */
};

/* Has the agent of a stale read seen or written more than we have applied? A
 * view waits for its minimum index instead (follow/feed.h). */
static bool
lags_behind_caller(const struct forward *f)
{
	const struct catalogd *c = f->owner;
	struct view_options options;

	return (!c->raft.state.is_leader &&
		c->raft.state.leader_address.size > 0 &&
		view_options_take(f->call, &options) && !options.follows &&
		options.min_index > c->applied);
}

/* Consul's forward(), for calls to our own datacenter. */
static enum verdict
verdict_of(const struct forward *f)
{
	struct catalogd *c = f->owner;
	const struct query_options *options = f->target.options;
	enum where where = f->target.where;
	bool may_be_old = options != NULL && options->allow_stale;
	bool is_sole = c->raft.state.is_sole_voter;

	if (where == ANYWHERE)
		return (FOR_US);
	/* A heartbeat must tell the client that we lag. */
	if (may_be_old && f->call->method == METHOD_Views_Check &&
	    c->raft.lag != LAG_NONE)
		return (FOR_US);
	if (where == AT_LEADER || !is_read(f))
		return (role_can_write(c) ? FOR_US : FOR_OTHERS);
	if (may_be_old && (role_can_read(c) || role_can_read_stale(c)) &&
	    !lags_behind_caller(f))
		return (FOR_US);
	if (!role_can_read(c))
		return (FOR_OTHERS);
	if (options != NULL && options->require_consistent && !is_sole)
		return (FOR_US_IF_LEADING);
	return (role_is_fresh(c) ? FOR_US : FOR_US_IF_LEADING);
}

static void
handle_here(struct forward *f)
{
	f->call->cost.is_forwarded = false;
	f->owner->forwarding.here(f->owner->daemon, f->call, f->request);
}

/* Measure how long a consistent read waited for the confirmation. */
static void
consistent_measure(const struct forward *f)
{
	const struct query_options *options = f->target.options;

	if (options != NULL && options->require_consistent)
		metrics_add_since(METRIC_rpc_consistent, f->call->begun);
}

/* The only voter need not ask others whether it leads. Its consistent reads are
 * counted in the metrics all the same. */
static void
sole_measure(const struct forward *f)
{
	const struct query_options *options = f->target.options;

	if (options == NULL || !options->require_consistent || !is_read(f))
		return;
	metrics_add(METRIC_raft_verify, 1);
	consistent_measure(f);
}

static void
on_verified(void *arg, const struct answer *answer)
{
	struct forward *f = arg;

	list_leave(f);
	f->ask = 0;
	if (answer->err == ERR_OK) {
		consistent_measure(f);
		handle_here(f);
	} else if (!has_ended(f, peer_failure(answer)))
		wait_for(f, pause_random(f));
}

static void
verify(struct forward *f)
{
	struct daemon *d = f->owner->daemon;

	f->address = SLICE("");
	f->ask = edge_ask(d->edges[DAEMON_raftd], METHOD_Raft_Verify,
	    &empty_type, &(struct empty){}, SECONDS(10), on_verified, f);
	list_enter(f, &f->owner->forwarding.sent);
}

/* There is no leader, or we lead, but are not ready yet. */
static void
wait_for_leader(struct forward *f)
{
	const struct query_options *options = f->target.options;
	bool is_leading = slice_is(f->owner->raft.state.role, "Leader");
	bool is_consistent = options != NULL && options->require_consistent;
	struct slice why = is_leading && is_consistent
			       ? error_slice(ERROR_NOT_READY)
			       : error_slice(ERROR_NO_LEADER);

	if (!has_ended(f, f->why.size > 0 ? f->why : why))
		wait_for(f, hold_timeout(f));
}

static void
put_within_rate(struct forward *f, struct slice address)
{
	struct call *call = f->call;
	enum sending sending = limiters_sending(f->owner, call, f->request);
	struct buf body = {};

	if (sending == SENDING_REFUSED) {
		limiters_refuse_sending(f->owner, call);
		return;
	}
	if (sending == SENDING_IF_SPARED) {
		f->is_over_rate = true;
		mark_put(&body, call->body, MARK_OVER_RATE, SLICE("yes"));
		call->body = arena_take(&call->arena, &body);
	}
	put(f, address);
}

static void
try_as_client(struct forward *f)
{
	struct slice address =
	    ways_server(f->owner->forwarding.ways, f->target.remote);
	struct slice shortcut = servers_shortcut(&f->owner->servers);
	struct slice obstacle = issued_certificates_obstacle(f->owner);

	if (obstacle.size == 0)
		obstacle = sides_obstacle(f->owner->move, f->call, &f->until);
	/* A second try at the same server would be refused for good. */
	if (obstacle.size == 0 && f->target.remote.size > 0 &&
	    slice_equal(address, f->address) &&
	    ways_is_contested(f->owner->forwarding.ways, f->target.remote))
		obstacle = f->why;
	/* Consul would not pass the call on to the leader. */
	if (f->call->method == METHOD_Operator_Readers &&
	    f->target.remote.size == 0 && f->address.size == 0)
		address = slice_or(readers_server(f->owner), address);
	f->is_shortcut = is_our_check(f) && shortcut.size > 0;
	/* Without gossipd's word, we may know no server although there are
	 * some. */
	if (address.size == 0 && !f->owner->leader.members.is_complete)
		obstacle = error_slice(ERROR_NO_SERVERS);
	if (address.size == 0 && f->owner->leader.members.is_complete)
		call_fail_text(f->call, error_slice(ERROR_NO_SERVERS));
	else if (obstacle.size > 0) {
		if (!has_ended(f, obstacle))
			wait_for(f, pause_random(f));
	} else
		put_within_rate(f, f->is_shortcut ? shortcut : address);
}

/* A restart or a leadership transfer leaves us without a leader for a moment.
 * Returns true if Status.Leader waits for the next one, rather than say that
 * there is none. */
static bool
awaits_next_leader(struct forward *f)
{
	const struct raft_view *raft = &f->owner->raft;

	if (f->call->method != METHOD_Status_Leader ||
	    raft->state.leader_address.size > 0 || raft->led_until.ns == 0)
		return (false);
	f->until = instant_add(raft->led_until, INTERREGNUM);
	if (!instant_before(instant_now(), f->until))
		return (false);
	wait_for(f, INTERREGNUM);
	return (true);
}

static void
try_as_server(struct forward *f)
{
	const struct raft_view *raft = &f->owner->raft;
	enum verdict verdict = verdict_of(f);

	if (awaits_next_leader(f))
		return;
	if (verdict == FOR_US) {
		sole_measure(f);
		handle_here(f);
	} else if (verdict == FOR_US_IF_LEADING)
		verify(f);
	else if (!raft->is_known || raft->state.leader_address.size == 0 ||
		 slice_is(raft->state.role, "Leader"))
		wait_for_leader(f);
	else if (f->until.ns == 0 || !has_ended(f, f->why))
		put(f, raft->state.leader_address);
}

/* Right after our start, gossipd has not reported the datacenters yet. */
static void
try_remote(struct forward *f)
{
	struct catalogd *c = f->owner;

	if (c->leader.members.is_complete || c->router.count > 0)
		remote_forward(c, f->call, f->target.datacenter);
	else if (!has_ended(f, error_slice(ERROR_NO_DATACENTER)))
		wait_for(f, pause_random(f));
}

static void
try(struct forward *f)
{
	if (!f->owner->daemon->config->is_server)
		try_as_client(f);
	else if (f->target.remote.size > 0)
		try_remote(f);
	else
		try_as_server(f);
}

static struct forward *
forward_of(struct catalogd *c, struct call *call, const void *request)
{
	struct forward *f = call->forward;

	if (f != NULL)
		return (f);
	f = arena_alloc(&call->arena, sizeof(*f));
	*f = (struct forward){ .owner = c, .call = call, .request = request };
	f->target = target_of(c, call->method, request);
	ev_timer_init(&f->timer, on_timer, 0, 0);
	ev_timer_init(&f->silence, on_silence, 0, WAYS_DOUBT_S);
	ev_timer_init(&f->waiver, on_waiver, 0, 0);
	f->timer.data = f->waiver.data = f->silence.data = f;
	call->forward = f;
	return (f);
}

void
forward_call(struct catalogd *c, struct call *call, const void *request)
{
	assert(forward_is_for_servers(call->method));
	if (edge_peer(call->edge) != DAEMON_raftd)
		metrics_add(METRIC_client_rpc, 1);
	try(forward_of(c, call, request));
}

bool
forward_if_deposed(struct call *call)
{
	struct forward *f = call->forward;

	assert(f != NULL);
	if (role_can_write(f->owner) || verdict_of(f) != FOR_OTHERS)
		return (false);
	try(f);
	return (true);
}

void
forward_again(struct call *call, struct slice why)
{
	struct forward *f = call->forward;

	assert(f != NULL);
	if (!has_ended(f, why))
		wait_for(f, pause_random(f));
}

void
forward_resume(struct catalogd *c, struct call *call, const void *request,
    struct duration left)
{
	struct forward *f = forward_of(c, call, request);
	const struct type *type = method_rows[call->method].request;
	size_t at = c->forwarding.methods[call->method].options;
	char *copy = arena_alloc(&call->arena, type->size);
	struct query_options *options = (void *)(copy + at);
	struct buf body = {};

	assert(at != SIZE_MAX);
	memcpy(copy, request, type->size);
	/* 0 would mean the default time. */
	options->max_query_time = left.ns < 1000000 ? MILLISECONDS(1) : left;
	type_encode_any(type, copy, &body);
	mark_pass_on(&body, call->body);
	call->body = arena_copy(&call->arena, buf_slice(&body));
	buf_deinit(&body);
	f->wants_vector = false;
	f->request = copy;
	f->target.options = options;
	f->why = SLICE("");
	f->until.ns = 0;
	try(f);
}

bool
forward_has_writes(const struct catalogd *c)
{
	const struct forward *f;

	TAILQ_FOREACH(f, &c->forwarding.sent, entry)
		if (!is_read(f))
			return (true);
	return (false);
}

/* Send a blocking read again, for the rest of its time. */
static void
blocking_move(struct forward *f)
{
	struct instant end =
	    instant_add(f->put_at, f->target.options->max_query_time);

	on_cancel(f->call);
	forward_resume(
	    f->owner, f->call, f->request, instant_since(end, instant_now()));
}

void
forward_moved(struct catalogd *c)
{
	struct forward *f = TAILQ_FIRST(&c->forwarding.sent), *next;
	struct instant now = instant_now();

	for (; f != NULL && instant_before(f->put_at, now); f = next) {
		const struct query_options *o = f->target.options;

		next = TAILQ_NEXT(f, entry);
		if (o != NULL && o->min_query_index != 0)
			blocking_move(f);
	}
}

/* Was this read sent to a server that no longer leads? */
static bool
is_at_former_leader(const struct forward *f)
{
	const struct raft_view *raft = &f->owner->raft;

	return (f->owner->daemon->config->is_server && is_read(f) &&
		raft->is_known && f->address.size > 0 &&
		raft->state.leader_address.size > 0 &&
		!slice_equal(f->address, raft->state.leader_address));
}

void
forward_release(struct catalogd *c)
{
	struct forwards ready = TAILQ_HEAD_INITIALIZER(ready);
	struct forward *f, *next;

	for (f = TAILQ_FIRST(&c->forwarding.sent); f != NULL; f = next) {
		next = TAILQ_NEXT(f, entry);
		if (!is_at_former_leader(f))
			continue;
		on_cancel(f->call);
		list_enter(f, &c->forwarding.waiting);
	}
	/* Calls that must wait longer are added to the emptied list. */
	TAILQ_CONCAT(&ready, &c->forwarding.waiting, entry);
	while ((f = TAILQ_FIRST(&ready)) != NULL) {
		TAILQ_REMOVE(&ready, f, entry);
		f->is_listed = false;
		list_leave(f);
		try(f);
	}
}

/* Is the call open at this server, which would not get it now? */
static bool
is_left_at(const struct forward *f, struct slice address)
{
	return (slice_equal(f->address, address) &&
		servers_count(&f->owner->servers) > 0 &&
		!slice_equal(address,
		    ways_server(f->owner->forwarding.ways, f->target.remote)));
}

/* A read may itself be what keeps a server busy, so it moves only once. */
void
forward_abandon(struct catalogd *c, struct slice address)
{
	struct forward *f, *next;

	for (f = TAILQ_FIRST(&c->forwarding.sent); f != NULL; f = next) {
		const struct query_options *o = f->target.options;

		next = TAILQ_NEXT(f, entry);
		if (!method_may_repeat(f->call->method) || f->was_abandoned ||
		    !is_left_at(f, address))
			continue;
		f->was_abandoned = true;
		if (o != NULL && o->min_query_index != 0 &&
		    o->max_query_time.ns > 0) {
			blocking_move(f);
			continue;
		}
		on_cancel(f->call);
		f->until = instant_add(instant_now(), hold_timeout(f));
		wait_for(f, SECONDS(0));
	}
}

/* healthd sends such a write again as soon as we give it up, and repairs what a
 * late copy does (healthd/core/sync.h). */
static bool
is_push(const struct forward *f)
{
	return (edge_peer(f->call->edge) == DAEMON_healthd &&
		(f->call->method == METHOD_Catalog_Register ||
		    f->call->method == METHOD_Catalog_Deregister));
}

/* A write cannot follow the client to its next server. It still succeeds if the
 * fault is short, and is sent again if it turns out not to have been taken. */
static void
on_left(struct catalogd *c, struct slice address)
{
	struct forward *f;

	forward_abandon(c, address);
	TAILQ_FOREACH(f, &c->forwarding.sent, entry) {
		if (f->is_stranded || !is_left_at(f, address))
			continue;
		f->is_stranded = true;
		if (method_may_repeat(f->call->method))
			continue;
		ev_timer_set(&f->timer, is_push(f) ? 0 : STRANDED_S, 0);
		ev_timer_start(c->daemon->loop, &f->timer);
	}
}

void
forward_init(struct catalogd *c, call_fn *here)
{
	struct forwarding *all = &c->forwarding;

	all->here = here;
	TAILQ_INIT(&all->waiting);
	TAILQ_INIT(&all->sent);
	all->ways = ways_new(c, on_left);
	targets_init(c);
}
