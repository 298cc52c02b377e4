/*
 * Moves instances between this server and the cluster. When sharing begins, the
 * server hands over those that the API has registered here. When it ends, the
 * server takes back those that were last registered here.
 *
 * One log entry moves an instance's rows from one node to the other, so the
 * catalog always has it exactly once. Its files are saved before that entry, or
 * deleted after it. A crash can therefore leave a copy in the files, but it
 * loses nothing. The next passes resolve such copies. So that none is listed
 * twice meanwhile, pushes wait for up to MOVE_DEADLINE from when catalogd first
 * says that services are shared. During the move the instance's
 * pushes and the API's changes to it wait.
 */
#include "common/config/own_host.h"
#include "common/log/log.h"
#include "common/metrics/condition.h"
#include "common/model/errors.h"
#include "healthd.h"
#include "healthd/core/deferral.h"
#include "healthd/core/shareable.h"

#define MOVE_DEADLINE  SECONDS(10)
#define ENDING_PAUSE_S 1.0 /* between passes, while instances return */
#define STUCK_PAUSE_S  10.0

static void
ask(struct healthd *h, enum method method, const void *request, answer_fn *done)
{
	h->shared.move.is_open = true;
	edge_ask(h->daemon->edges[DAEMON_catalogd], method,
	    method_rows[method].request, request, MOVE_DEADLINE, done, h);
}

/* --- One move. --- */

static void
move_begin(struct healthd *h, struct slice id)
{
	struct local *l = &h->local;
	struct row *held = table_find(&l->deferred_services, id);

	if (held != NULL) /* it may end before this move does */
		deferral_end(l, (struct deferral *)held);
	buf_reset(&h->shared.move.id);
	buf_put_slice(&h->shared.move.id, id);
	deferral_begin(l, &l->deferred_services, id,
	    instant_add(instant_now(), MOVE_DEADLINE));
}

static void
move_end(struct healthd *h)
{
	struct shared_move *m = &h->shared.move;
	struct row *deferral =
	    table_find(&h->local.deferred_services, buf_slice(&m->id));
	struct parked *p;

	m->is_open = false;
	if (deferral != NULL)
		deferral_end(&h->local, (struct deferral *)deferral);
	while ((p = TAILQ_FIRST(&m->parked)) != NULL) {
		parked_remove(p);
		p->handler(h->daemon, p->call, p->request);
	}
}

static void
move_fail(struct healthd *h, struct slice why)
{
	struct shared_move *m = &h->shared.move;

	m->stuck++;
	log_warn("agent",
	    h->shared.mode == SHARING_ON
		? "Service could not be given to the cluster"
		: "Service could not be taken back from the cluster",
	    "service=%s error=\"%.*s\"", buf_text(&m->id),
	    SLICE_ARGS(error_cause(why)));
}

static void
own_copy_drop(struct healthd *h)
{
	struct slice id = buf_slice(&h->shared.move.id);
	struct buf why = { 0 };

	if (persist_drop_service(&h->persist, id, &why) != ERR_OK)
		move_fail(h, buf_slice(&why));
	else if (local_service_find(&h->local, id) != NULL)
		local_deregister_service(&h->local, id);
	buf_deinit(&why);
}

static bool
is_done(const struct answer *answer)
{
	struct arena arena = { 0 };
	struct boolean reply;
	bool is_valid = answer->err == ERR_OK &&
			type_decode_all(&boolean_type, answer->body, &arena,
			    &reply) == ERR_OK;

	arena_deinit(&arena);
	return (is_valid && reply.value);
}

static struct slice
service_of_check(const struct local *l, struct slice check_id)
{
	const struct local_check *c = local_check_find(l, check_id);

	return (c != NULL ? c->check.service_id : SLICE(""));
}

/* Returns the ID of the service that a call of the API changes. */
static struct slice
subject_of(const struct local *l, enum method method, const void *request)
{
	const struct agent_register_service *service = request;
	const struct agent_maintenance *maintenance = request;
	const struct agent_register_check *check = request;
	const struct agent_check_update *update = request;
	const struct agent_id *removal = request;

	switch (method) {
	case METHOD_Agent_RegisterService:
		return (slice_or(service->service.id, service->service.name));
	case METHOD_Agent_DeregisterService:
		return (removal->id);
	case METHOD_Agent_ServiceMaintenance:
		return (maintenance->service_id);
	case METHOD_Agent_RegisterCheck:
		return (check->check.service_id);
	case METHOD_Agent_DeregisterCheck:
		return (service_of_check(l, removal->id));
	default:
		return (service_of_check(l, update->check_id));
	}
}

bool
shared_move_parks(
    struct healthd *h, struct call *call, const void *request, call_fn *handler)
{
	struct shared_move *m = &h->shared.move;

	if (!m->is_open || m->id.size == 0 ||
	    !slice_equal(subject_of(&h->local, call->method, request),
		buf_slice(&m->id)))
		return (false);
	parked_add(&m->parked, call, request, handler);
	return (true);
}

/* --- Passes. --- */

static void
on_again(struct ev_loop *loop UNUSED, ev_timer *w, int events UNUSED)
{
	struct shared_move *m = w->data;

	m->is_due = true;
}

