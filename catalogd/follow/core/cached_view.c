/*
 * One view: the reply to one request and token, which the upstream server keeps
 * current. While that server is open, each view that neither rests nor is
 * bypassed has one call there. cached_view_step() makes every transition:
 *
 *	any with a call       REPLY    RECEIVED, while its reads take the reply;
 *				       then WATCHING. If the server has missed
 *				       the floor: LOADING or OUTDATED. If nobody
 *				       reads the changes: RESTING
 *	RECEIVED, WATCHING    WANTED   REFRESHING
 *	RESTING               WANTED   REFRESHING; OUTDATED without a server
 *	RESTING               REPLY    the same; REFRESHING if it names other
 *				       rights
 *	WATCHING, REFRESHING  LEFT     OUTDATED
 *	LOADING, OUTDATED     OPENED   the same, with a call
 *	any                   RESET    LOADING; a bypassed view ends
 *	any                   REFUSAL  BYPASSED, until it ends by its timer
 *
 * Order  a call names the entry of the view's reply as its floor, so no server
 *	  can take a view back
 * Rest   a change ends the cached answers, so the next read reaches the view.
 *If changes keep coming for UNREAD_LASTS without one, the view rests: it keeps
 *its reply for an outage, and the next read refreshes it. After a change of
 *ACLs it asks for the rights of its token, so that it keeps nothing that the
 *token may no longer read End    httpd and dnsd answer from their caches
 *unseen. So those answers are ended once in views.idle_time, and a view that no
 *read has reached by the next time ends. It also ends when its token expires
 * Tests  tests/sim/views_sim.c
 */
#include <assert.h>

#include "host.h"

#define REFUSAL_LASTS SECONDS(10)
#define UNREAD_LASTS  SECONDS(10)
#define DOUBT_LASTS   MILLISECONDS(1500)

static void
state_set(struct follow *f, struct cached_view *v, enum view_state state)
{
	f->outdated_count -= v->state == VIEW_OUTDATED;
	f->outdated_count += state == VIEW_OUTDATED;
	v->state = state;
}

static void
timer_set(struct follow *f, struct cached_view *v)
{
	host_view_timer(
	    f, v, instant_before(v->expires, v->idles) ? v->expires : v->idles);
}

/* --- Calls. --- */

static void
call_cancel(struct follow *f, struct cached_view *v)
{
	host_call_cancel(f, v->call);
	v->call = 0;
}

static void
rights_ask(struct follow *f, struct cached_view *v)
{
	v->floor = f->seen.changed[f->options.acl_bucket];
	if (v->floor > v->rights_at)
		v->call = host_call_rights(f, v, v->floor);
}

/* Make the call that the state needs. Without a leader, the server may never
 * get as far as others were, so only the view's own entry is asked for. */
static void
call_make(struct follow *f, struct cached_view *v)
{
	struct view_wish wish = { .follows = true,
		.waits = v->state == VIEW_WATCHING,
		.digest = v->ticket.digest,
		.floor = v->ticket.applied };
	bool is_leaderless =
	    upstream_is_out(f) && f->upstream.outage == OUTAGE_LEADERLESS;

	if (f->upstream.state != UPSTREAM_OPEN || v->state == VIEW_BYPASSED ||
	    v->call != 0)
		return;
	if (v->state == VIEW_RESTING) {
		rights_ask(f, v);
		return;
	}
	if (!wish.waits && !is_leaderless && f->seen.floor > wish.floor)
		wish.floor = f->seen.floor;
	v->floor = wish.floor;
	v->call = host_call_view(f, v, &wish);
}

/* Ask for the present state, unless that has been done. */
static void
refresh(struct follow *f, struct cached_view *v)
{
	if (v->state != VIEW_WATCHING && v->state != VIEW_RECEIVED &&
	    v->state != VIEW_RESTING)
		return;
	call_cancel(f, v);
	state_set(f, v,
	    f->upstream.state == UPSTREAM_OPEN ? VIEW_REFRESHING
					       : VIEW_OUTDATED);
}

/* The call has brought no reply. In an outage, reads wait for only one attempt
 * to end a rest. */
static void
outdate(struct follow *f, struct cached_view *v, struct instant now)
{
	if (!cached_view_has_reply(v) || v->state == VIEW_RESTING)
		return;
	state_set(f, v, VIEW_OUTDATED);
	if (cached_view_has_rested(v) && upstream_is_out(f))
		reads_step(f, v, now);
}

/* --- Resting. --- */

/* The reply has changed while no read waited. A rest begins only while `heard`
 * is the time of this reply, since that becomes the age of the view. */
static void
unread_change_note(struct follow *f, struct cached_view *v, struct instant now)
{
	if (instant_before(now, v->unread_since))
		v->unread_since = now;
	if (!v->may_rest || !upstream_has_leader(f) || f->outdated_count > 0 ||
	    f->upstream.heard.ns == 0 ||
	    instant_since(now, v->unread_since).ns < UNREAD_LASTS.ns)
		return;
	v->rested_at = f->upstream.heard;
	state_set(f, v, VIEW_RESTING);
}

