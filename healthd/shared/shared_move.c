/*
 * Moves instances between this server and the cluster. When sharing begins, the
 * server hands over those that the API has registered here, except what local
 * programs have registered for this machine. When it ends, the server takes
 * back those that were last registered here.
 *
 * One log entry moves an instance's rows from one node to the other, so the
 * catalog always has it exactly once. Its files are saved before that entry, or
 * deleted after it. A crash can therefore leave a copy in the files, but it
 * loses nothing. The next passes resolve such copies. So that none is listed
 * twice meanwhile, pushes wait for up to MOVE_DEADLINE from when catalogd first
 * says that services are shared. During the move the instance's
 * pushes and the API's changes to it wait.
 *
 * While a move waits for its files, the catalog has the instance as a shared
 * one. If the disk hangs, its heartbeats therefore go to the leader.
 */
#include "common/codec/type_load.h"
#include "common/config/own_host.h"
#include "common/log/log.h"
#include "common/metrics/condition.h"
#include "common/model/errors.h"
#include "healthd/core/deferral.h"
#include "healthd/core/shareable.h"
#include "shared_caller.h"

#define MOVE_DEADLINE	SECONDS(10)
#define AGAIN_PAUSE_S	1.0 /* between passes, while there is work left */
#define STUCK_PAUSE_S	10.0
#define DISK_PATIENCE_S 0.5 /* heartbeats wait so long for the files */

static void
ask(struct healthd *h, enum method method, const void *request, answer_fn *done)
{
	h->shared.move.is_open = true;
	edge_ask_any(h->daemon->edges[DAEMON_catalogd], method,
	    method_rows[method].request, request, MOVE_DEADLINE, done, h);
}

/* --- One move. --- */

/* Hold back the pushes of the moving instance, in place of any earlier delay. */
static void
pushes_defer(struct healthd *h, struct instant until)
{
	struct local *l = &h->local;
	struct slice id = buf_slice(&h->shared.move.id);
	struct row *held = table_find(&l->deferred_services, id);

	if (held != NULL)
		deferral_end(l, (struct deferral *)held);
	deferral_begin(l, &l->deferred_services, id, until);
}

static void
move_begin(struct healthd *h, struct slice id)
{
	buf_reset(&h->shared.move.id);
	buf_put_slice(&h->shared.move.id, id);
	pushes_defer(h, instant_add(instant_now(), MOVE_DEADLINE));
}

/* Pass on the parked calls. Those that must still wait are parked again. */
static void
parked_release(struct healthd *h)
{
	struct parked_calls *all = &h->shared.move.parked;
	const struct parked *last = TAILQ_LAST(all, parked_calls);
	bool has_more = true;
	struct parked *p;

	while (has_more && (p = TAILQ_FIRST(all)) != NULL) {
		has_more = p != last;
		parked_remove(p);
		p->handler(h->daemon, p->call, p->request);
	}
}

static void
move_end(struct healthd *h)
{
	struct shared_move *m = &h->shared.move;
	struct row *deferral =
	    table_find(&h->local.deferred_services, buf_slice(&m->id));

	m->is_open = false;
	m->returning = (struct shared_instance){};
	arena_reset(&m->arena);
	if (deferral != NULL)
		deferral_end(&h->local, (struct deferral *)deferral);
	parked_release(h);
}

static void
move_fail(struct healthd *h, struct slice why)
{
	struct shared_move *m = &h->shared.move;

	m->stuck++;
	log_warn("agent",
	    h->shared.mode == SHARING_ON
		? "Service could not be converted to a shared instance, which "
		  "all servers manage"
		: "Service could not be converted from a shared instance back "
		  "to a service of this agent",
	    "service=%s error=\"%.*s\"", buf_text(&m->id),
	    SLICE_ARGS(error_cause(why)));
}

/* --- The files of a move. --- */

/* Note that the copy of a returning instance must not be used. */
static void
copy_outdate(struct healthd *h)
{
	struct shared_move *m = &h->shared.move;

	m->is_copy_stale = true;
	if (m->copy.service != NULL)
		persist_outdate(&h->persist);
}

/* This runs after DISK_PATIENCE_S, and then after each MOVE_DEADLINE. */
static void
on_patience(struct ev_loop *, ev_timer *w, int)
{
	struct healthd *h = w->data;

	if (h->shared.move.wait == MOVE_WAIT_LATE) {
		copy_outdate(h);
		return;
	}
	h->shared.move.wait = MOVE_WAIT_LATE;
	pushes_defer(h, INSTANT_NEVER);
	parked_release(h);
}