static bool
could_move(const struct healthd *h, const struct local_service *s)
{
	return (shareable_service(&h->local, s) &&
		!own_host_is(h->daemon->config, s->service.address));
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
		    "%zu of its instances could not move", m->stuck);
	else
		condition_clear(FAULT_SHARING_PARTIAL);
	ev_timer_stop(h->daemon->loop, &m->again);
	ev_timer_set(
	    &m->again, m->stuck > 0 ? STUCK_PAUSE_S : ENDING_PAUSE_S, 0);
	if (m->stuck > 0 || h->shared.mode == SHARING_ENDING)
		ev_timer_start(h->daemon->loop, &m->again);
}

/* --- Handing over. --- */

static void
on_adopted(void *arg, const struct answer *answer)
{
	struct healthd *h = arg;

	if (is_done(answer)) {
		log_info("agent", "Service belongs to the cluster now",
		    "service=%s", buf_text(&h->shared.move.id));
		own_copy_drop(h);
	} else if (answer->err != ERR_OK) {
		move_fail(h, answer->text);
	}
	move_end(h);
}

/* The table may change between two moves. That makes another pass due, which
 * finds the rows that this one has skipped. */
static void
hand_over_next(struct healthd *h)
{
	struct shared_move *m = &h->shared.move;
	const struct local *l = &h->local;

	while (m->at < l->services.count) {
		struct local_service *s = (void *)l->services.rows[m->at++];
		struct shared_request request = { .write.token = s->token,
			.entry = {
			    .op = SLICE("adopt"), .server = l->config.node } };
		struct arena arena = { 0 };

		if (!could_move(h, s))
			continue;
		shareable_of_service(l, s, &arena, &request.entry);
		move_begin(h, s->row.id);
		ask(h, METHOD_Shared_Apply, &request, on_adopted);
		arena_deinit(&arena);
		return;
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
		log_info("agent", "Service belongs to this agent again",
		    "service=%s", buf_text(&h->shared.move.id));
	else if (answer->err != ERR_OK)
		move_fail(h, answer->text);
	else if (h->shared.move.has_arrived)
		own_copy_drop(h);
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
		    "another service of this agent has its ID"));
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
			    "it has a check that is never shared"));
	}
	return (ERR_OK);
}

/* The entry that follows puts the rows into the catalog, so they need no push.
 * That matters with ACLs, because the instance's token is not known. */
static enum err
own_copy_add(
    struct healthd *h, const struct shared_instance *from, struct buf *why)
{
	struct local *l = &h->local;
	struct arrivals arrivals;
	struct local_check *c;
	enum err err;

	local_prepare_copy(l, from, &arrivals);
	if ((err = persist_arrivals(&h->persist, &arrivals, why)) != ERR_OK) {
		arrivals_deinit(&arrivals);
		return (err);
	}
	local_arrive(l, &arrivals, instant_now());
	local_service_assume_synced(l, local_service_find(l, from->id));
	for (size_t i = 0; (c = local_check_of(l, from->id, i)) != NULL; i++)
		if (!c->mark.is_deleted)
			local_check_assume_synced(l, c);
	return (ERR_OK);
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
take_back(struct healthd *h, const struct shared_instance *from)
{
	const struct shared_request request = { .entry.service = from->service,
		.entry.server = h->local.config.node };
	struct shared_move *m = &h->shared.move;
	struct buf why = { 0 };

	move_begin(h, from->id);
	m->has_arrived = needs_copy(h, from->id);
	if (conflicts_check(&h->local, from, &why) == ERR_OK &&
	    (!m->has_arrived || own_copy_add(h, from, &why) == ERR_OK)) {
		ask(h, METHOD_Shared_Release, &request, on_released);
	} else {
		move_fail(h, buf_slice(&why));
		move_end(h);
	}
	buf_deinit(&why);
}

static void
on_next_return(void *arg, const struct answer *answer)
{
	struct healthd *h = arg;
	struct arena arena = { 0 };
	struct shared_instance reply;

	move_end(h);
	if (answer->err == ERR_OK &&
	    type_decode_all(&shared_instance_type, answer->body, &arena,
		&reply) == ERR_OK &&
	    reply.id.size > 0)
		take_back(h, &reply);
	else
		pass_end(h);
	arena_deinit(&arena);
}

/* --- The turn. --- */

/* After a restart the statuses of the checks are known only once the agent has
 * compared them with the catalog. */
void
shared_move_turn(struct healthd *h)
{
	struct shared_move *m = &h->shared.move;

	if (!h->shared.is_told || h->shared.mode == SHARING_OFF || m->is_open ||
	    !h->sync.has_compared || daemon_is_draining(h->daemon))
		return;
	if (!m->is_in_pass) {
		if (!m->is_due && m->changes == h->local.service_changes)
			return;
		m->is_in_pass = true;
		m->is_due = false;
		m->changes = h->local.service_changes;
		m->at = m->stuck = 0;
		buf_reset(&m->id);
	}
	if (h->shared.mode == SHARING_ON)
		hand_over_next(h);
	else
		ask(h, METHOD_Shared_NextReturn,
		    &(struct text){ buf_slice(&m->id) }, on_next_return);
}

void
on_sharing(struct daemon *d, struct call *call UNUSED, const void *request)
{
	const struct shared_mode *q = request;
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
}