/* A leader ignores a floor that it lacks, so asking again would be in vain. */
static void
on_rights(struct follow *f, struct cached_view *v, const struct view_ticket *t)
{
	assert(v->call == 0);
	if (t->is_behind)
		return;
	v->rights_at = v->floor;
	if (t->rights != v->ticket.rights)
		refresh(f, v);
}

/* --- Losing the reply. --- */

static void
clear(struct follow *f, struct cached_view *v, enum view_state state)
{
	call_cancel(f, v);
	state_set(f, v, state);
	arena_deinit(&v->arena);
	v->ticket = (struct view_ticket){ 0 };
	v->shown = v->overtaking = 0;
	v->rested_at = (struct instant){ 0 };
	v->size = 0;
	v->version++;
	host_view_clear(f, v);
}

/* The reads are forwarded, so that a server words their error. */
static void
refuse(struct follow *f, struct cached_view *v, struct instant until)
{
	reads_forward(f, v);
	clear(f, v, VIEW_BYPASSED);
	v->expires = until;
	timer_set(f, v);
}

static void
end(struct follow *f, struct cached_view *v)
{
	reads_forward(f, v);
	assert(TAILQ_EMPTY(&v->reads));
	clear(f, v, VIEW_BYPASSED);
	LIST_REMOVE(v, entry);
	f->view_count--;
	host_view_free(f, v);
}

/* Returns true if the view lives on. */
static bool
idle_check(struct follow *f, struct cached_view *v, struct instant now)
{
	bool is_needed = v->is_used || !TAILQ_EMPTY(&v->reads) ||
			 f->upstream.outage == OUTAGE_UNREACHABLE;

	if (!instant_before(v->idles, v->expires) || !is_needed)
		return (false);
	v->is_used = false;
	v->idles = instant_add(now, f->options.idle_time);
	host_view_invalidate(f, v);
	timer_set(f, v);
	return (true);
}

/* --- Replies. --- */

static void
ticket_keep(struct follow *f, struct cached_view *v,
    const struct view_ticket *t, struct instant now)
{
	uint64_t applied = v->ticket.applied;
	bool is_same = slice_equal(t->digest, v->ticket.digest);

	arena_reset(&v->arena);
	type_copy(&view_ticket_type, t, &v->arena, &v->ticket);
	v->version += !is_same;
	v->rights_at = t->applied;
	v->rested_at = (struct instant){ 0 };
	/* The leader may have confirmed this version meanwhile. */
	if (is_same && applied > t->applied)
		v->ticket.applied = applied;
	v->expires =
	    t->expires.ns > 0 ? instant_add(now, t->expires) : INSTANT_NEVER;
	timer_set(f, v);
}

/* A first reply has no floor while there is no leader. It may then be older
 * than an answer that was given before the view. */
static void
first_reply_date(
    struct follow *f, struct cached_view *v, const struct view_ticket *t)
{
	uint64_t shown = t->history == f->seen.history ? seen_data_changed(f, t)
						       : f->seen.floor;

	if (shown > v->shown)
		v->shown = shown;
}

/* It may also be older than the other views, and so may the first reply after a
 * rest. All views have the age of the oldest. */
static void
age_include(struct follow *f, const struct view_ticket *t, struct instant now)
{
	int64_t heard = now.ns - t->meta.last_contact.ns;

	if (t->applied < f->seen.floor && !t->meta.known_leader &&
	    heard < f->upstream.heard.ns)
		f->upstream.heard.ns = heard > 0 ? heard : 1;
}

static void
accept_reply(struct follow *f, struct cached_view *v, struct view_input in,
    struct instant now)
{
	const struct view_ticket *t = in.ticket;
	bool is_first = v->state == VIEW_LOADING;
	bool has_rested = cached_view_has_rested(v);
	bool is_unread_change =
	    TAILQ_EMPTY(&v->reads) && !slice_equal(t->digest, v->ticket.digest);
	bool is_rewound = !is_first && (t->meta.index < v->ticket.meta.index ||
					   t->rights != v->ticket.rights);

	assert(t->applied >= v->floor);
	if (!host_view_apply(f, v, t, in.content)) {
		refuse(f, v, instant_add(now, REFUSAL_LASTS));
		return;
	}
	ticket_keep(f, v, t, now);
	if (is_first)
		first_reply_date(f, v, t);
	if (is_first || has_rested)
		age_include(f, t, now);
	state_set(f, v, VIEW_RECEIVED);
	if (is_rewound)
		reads_rewind(v);
	upstream_step(f,
	    (struct upstream_input){ .event = UPSTREAM_REPLY, .ticket = t },
	    now);
	reads_step(f, v, now);
	if (v->state == VIEW_RECEIVED)
		state_set(f, v, VIEW_WATCHING);
	if (is_unread_change)
		unread_change_note(f, v, now);
}