/* Call `begin` in its turn, which changes the files of the moving instance. */
static void
files_await(struct healthd *h, void (*begin)(void *))
{
	struct shared_move *m = &h->shared.move;

	m->is_open = true;
	m->wait = MOVE_WAIT_FILES;
	ev_timer_set(
	    &m->patience, DISK_PATIENCE_S, duration_seconds(MOVE_DEADLINE));
	ev_timer_start(h->daemon->loop, &m->patience);
	m->queued = (struct queued_change){ begin, h };
	change_queue_add(h, &m->queued);
}

static void
files_wait_end(struct healthd *h)
{
	h->shared.move.wait = MOVE_WAIT_NONE;
	ev_timer_stop(h->daemon->loop, &h->shared.move.patience);
}

void
shared_move_depart(struct healthd *h, struct local_service *own)
{
	h->shared.move.departures++;
	local_deregister_service(&h->local, own->row.id);
}

static void
on_own_copy_dropped(void *arg, enum persist_end end, struct slice why)
{
	struct healthd *h = arg;
	struct local_service *own =
	    local_service_find(&h->local, buf_slice(&h->shared.move.id));

	files_wait_end(h);
	if (end == PERSIST_FAILED)
		move_fail(h, why);
	else if (own != NULL)
		shared_move_depart(h, own);
	move_end(h);
}

/* Remove the agent's copy of an instance, and end the move. */
static void
own_copy_drop(void *arg)
{
	struct healthd *h = arg;

	persist_remove(&h->persist, SAVED_KIND_SERVICE,
	    buf_slice(&h->shared.move.id), on_own_copy_dropped, h);
}

/* --- Answers and calls during a move. --- */

static bool
is_done(const struct answer *answer)
{
	struct arena arena = {};
	struct boolean reply;
	bool is_valid = answer->err == ERR_OK &&
			type_decode_all(&boolean_type, answer->body, &arena,
			    &reply) == ERR_OK;

	arena_deinit(&arena);
	return (is_valid && reply.value);
}

/* Returns the ID of the service that a call of the API changes. */
static struct slice
service_of(const struct healthd *h, struct call *call, const void *request)
{
	const struct subject subject = subject_of(h, call, request);
	const struct shared_instance *returning = &h->shared.move.returning;
	const struct local_check *c;

	if (!subject.is_check)
		return (subject.id);
	if ((c = local_check_find(&h->local, subject.id)) != NULL)
		return (c->check.service_id);
	for (size_t i = 0; i < returning->checks.count; i++)
		if (slice_equal(
			returning->checks.items[i].check.check_id, subject.id))
			return (returning->id);
	return (SLICE(""));
}

static bool
is_about_move(const struct healthd *h, struct call *call, const void *request)
{
	const struct shared_move *m = &h->shared.move;

	return (m->is_open && m->id.size > 0 &&
		slice_equal(service_of(h, call, request), buf_slice(&m->id)));
}

bool
shared_move_diverts(
    const struct healthd *h, struct call *call, const void *request)
{
	return (h->shared.move.wait == MOVE_WAIT_LATE &&
		call->method == METHOD_Agent_UpdateCheck &&
		is_about_move(h, call, request));
}

bool
shared_move_parks(
    struct healthd *h, struct call *call, const void *request, call_fn *handler)
{
	if (!is_about_move(h, call, request))
		return (false);
	if (shared_move_diverts(h, call, request)) {
		copy_outdate(h);
		return (false);
	}
	parked_add(&h->shared.move.parked, call, request, handler);
	return (true);
}

/* --- Passes. --- */

static void
on_again(struct ev_loop *, ev_timer *w, int)
{
	struct shared_move *m = w->data;

	m->is_due = true;
}

/* Returns whether a service stays here if it lies on this machine. */
static bool
depends_on_place(const struct local_service *s)
{
	return (!s->is_from_remote && s->choice != SHARE_ALWAYS);
}

static bool
could_move(const struct healthd *h, const struct local_service *s)
{
	return (s->choice != SHARE_NEVER && shareable_service(&h->local, s) &&
		!(depends_on_place(s) &&
		    own_host_is(h->daemon->config, s->service.address)));
}

