/*
 * The upstream server: the first of the agent's list, which feeds all views.
 * One pulse is always open there. upstream_step() makes every transition:
 *
 *	IDLE     NEEDED         OPEN, without waiting for a pulse
 *	PROBING  PULSE          OPEN, and the views call it; BACKOFF if it is
 *				behind and another is yet to be tried
 *	OPEN     PULSE          BACKOFF if it is behind; PROBING if another is
 *				first, or if it has long been without a leader
 *	OPEN     FLOOR_MISSED   BACKOFF
 *	either   PULSE          IDLE if no view is left
 *	either   FAILED, LINK_LOST, PULSE_LATE
 *				BACKOFF
 *	either   UNSUPPORTED    PROBING; IDLE if the next lacks views too
 *	BACKOFF  TIMER, SIGN_OF_LIFE, WRITE_DONE
 *				PROBING
 *
 * Outage  begins when no current server has been heard for a second. Reads then
 *	   stop waiting for one: stale ones get what is known, with its age
 * Rest    without a leader all servers are behind. So after one round in vain
 *	   the agent stays where it is for a while
 * Tests   tests/sim/views_sim.c
 */
#include <assert.h>

#include "host.h"

#define PULSE_WAIT SECONDS(2)
#define PULSE_LATE SECONDS(2) /* what a reply may take beyond its wait */
/* Longer than a planned restart of a daemon, and than an election after one. */
#define GRACE		SECONDS(1)
#define REST		SECONDS(3)
#define RESPITE		SECONDS(2)
#define CROWDED_TIMES	3
#define RETRY_FIRST_MS	16U
#define RETRY_DOUBLINGS 6U
#define NO_TIME		((struct instant){ 0 })

/* --- What the agent's answers say. --- */

bool
upstream_is_out(const struct follow *f)
{
	return (f->upstream.outage != OUTAGE_NONE &&
		f->upstream.respite_until.ns == 0);
}

bool
upstream_has_leader(const struct follow *f)
{
	return (f->upstream.standing == STANDING_CURRENT &&
		f->upstream.outage == OUTAGE_NONE);
}

/* Without a server, nobody would say that a token has lost its rights. */
struct instant
upstream_heard(const struct follow *f)
{
	if (f->upstream.outage == OUTAGE_UNREACHABLE &&
	    f->options.denies_when_down)
		return (NO_TIME);
	return (f->upstream.heard);
}

bool
upstream_is_hopeless(const struct follow *f)
{
	return (f->upstream.outage == OUTAGE_UNREACHABLE &&
		!f->upstream.has_sign_of_life);
}

/* --- Choosing and leaving a server. --- */

static void
pulse_ask(struct follow *f, struct duration wait)
{
	struct upstream_server *u = &f->upstream;
	/* If all servers are late, they may be greeting a crowd of agents. */
	bool is_crowded = wait.ns == 0 && u->failures >= host_servers(f).count;
	int64_t late = PULSE_LATE.ns * (is_crowded ? CROWDED_TIMES : 1);

	assert(u->pulse == 0);
	u->pulse = host_call_pulse(f, wait, NANOSECONDS(wait.ns + late));
}

/* Cancel all calls to the server. */
static void
leave(struct follow *f, struct instant now)
{
	struct upstream_server *u = &f->upstream;

	host_call_cancel(f, u->pulse);
	u->pulse = 0;
	u->state = UPSTREAM_BACKOFF;
	confirmations_cancel(f);
	cached_views_step(f, VIEW_ON_LEFT, now);
}

static void
stop(struct follow *f)
{
	struct upstream_server *u = &f->upstream;

	assert(u->pulse == 0);
	u->state = UPSTREAM_IDLE;
	u->heard = u->overdue = NO_TIME;
	u->silent_since = u->stale_since = INSTANT_NEVER;
	u->standing = STANDING_LEADERLESS;
	u->failures = 0;
}

