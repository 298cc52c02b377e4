/*
 * A client of the move's simulation. It hosts the real core as
 * catalogd/forward/move.c does, and has two applications: one writes, and one
 * takes a lock.
 */
#include "move_sim.h"

#define KEY_TIMEOUT  (15 * SECOND)
#define CALL_TIMEOUT (8 * SECOND) /* a late call may take longer */

/* The applications ask again in each tick, and they make no blocking reads. So
 * only one effect needs work. */
static void
effects_run(struct client *c, struct mover_effects effects)
{
	if (!effects.starts_over)
		return;
	for (size_t side = 0; side < MOVE_SIDES; side++)
		c->watches[side].id = c->versions[side] = 0;
}

void
client_hear_pool(struct client *c)
{
	const struct mover_pool pool = { .has_successor = true,
		.lists_successor = true,
		.has_old_server = !world.sides[MOVE_OLD_SERVERS].is_down,
		.member_id = LOG_ID,
		.is_member_alive = !world.sides[MOVE_SUCCESSORS].is_down };

	if (c->is_up)
		effects_run(c, mover_on_pool(&c->mover, &pool));
}

void
client_start(struct client *c)
{
	c->is_up = true;
	client_hear_pool(c);
}

/* The tag stays, as gossipd outlives catalogd, and so does the application's
 * lock. Calls that were sent still reach the servers. */
void
client_kill(struct client *c)
{
	c->is_up = false;
	mover_deinit(&c->mover);
	effects_run(c, (struct mover_effects){ .starts_over = true });
	c->writer.id = c->locker.id = 0;
}

static void
ask(struct client *c, struct wait *w, enum move_side side, enum call_kind kind,
    int argument)
{
	int timeout = kind == CALL_KEY ? KEY_TIMEOUT : CALL_TIMEOUT;

	*w = (struct wait){ ++world.last_id, world.now, world.now + timeout,
		kind };
	call_send((struct call){ .id = w->id,
	    .client = c,
	    .side = side,
	    .kind = kind,
	    .argument = argument });
}

/* --- The watches of the keys. --- */

static void
watch_fail(struct client *c, enum move_side side, bool is_denial)
{
	c->watches[side].id = c->versions[side] = 0;
	mover_on_failure(&c->mover, side, SLICE("it has failed"), is_denial);
}

static void
watch_answer(struct client *c, const struct call *call)
{
	if (call->outcome != OUTCOME_YES) {
		watch_fail(c, call->side, call->outcome == OUTCOME_DENIED);
		return;
	}
	c->watches[call->side].id = 0;
	c->versions[call->side] = call->argument;
	effects_run(
	    c, mover_on_key(&c->mover, call->side, slice_of_text(call->key),
		   session_name(call->key_session)));
}

static void
watch_tick(struct client *c, enum move_side side)
{
	struct wait *w = &c->watches[side];

	if (w->id == 0)
		ask(c, w, side, CALL_KEY, c->versions[side]);
	else if (w->ends_at <= world.now)
		watch_fail(c, side, false);
}

/* --- The applications. --- */

static bool
may_send(const struct client *c, const struct wait *w, bool is_write)
{
	struct slice why;

	return (w->id == 0 &&
		mover_verdict(&c->mover, is_write, &why) == MOVER_SEND);
}

static void
writer_answer(struct client *c, const struct call *call)
{
	c->writer.id = 0;
	if (call->outcome != OUTCOME_YES)
		return;
	world.acknowledged.bits[call->argument / 64] |= UINT64_C(1)
							<< call->argument % 64;
	c->written_at = world.now;
	writes_check();
}

static void
locker_answer(struct client *c, const struct call *call)
{
	c->locker.id = 0;
	if (call->kind == CALL_RELEASE || call->outcome == OUTCOME_FAILED)
		return;
	if (call->outcome == OUTCOME_NO) {
		c->session = c->holds_until = 0;
		return;
	}
	world.locks += call->kind == CALL_ACQUIRE;
	c->session = call->argument;
	c->holds_until = c->locker.sent_at + LOCK_TTL;
}

static void
locker_tick(struct client *c)
{
	enum move_side home = mover_home(&c->mover);
	bool may_write = may_send(c, &c->locker, true);

	if (c->session == 0) {
		if (may_write)
			ask(c, &c->locker, home, CALL_ACQUIRE, 0);
	} else if (may_write && draw(3) == 0) {
		ask(c, &c->locker, home, CALL_RELEASE, c->session);
		c->session = c->holds_until = 0;
	} else if (may_send(c, &c->locker, false))
		ask(c, &c->locker, home, CALL_RENEW, c->session);
}

/* --- The host. --- */

void
client_answer(const struct call *call)
{
	struct client *c = call->client;

	if (call->id == c->watches[call->side].id)
		watch_answer(c, call);
	else if (call->id == c->writer.id)
		writer_answer(c, call);
	else if (call->id == c->locker.id)
		locker_answer(c, call);
}

static bool
has_writes(const struct client *c)
{
	return (c->writer.id != 0 ||
		(c->locker.id != 0 && c->locker.kind != CALL_RENEW));
}

void
client_tick(struct client *c)
{
	if (!c->is_up)
		return;
	if (c->writer.ends_at <= world.now)
		c->writer.id = 0;
	if (c->locker.ends_at <= world.now)
		c->locker.id = 0;
	if (draw(4) == 0 && may_send(c, &c->writer, true)) {
		if (world.writes == WRITES_MAX)
			broken("the simulation has too many writes");
		ask(c, &c->writer, mover_home(&c->mover), CALL_WRITE,
		    world.writes++);
	}
	if (draw(SECOND) == 0)
		locker_tick(c);
	if (c->mover.state != MOVER_CLOSED) {
		watch_tick(c, MOVE_OLD_SERVERS);
		watch_tick(c, MOVE_SUCCESSORS);
	}
	if (c->mover.state == MOVER_DRAINING)
		mover_on_writes(&c->mover, has_writes(c));
	text_keep(c->tag, mover_tag(&c->mover, &world.scratch));
}