/* Hold back the pushes of all instances that could move, or release them. */
static void
pushes_hold(struct healthd *h, bool is_held)
{
	struct instant until = instant_add(instant_now(), MOVE_DEADLINE);
	struct local *l = &h->local;

	h->shared.move.holds_pushes = is_held;
	for (size_t i = 0; i < l->services.count; i++) {
		const struct local_service *s = (void *)l->services.rows[i];
		struct row *held = table_find(&l->deferred_services, s->row.id);

		if (is_held && could_move(h, s))
			deferral_begin(
			    l, &l->deferred_services, s->row.id, until);
		else if (!is_held && held != NULL)
			deferral_end(l, (struct deferral *)held);
	}
}

static void
pass_end(struct healthd *h)
{
	struct shared_move *m = &h->shared.move;

	m->is_in_pass = false;
	/* A pass that has changed the table may have skipped rows. */
	if (m->holds_pushes && m->changes == h->local.service_changes)
		pushes_hold(h, false);
	if (m->stuck > 0)
		condition_raise(FAULT_SHARING_PARTIAL,
		    "%zu of this server's instances could not be converted to "
		    "or from shared instances (which all servers manage)",
		    m->stuck);
	else
		condition_clear(FAULT_SHARING_PARTIAL);
	ev_timer_stop(h->daemon->loop, &m->again);
	ev_timer_set(
	    &m->again, m->stuck > 0 ? STUCK_PAUSE_S : AGAIN_PAUSE_S, 0);
	if (m->stuck > 0 || m->has_copies || h->shared.mode == SHARING_ENDING)
		ev_timer_start(h->daemon->loop, &m->again);
}

/* --- Handing over. --- */

static void
on_adopted(void *arg, const struct answer *answer)
{
	struct healthd *h = arg;

	if (is_done(answer)) {
		log_info("agent",
		    "Service is now a shared instance, managed by all servers "
		    "instead of this agent",
		    "service=%s", buf_text(&h->shared.move.id));
		files_await(h, own_copy_drop);
		return;
	}
	if (answer->err != ERR_OK)
		move_fail(h, answer->text);
	move_end(h);
}

static struct shared_request
request_for(const struct healthd *h, const struct local_service *s,
    const char *op, struct arena *arena)
{
	const struct agent_sender sender = local_service_sender(s);

	return ((struct shared_request){ .write.token = s->token,
	    .entry = { .op = slice_of_text(op),
		.server = h->local.config.node,
		.caller = caller_of(h, &sender, arena),
		.is_caller_local = sender.is_local } });
}

static void
hand_over(struct healthd *h, struct local_service *s, bool is_own_address)
{
	struct arena arena = {};
	struct shared_request request = request_for(h, s, "adopt", &arena);

	request.entry.is_own_address = is_own_address;
	shareable_of_service(&h->local, s, &arena, &request.entry);
	ask(h, METHOD_Shared_Apply, &request, on_adopted);
	arena_deinit(&arena);
}

/* The choice is saved, because a bridge may be missing after the next boot. */
static void
service_pin(struct healthd *h, struct local_service *s)
{
	s->choice = SHARE_NEVER;
	persist_service_again(&h->persist, s);
}

/* A reload may have changed the service meanwhile. */
static void
on_located(void *arg, const struct location *at)
{
	struct healthd *h = arg;
	struct local_service *s =
	    local_service_find(&h->local, buf_slice(&h->shared.move.id));

	if (s != NULL && could_move(h, s)) {
		if (!depends_on_place(s) || (at->is_known && !at->is_here)) {
			hand_over(h, s, location_is_callers(at));
			return;
		}
		if (at->is_known)
			service_pin(h, s);
		else
			move_fail(h,
			    SLICE("the service's address cannot be resolved, "
				  "so it is unknown whether the service runs "
				  "on this server or on another machine"));
	}
	move_end(h);
}

static void
locate_first(struct healthd *h, const struct local_service *s)
{
	const struct agent_sender sender = local_service_sender(s);

	h->shared.move.is_open = true;
	instance_locate(h, &sender, s->service.address, on_located, h);
}

/* --- Shared copies of the agent's services; see shared_register.c. --- */

/* A token that is refused would be refused again. */
static void
on_copy_removed(void *arg, const struct answer *answer)
{
	struct healthd *h = arg;
	struct shared_move *m = &h->shared.move;
	struct local_service *s =
	    local_service_find(&h->local, buf_slice(&m->id));

	if (answer->err != ERR_OK)
		log_warn("agent",
		    "Failed to remove the shared copy of a service (the "
		    "registration that all servers manage)",
		    "service=%s error=\"%.*s\"", buf_text(&m->id),
		    SLICE_ARGS(error_cause(answer->text)));
	if (answer->err != ERR_OK && !error_is_denial(answer->text))
		m->has_copies = true;
	else if (s != NULL)
		s->has_shared_copy = false;
	move_end(h);
}