/* Only a leader ignores a floor. It may have another log than the one that was
 * seen. But it may also be deposed without knowing, which a majority can tell,
 * or be slower than a follower, which it soon says itself. */
static void
floor_doubt(struct follow *f, const struct view_ticket *t, uint64_t floor,
    struct instant now)
{
	struct doubt *d = &f->doubt;

	if (d->floor != floor)
		*d = (struct doubt){ .floor = floor, .since = now };
	d->is_due |= t->history != f->seen.history ||
		     instant_since(now, d->since).ns >= DOUBT_LASTS.ns;
}

static void
on_reply(struct follow *f, struct cached_view *v, struct view_input in,
    struct instant now)
{
	assert(v->call == 0);
	if (in.ticket->applied < v->floor) {
		floor_doubt(f, in.ticket, v->floor, now);
		outdate(f, v, now);
	} else if (!seen_hear(f, in.ticket, FROM_ANY_SERVER, now))
		accept_reply(f, v, in, now);
}

/* The view asks again, unless the server is left. The view may end. */
static void
on_floor_missed(struct follow *f, struct cached_view *v,
    const struct view_ticket *t, struct instant now)
{
	const struct upstream_input missed = {
		.event = UPSTREAM_FLOOR_MISSED, .ticket = t, .floor = v->floor
	};

	outdate(f, v, now);
	call_make(f, v);
	upstream_step(f, missed, now);
}

/* --- Transitions. --- */

static void
invariants_check(const struct follow *f, const struct cached_view *v)
{
	bool is_open = f->upstream.state == UPSTREAM_OPEN;

	assert(is_open || v->call == 0);
	assert(v->state == VIEW_RECEIVED || v->state == VIEW_RESTING ||
	       (v->call != 0) == (is_open && v->state != VIEW_BYPASSED));
	assert(is_open ||
	       (v->state != VIEW_WATCHING && v->state != VIEW_REFRESHING));
	assert(cached_view_has_reply(v) == (v->size > 0));
	assert(v->state != VIEW_BYPASSED || TAILQ_EMPTY(&v->reads));
	assert(v->state != VIEW_RESTING || cached_view_has_rested(v));
	assert(v->state != VIEW_WATCHING || !cached_view_has_rested(v));
	assert(v->overtaking <= v->shown);
}

void
cached_view_step(struct follow *f, struct cached_view *v, struct view_input in,
    struct instant now)
{
	bool lives_on = true;

	switch (in.event) {
	case VIEW_ON_REPLY:
		assert(in.ticket != NULL);
		if (v->state == VIEW_RESTING)
			on_rights(f, v, in.ticket);
		else if (!in.ticket->is_behind)
			on_reply(f, v, in, now);
		else {
			on_floor_missed(f, v, in.ticket, now);
			return;
		}
		lives_on = !v->is_fleeting || !TAILQ_EMPTY(&v->reads);
		v->is_fleeting = false;
		break;
	case VIEW_ON_REFUSAL:
		refuse(f, v,
		    instant_add(now,
			in.is_lasting ? f->options.idle_time : REFUSAL_LASTS));
		break;
	case VIEW_ON_WANTED:
		refresh(f, v);
		break;
	case VIEW_ON_LEFT:
		call_cancel(f, v);
		outdate(f, v, now);
		break;
	case VIEW_ON_OPENED:
	case VIEW_ON_ACL:
		break;
	case VIEW_ON_OUTAGE:
		reads_step(f, v, now);
		lives_on = v->state != VIEW_LOADING || !TAILQ_EMPTY(&v->reads);
		break;
	case VIEW_ON_RESET:
		lives_on = v->state != VIEW_BYPASSED;
		clear(f, v, VIEW_LOADING);
		reads_rewind(v);
		break;
	case VIEW_ON_TIMER:
		lives_on = idle_check(f, v, now);
		break;
	case VIEW_ON_END:
		lives_on = false;
		break;
	}
	if (!lives_on) {
		end(f, v);
		return;
	}
	if (v->state != VIEW_RECEIVED)
		call_make(f, v);
	invariants_check(f, v);
}

void
cached_views_step(struct follow *f, enum view_event event, struct instant now)
{
	struct cached_view *v, *next;

	for (v = LIST_FIRST(&f->views); v != NULL; v = next) {
		next = LIST_NEXT(v, entry);
		cached_view_step(
		    f, v, (struct view_input){ .event = event }, now);
	}
}

void
cached_view_begin(struct follow *f, struct cached_view *v, struct instant now)
{
	assert(host_servers(f).first_has_views);
	upstream_step(
	    f, (struct upstream_input){ .event = UPSTREAM_NEEDED }, now);
	v->state = VIEW_LOADING;
	v->expires = v->unread_since = INSTANT_NEVER;
	v->idles = instant_add(now, f->options.idle_time);
	TAILQ_INIT(&v->reads);
	LIST_INSERT_HEAD(&f->views, v, entry);
	f->view_count++;
	timer_set(f, v);
	call_make(f, v);
	invariants_check(f, v);
}