/* Leave the server. Each is tried at once, and then the pauses grow. */
static void
back_off(struct follow *f, struct instant now)
{
	struct upstream_server *u = &f->upstream;
	size_t count = host_servers(f).count;
	struct duration pause = { 0 };

	leave(f, now);
	u->overdue = NO_TIME;
	if (++u->failures >= count) {
		size_t beyond = u->failures - count;

		pause = host_jitter(
		    f, MILLISECONDS(RETRY_FIRST_MS << (beyond < RETRY_DOUBLINGS
							   ? beyond
							   : RETRY_DOUBLINGS)));
	}
	u->retry_at = instant_add(now, pause);
}

static void
fail(struct follow *f, struct slice why, struct instant now)
{
	struct upstream_server *u = &f->upstream;

	buf_reset(&u->why);
	buf_put_slice(&u->why, why);
	u->has_sign_of_life = false;
	u->silent_since = instant_min(u->silent_since, now);
	back_off(f, now);
}

static void
choose(struct follow *f, enum upstream_state next, struct instant now)
{
	struct server_list servers = host_servers(f);

	if (servers.count == 0)
		fail(f, SLICE("No known Consul servers"), now);
	else if (!servers.first_has_views) {
		stop(f);
		cached_views_step(f, VIEW_ON_END, now);
	} else {
		host_upstream_choose(f);
		f->upstream.state = next;
		f->upstream.chosen_at = now;
		pulse_ask(f, SECONDS(0));
	}
}

static void
move_to_first(struct follow *f, struct instant now)
{
	leave(f, now);
	choose(f, UPSTREAM_PROBING, now);
}

/* The server is behind. Returns true if it was left. */
static bool
leave_for_better(struct follow *f, struct instant now)
{
	struct upstream_server *u = &f->upstream;
	size_t count = host_servers(f).count;

	if (u->state == UPSTREAM_PROBING && u->failures + 1 >= count) {
		u->rest_until = instant_add(now, REST);
		return (false);
	}
	if (u->state == UPSTREAM_OPEN &&
	    (count < 2 || instant_before(now, u->rest_until)))
		return (false);
	host_upstream_demote(f, SLICE("the server lags"));
	back_off(f, now);
	return (true);
}

/* --- What the server says. --- */

/* Note a ticket. It says nothing of the age of an outdated view. */
static void
hear(struct follow *f, const struct view_ticket *t, enum standing standing,
    struct instant now)
{
	struct upstream_server *u = &f->upstream;
	int64_t lag = t->meta.last_contact.ns;

	u->standing = standing;
	u->replied_at = now;
	u->silent_since = INSTANT_NEVER;
	u->stale_since = standing == STANDING_CURRENT
			     ? INSTANT_NEVER
			     : instant_min(u->stale_since, now);
	u->overdue = NO_TIME;
	if (f->outdated_count > 0)
		return;
	if (lag >= 0 && lag < now.ns - u->heard.ns)
		u->heard.ns = now.ns - lag;
	if (standing == STANDING_CURRENT)
		u->overdue = instant_add(
		    now, NANOSECONDS(PULSE_WAIT.ns + PULSE_LATE.ns));
}

/* A server of release 13 or earlier does not say that it is behind, but it may
 * have missed a floor. */
static enum standing
standing_in_pulse(const struct upstream_server *u, const struct view_ticket *t)
{
	if (t->is_behind && t->leader.size > 0)
		return (STANDING_BEHIND);
	if (t->is_behind || !t->meta.known_leader)
		return (STANDING_LEADERLESS);
	return (t->applied < u->missed ? STANDING_BEHIND : STANDING_CURRENT);
}

/* Returns true if the list has another first server. One that has long been
 * without a leader may be cut off, so it loses that place. */
static bool
is_superseded(struct follow *f, struct instant now)
{
	const struct upstream_server *u = &f->upstream;
	struct server_list servers;

	if (u->outage == OUTAGE_LEADERLESS &&
	    instant_since(now, u->chosen_at).ns > REST.ns)
		host_upstream_demote(f, SLICE("the server has no leader"));
	servers = host_servers(f);
	return (servers.count > 0 && !servers.first_is_upstream);
}

