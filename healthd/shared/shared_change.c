/* Carries a change to the leader or the agent's table; see shared_change.h. */
#include "common/ipc/mark.h"
#include "common/ipc/status.h"
#include "common/model/errors.h"
#include "common/model/outage_texts.h"
#include "healthd/own_change.h"

/* catalogd holds a request for 7 s while there is no leader. */
#define CHANGE_DEADLINE SECONDS(10)
#define CHANGE_TRIES	3

#define STATUS_CONFLICT 409
#define STATUS_TOO_MANY 429

/* --- The agent's own table. --- */

static struct id_owner
owner_now(const struct change *c)
{
	return (id_owner_of(&c->healthd->local, c->subject.sender,
	    c->subject.is_check, c->subject.id));
}

bool
change_claim(struct change *c)
{
	struct id_owner owner = owner_now(c);
	enum grant_answer right;

	c->owner = owner.kind;
	if (owner.kind == ID_OWNER_NONE || owner.kind == ID_OWNER_BARRED)
		return (true);
	right = grant_ask(c->subject.grant, owner.name);
	if (right == GRANT_ASKED)
		return (false); /* the call is answered, and has freed `c` */
	c->may_write_own = right == GRANT_YES;
	if (right == GRANT_NO)
		c->owner = ID_OWNER_FOREIGN;
	return (true);
}

static bool
has_entry(enum id_owner_kind owner)
{
	return (owner == ID_OWNER_CALLER || owner == ID_OWNER_UNCLEAR ||
		owner == ID_OWNER_FOREIGN);
}

bool
change_restarts(struct change *c)
{
	struct healthd *h = c->healthd;

	if (shared_move_parks(h, c->call, c->request, c->restart))
		return (true);
	if (!has_entry(c->owner) || has_entry(owner_now(c).kind))
		return (false);
	c->restart(h->daemon, c->call, c->request);
	return (true);
}

/* The agent's table has room for only one service with an ID. The token is
 * judged first, so that the refusal tells a stranger nothing. */
static void
registration_refuse(struct change *c)
{
	const struct agent_register_service *q = c->request;

	if (grant_has_name(c->subject.grant, q->service.name))
		call_fail_status(c->call, STATUS_CONFLICT,
		    arena_printf(&c->call->arena,
			"Another service on this server already has the ID "
			"\"%.*s\". Choose another ID: this instance cannot be "
			"stored as a shared instance (which all servers "
			"manage), so its ID must be unique on this server.",
			SLICE_ARGS(c->subject.id)));
}

/* Refuses a change that finds the queue full, and otherwise calls `begin` in
 * its turn. */
static void
change_enqueue(struct change *c, void (*begin)(void *))
{
	struct healthd *h = c->healthd;
	struct call *call = c->call;

	if (!change_queue_has_room(&h->changes, call->body.size)) {
		call_fail_status(call, STATUS_TOO_MANY,
		    arena_printf(&call->arena,
			"%sToo many changes to services and checks are waiting "
			"to be written to the data directory "
			"(CHANGES_WAITING_MAX is %d, CHANGES_WAITING_BYTES_MAX "
			"is %d)",
			c->has_taken_effect
			    ? "The change has taken effect, but is not saved, "
			      "so a restart may undo it. "
			    : "",
			CHANGES_WAITING_MAX, CHANGES_WAITING_BYTES_MAX));
		return;
	}
	c->departures = h->shared.move.departures;
	c->queued = (struct queued_change){ begin, c, call->body.size };
	change_queue_add(h, &c->queued);
}

/* A caller that is barred from an entry gets the answer of an agent that has
 * nothing. */
static bool
is_barred(const struct change *c)
{
	return (c->may_be_shared && owner_now(c).kind == ID_OWNER_BARRED);
}

/* Returns true if the call has been started again, because its entry has begun
 * to move while the call was queued. An entry that was merely deregistered is
 * no reason, since the call would lose its place. */
static bool
follows_move(struct change *c)
{
	struct healthd *h = c->healthd;

	if (c->subject.id.size == 0 ||
	    (c->has_removed && !has_entry(owner_now(c).kind)))
		return (false);
	if (c->departures == h->shared.move.departures)
		return (shared_move_parks(h, c->call, c->request, c->restart));
	return (change_restarts(c));
}

static void
keep_begin(void *arg)
{
	struct change *c = arg;
	struct local *own = &c->healthd->local;
	struct local nothing = { .config = own->config };
	const struct own_steps *steps = &own_steps[c->call->method];

	if (follows_move(c))
		return;
	if (!is_barred(c))
		steps->in_turn(c, own);
	else if (c->call->method == METHOD_Agent_RegisterService)
		registration_refuse(c);
	else
		steps->in_turn(c, &nothing);
}