static void
copy_remove(struct healthd *h, const struct local_service *s)
{
	struct arena arena = {};
	struct shared_request request = request_for(h, s, "deregister", &arena);

	request.entry.id = copy_name_of(&arena, s->row.id, s->service.address);
	ask(h, METHOD_Shared_Apply, &request, on_copy_removed);
	arena_deinit(&arena);
}

/* The table may change between two moves. That makes another pass due, which
 * finds the rows that this one has skipped. */
static void
hand_over_next(void *arg)
{
	struct healthd *h = arg;
	struct shared_move *m = &h->shared.move;
	const struct local *l = &h->local;

	m->wait = MOVE_WAIT_NONE;
	if (!m->is_in_pass) /* the mode has changed meanwhile */
		return;
	while (m->at < l->services.count) {
		const struct local_service *s =
		    (void *)l->services.rows[m->at++];
		bool has_copy = s->has_shared_copy && !s->mark.is_deleted;

		if (has_copy && !s->is_in_catalog) {
			m->has_copies = true;
		} else if (has_copy || could_move(h, s)) {
			move_begin(h, s->row.id);
			if (has_copy)
				copy_remove(h, s);
			else
				locate_first(h, s);
			return;
		}
	}
	pass_end(h);
}

/* --- Taking back. --- */

/* After an error the copy stays, since the entry may have been applied. */
static void
on_released(void *arg, const struct answer *answer)
{
	struct healthd *h = arg;

	if (is_done(answer))
		log_info("agent",
		    "Service is no longer a shared instance, and is managed by "
		    "this agent again",
		    "service=%s", buf_text(&h->shared.move.id));
	else if (answer->err != ERR_OK)
		move_fail(h, answer->text);
	else if (h->shared.move.has_arrived) {
		files_await(h, own_copy_drop);
		return;
	}
	move_end(h);
}

static enum err
conflicts_check(
    const struct local *l, const struct shared_instance *from, struct buf *why)
{
	const struct local_service *own = local_service_find(l, from->id);

	if (from->service == NULL)
		return (
		    FAIL(why, ERR_REFUSED, "a session depends on its checks"));
	if (own != NULL &&
	    (!slice_equal(own->service.service, from->service->service) ||
		!slice_equal(own->service.address, from->service->address) ||
		own->service.port != from->service->port))
		return (FAIL(why, ERR_EXISTS,
		    "another service of this agent has the same ID"));
	for (size_t i = 0; i < from->checks.count; i++) {
		const struct shared_check *c = &from->checks.items[i];
		const struct local_check *other =
		    local_check_find(l, c->check.check_id);

		if (other != NULL &&
		    !slice_equal(other->check.service_id, from->id))
			return (FAIL(why, ERR_EXISTS,
			    "another check of this agent has the ID \"%.*s\"",
			    SLICE_ARGS(c->check.check_id)));
		if (c->type != NULL && !shareable_check(c->type))
			return (FAIL(why, ERR_REFUSED,
			    "the service has a type of check that shared "
			    "instances (which all servers manage) do not "
			    "support"));
	}
	return (ERR_OK);
}

static void
release_ask(struct healthd *h)
{
	const struct shared_request request = {
		.entry.id = h->shared.move.returning.key,
		.entry.service = h->shared.move.returning.service,
		.entry.server = h->local.config.node,
	};

	ask(h, METHOD_Shared_Release, &request, on_released);
}

/* The entry that follows puts the rows into the catalog, so they need no push.
 * That matters with ACLs, because the instance's token is not known. */
static void
own_copy_arrive(struct healthd *h)
{
	struct shared_move *m = &h->shared.move;
	struct slice id = buf_slice(&m->id);
	struct local *l = &h->local;
	struct local_check *c;

	local_arrive(l, &m->copy, instant_now());
	local_service_assume_synced(l, local_service_find(l, id));
	for (size_t i = 0; (c = local_check_of(l, id, i)) != NULL; i++)
		if (!c->mark.is_deleted)
			local_check_assume_synced(l, c);
}