static void
on_pulse(struct follow *f, const struct view_ticket *t, struct instant now)
{
	struct upstream_server *u = &f->upstream;
	bool was_open = u->state == UPSTREAM_OPEN;
	enum standing before = u->standing;
	bool is_catching_up;

	(void)seen_hear(f, t, FROM_ANY_SERVER, now);
	hear(f, t, standing_in_pulse(u, t), now);
	/* Right after an election, each follower is behind for a moment. */
	is_catching_up = was_open && before == STANDING_LEADERLESS &&
			 u->standing == STANDING_BEHIND;
	if (was_open)
		u->failures = 0;
	if (f->view_count == 0) {
		leave(f, now);
		stop(f);
	} else if (t->is_behind && !is_catching_up && leave_for_better(f, now))
		return;
	else if (was_open && is_superseded(f, now))
		move_to_first(f, now);
	else {
		u->state = UPSTREAM_OPEN;
		pulse_ask(f, PULSE_WAIT);
	}
}

/* Only pulses lead here, so a view that rests makes at most one call for each
 * of them. */
static void
acl_change_tell(struct follow *f, struct instant now)
{
	uint64_t change = f->seen.changed[f->options.acl_bucket];

	if (f->upstream.acl_change == change)
		return;
	f->upstream.acl_change = change;
	cached_views_step(f, VIEW_ON_ACL, now);
}

/* Only a pulse shows that a server has caught up. */
static void
on_reply(struct follow *f, const struct view_ticket *t, struct instant now)
{
	enum standing standing =
	    t->meta.known_leader ? STANDING_CURRENT : STANDING_LEADERLESS;

	if (f->upstream.standing == STANDING_BEHIND)
		standing = STANDING_BEHIND;
	hear(f, t, standing, now);
}

static void
on_floor_missed(struct follow *f, struct upstream_input in, struct instant now)
{
	struct upstream_server *u = &f->upstream;
	struct instant heard = u->heard;

	if (!in.ticket->meta.known_leader) {
		on_reply(f, in.ticket, now);
		return;
	}
	if (in.floor > u->missed)
		u->missed = in.floor;
	hear(f, in.ticket, STANDING_BEHIND, now);
	u->heard = heard;
	(void)leave_for_better(f, now);
}

/* A server that answers other calls is busy, and leaving it would add work. */
static void
on_pulse_late(struct follow *f, struct instant now)
{
	const struct slice why = SLICE("the server does not answer");
	struct upstream_server *u = &f->upstream;

	if (u->state == UPSTREAM_OPEN &&
	    instant_since(now, u->replied_at).ns < PULSE_LATE.ns) {
		pulse_ask(f, SECONDS(0));
		return;
	}
	host_upstream_demote(f, why);
	fail(f, why, now);
}

/* A write has succeeded, so there is a leader, and the next read must wait for
 * a server that shows the write. */
static void
respite_begin(struct follow *f, struct instant now)
{
	f->upstream.respite_until = instant_add(now, RESPITE);
	if (f->upstream.state == UPSTREAM_OPEN &&
	    !host_servers(f).first_is_upstream)
		move_to_first(f, now);
}

/* --- Transitions. --- */

static enum outage
outage_at(const struct upstream_server *u, struct instant now)
{
	if (!instant_before(now, instant_add(u->silent_since, GRACE)))
		return (OUTAGE_UNREACHABLE);
	if (instant_before(now, instant_add(u->stale_since, GRACE)))
		return (OUTAGE_NONE);
	return (u->standing == STANDING_BEHIND ? OUTAGE_LAGGING
					       : OUTAGE_LEADERLESS);
}

static struct instant
timer_of(const struct upstream_server *u)
{
	struct instant at =
	    u->state == UPSTREAM_BACKOFF ? u->retry_at : INSTANT_NEVER;

	if (u->outage != OUTAGE_UNREACHABLE)
		at = instant_min(at, instant_add(u->silent_since, GRACE));
	if (u->outage == OUTAGE_NONE)
		at = instant_min(at, instant_add(u->stale_since, GRACE));
	return (
	    u->respite_until.ns != 0 ? instant_min(at, u->respite_until) : at);
}