void
change_keep(struct change *c)
{
	struct local *own = &c->healthd->local;
	struct local nothing = { .config = own->config };
	const struct own_steps *steps = &own_steps[c->call->method];

	if (steps->at_once == NULL ||
	    steps->at_once(c, is_barred(c) ? &nothing : own))
		change_enqueue(c, keep_begin);
}

/* --- Asking the leader. --- */

static answer_fn on_changed;

static void
change_ask(struct change *c)
{
	c->tries++;
	edge_ask_bytes(c->healthd->daemon->edges[DAEMON_catalogd], c->method,
	    c->body, CHANGE_DEADLINE, on_changed, c);
}

void
change_send(struct change *c, enum method method, const void *request)
{
	struct buf plain = {}, marked = {};

	type_encode_any(method_rows[method].request, request, &plain);
	mark_append(&marked, buf_slice(&plain), MARK_WHY, SLICE("yes"));
	mark_pass_on(&marked, c->call->body);
	buf_deinit(&plain);
	c->method = method;
	c->body = arena_take(&c->call->arena, &marked);
	change_ask(c);
}

void
change_apply(struct change *c, struct shared_entry entry)
{
	entry.server = c->healthd->local.config.node;
	entry.caller = c->caller;
	entry.is_caller_local = c->subject.sender->is_local;
	change_send(c, METHOD_Shared_Apply,
	    &(struct shared_request){
		.entry = entry, .write.token = c->subject.token });
}

/* Returns whether the leader may have failed during a call. All these changes
 * can be repeated without harm, so its successor is asked. */
static bool
is_interrupted(const struct answer *answer)
{
	return (answer->err == ERR_TIMEOUT || answer->err == ERR_PEER_GONE ||
		error_is_interruption(answer->text));
}

static void
on_replaced_removed(void *arg, enum persist_end end, struct slice why)
{
	struct change *c = arg;
	struct healthd *h = c->healthd;
	struct local_service *own =
	    local_service_find(&h->local, c->subject.id);

	if (!own_change_is_saved(c, end, why))
		return;
	if (own != NULL)
		shared_move_depart(h, own);
	own_change_answer(c);
}

static void
replaced_remove(void *arg)
{
	struct change *c = arg;

	persist_remove(&c->healthd->persist, SAVED_KIND_SERVICE, c->subject.id,
	    on_replaced_removed, c);
}

static void
change_finish(struct change *c)
{
	if (!c->replaces_own ||
	    local_service_find(&c->healthd->local, c->subject.id) == NULL)
		call_answer(c->call, &empty_type, &(struct empty){});
	else if (c->call->method == METHOD_Agent_RegisterService)
		change_enqueue(c, replaced_remove);
	else
		change_keep(c);
}

/* Returns whether a call goes on with the agent's entry after the leader has
 * failed it. The token may be meant for that entry. And the agent's own checks
 * must get their heartbeats while there is no leader. */
static bool
survives(const struct change *c, struct slice error)
{
	if (sharing_is_unsupported(error))
		return (true);
	if (!c->may_write_own || !has_entry(c->owner) ||
	    c->call->method == METHOD_Agent_RegisterService)
		return (false);
	return (error_is_denial(error) ||
		c->call->method == METHOD_Agent_UpdateCheck);
}

/* A removal that finds nothing at its second try has worked at its first,
 * unless it may mean the agent's entry. */
static bool
was_removed(const struct change *c)
{
	return (method_rows[c->call->method].request == &agent_id_type &&
		c->tries > 1 && !has_entry(c->owner));
}

/* Go on with the agent's own table, since the leader has not taken a change. */
static void
unshared_continue(struct change *c)
{
	if (!change_restarts(c))
		change_keep(c);
}

static void
on_changed(void *arg, const struct answer *answer)
{
	struct change *c = arg;
	struct boolean is_done = { false };

	if (answer->err != ERR_OK && is_interrupted(answer) &&
	    c->tries < CHANGE_TRIES && !call_is_orphan(c->call)) {
		change_ask(c);
	} else if (answer->err != ERR_OK && !survives(c, answer->text)) {
		call_fail_text(c->call, error_cause(answer->text));
	} else if (answer->err == ERR_OK &&
		   type_decode_all(&boolean_type, answer->body, &c->call->arena,
		       &is_done) != ERR_OK) {
		call_fail(c->call, OUTAGE_BAD_LEADER_RESPONSE);
	} else if (is_done.value || was_removed(c)) {
		change_finish(c);
	} else if (answer->err == ERR_OK && !has_entry(c->owner) &&
		   c->call->method != METHOD_Agent_RegisterService) {
		change_hint(c, unshared_continue);
	} else {
		unshared_continue(c);
	}
}