/* An instance whose copy is outdated returns in the next pass. */
static void
on_own_copy_saved(void *arg, enum persist_end end, struct slice why)
{
	struct healthd *h = arg;

	files_wait_end(h);
	if (end == PERSIST_DONE) {
		own_copy_arrive(h);
		release_ask(h);
		return;
	}
	arrivals_deinit(&h->shared.move.copy);
	if (end == PERSIST_FAILED)
		move_fail(h, why);
	move_end(h);
}

/* Returns whether this agent must make a copy of an instance that it takes
 * back. A copy that a crash has left before its move lacks the statuses of the
 * checks, so it is made again. */
static bool
needs_copy(const struct healthd *h, struct slice id)
{
	const struct local_service *own = local_service_find(&h->local, id);

	return (own == NULL || (h->shared.move.holds_pushes &&
				   !own->is_in_catalog && could_move(h, own)));
}

static void
take_back(void *arg)
{
	struct healthd *h = arg;
	struct shared_move *m = &h->shared.move;
	struct buf why = {};

	m->has_arrived = needs_copy(h, m->returning.id);
	if (m->is_copy_stale) {
		on_own_copy_saved(h, PERSIST_OUTDATED, SLICE(""));
	} else if (conflicts_check(&h->local, &m->returning, &why) != ERR_OK) {
		on_own_copy_saved(h, PERSIST_FAILED, buf_slice(&why));
	} else if (m->has_arrived) {
		local_prepare_copy(&h->local, &m->returning, &m->copy);
		persist_arrivals(
		    &h->persist, &h->local, &m->copy, 1, on_own_copy_saved, h);
	} else {
		files_wait_end(h);
		release_ask(h);
	}
	buf_deinit(&why);
}

static void
on_next_return(void *arg, const struct answer *answer)
{
	struct healthd *h = arg;
	struct shared_move *m = &h->shared.move;
	struct shared_instance reply;

	move_end(h);
	if (answer->err != ERR_OK ||
	    type_load_all(&shared_instance_type,
		arena_copy(&m->arena, answer->body), &m->arena,
		&reply) != ERR_OK ||
	    reply.id.size == 0) {
		pass_end(h);
		return;
	}
	m->returning = reply;
	m->is_copy_stale = false;
	buf_reset(&m->key);
	buf_put_slice(&m->key, slice_or(reply.key, reply.id));
	move_begin(h, reply.id);
	files_await(h, take_back);
}

/* --- The turn. --- */

/* After a restart the statuses of the checks are known only once the agent has
 * compared them with the catalog. */
void
shared_move_turn(struct healthd *h)
{
	struct shared_move *m = &h->shared.move;

	if (!h->shared.is_told || h->shared.mode == SHARING_OFF || m->is_open ||
	    m->wait != MOVE_WAIT_NONE || !h->sync.has_compared ||
	    daemon_is_draining(h->daemon))
		return;
	if (!m->is_in_pass) {
		if (!m->is_due && m->changes == h->local.service_changes)
			return;
		m->is_in_pass = true;
		m->is_due = m->has_copies = false;
		m->changes = h->local.service_changes;
		m->at = m->stuck = 0;
		buf_reset(&m->id);
		buf_reset(&m->key);
	}
	if (h->shared.mode != SHARING_ON) {
		ask(h, METHOD_Shared_NextReturn,
		    &(struct text){ buf_slice(&m->key) }, on_next_return);
		return;
	}
	/* An instance must not move while a change of it is being saved. */
	m->wait = MOVE_WAIT_TURN;
	m->queued = (struct queued_change){ hand_over_next, h };
	change_queue_add(h, &m->queued);
}

void
on_sharing(struct daemon *d, struct call *, const struct shared_mode *q)
{
	struct healthd *h = d->state;

	h->shared.mode = q->sharing <= SHARING_ENDING ? (enum sharing)q->sharing
						      : SHARING_ON;
	if (!h->shared.is_told && h->shared.mode != SHARING_OFF)
		pushes_hold(h, true);
	h->shared.is_told = true;
	h->shared.move.is_in_pass = false;
	h->shared.move.is_due = true;
	condition_clear(FAULT_SHARING_PARTIAL);
}

void
shared_move_init(struct healthd *h)
{
	struct shared_move *m = &h->shared.move;

	TAILQ_INIT(&m->parked);
	ev_timer_init(&m->again, on_again, 0, 0);
	m->again.data = m;
	ev_timer_init(&m->patience, on_patience, 0, 0);
	m->patience.data = h;
}