static void
invariants_check(const struct follow *f)
{
	const struct upstream_server *u = &f->upstream;

	assert((u->pulse != 0) ==
	       (u->state == UPSTREAM_PROBING || u->state == UPSTREAM_OPEN));
	assert(u->state != UPSTREAM_IDLE || f->view_count == 0);
	assert(u->state != UPSTREAM_IDLE || u->outage == OUTAGE_NONE);
	assert(u->state == UPSTREAM_OPEN || LIST_EMPTY(&f->confirmations));
	assert(u->overdue.ns == 0 || upstream_has_leader(f));
	assert(f->outdated_count <= f->view_count);
}

/* Let time take effect, and tell the host and the views what has changed. */
static void
settle(struct follow *f, enum upstream_state before, struct instant now)
{
	struct upstream_server *u = &f->upstream;
	enum outage outage = u->outage;
	bool was_out = upstream_is_out(f);

	u->outage = outage_at(u, now);
	if (!instant_before(now, u->respite_until))
		u->respite_until = NO_TIME;
	invariants_check(f);
	host_upstream_publish(f, timer_of(u));
	if (before == UPSTREAM_PROBING && u->state == UPSTREAM_OPEN)
		cached_views_step(f, VIEW_ON_OPENED, now);
	if (u->outage != OUTAGE_NONE &&
	    (u->outage != outage || was_out != upstream_is_out(f)))
		cached_views_step(f, VIEW_ON_OUTAGE, now);
}

void
upstream_step(struct follow *f, struct upstream_input in, struct instant now)
{
	struct upstream_server *u = &f->upstream;
	enum upstream_state before = u->state;

	switch (in.event) {
	case UPSTREAM_NEEDED:
		if (before == UPSTREAM_IDLE)
			choose(f, UPSTREAM_OPEN, now);
		break;
	case UPSTREAM_PULSE:
		on_pulse(f, in.ticket, now);
		acl_change_tell(f, now);
		break;
	case UPSTREAM_REPLY:
		assert(before == UPSTREAM_OPEN);
		on_reply(f, in.ticket, now);
		break;
	case UPSTREAM_FLOOR_MISSED:
		assert(before == UPSTREAM_OPEN);
		on_floor_missed(f, in, now);
		break;
	case UPSTREAM_PULSE_LATE:
		on_pulse_late(f, now);
		break;
	case UPSTREAM_FAILED:
		host_upstream_demote(f, in.why);
		fail(f, in.why, now);
		break;
	case UPSTREAM_LINK_LOST:
		fail(f, in.why, now);
		break;
	case UPSTREAM_UNSUPPORTED:
		host_upstream_exclude(f);
		move_to_first(f, now);
		break;
	case UPSTREAM_WRITE_DONE:
	case UPSTREAM_SIGN_OF_LIFE:
		if (in.event == UPSTREAM_WRITE_DONE && upstream_is_out(f))
			respite_begin(f, now);
		u->has_sign_of_life = u->outage == OUTAGE_UNREACHABLE;
		if (u->state == UPSTREAM_BACKOFF)
			choose(f, UPSTREAM_PROBING, now);
		break;
	case UPSTREAM_TIMER:
		if (before == UPSTREAM_BACKOFF &&
		    !instant_before(now, u->retry_at))
			choose(f, UPSTREAM_PROBING, now);
		break;
	}
	settle(f, before, now);
}

void
follow_init(struct follow *f, struct follow_options options)
{
	assert(options.acl_bucket < FOLLOW_BUCKETS);
	f->options = options;
	TAILQ_INIT(&f->unconfirmed);
	/* The last catalogd may have acknowledged some. */
	for (enum realm i = 0; i < REALM_COUNT; i++)
		f->seen.writes[i] = 1;
	stop(f);
}
