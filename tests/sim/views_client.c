/* The client of the simulation of views; see views_sim.h. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/xmalloc.h"
#include "views_sim.h"

#define READ_DEADLINE (10 * SECOND)
#define BLOCKS_FOR    (20 * SECOND)
#define IDLE_TIME     SECONDS(40)
#define LARGE	      ((size_t)1 << 20) /* so default reads use the view */

static struct client *const client = &world.client;
static struct follow *const core = &world.client.core;

/* --- Calls. --- */

static struct call *
call_new(enum call_kind kind, int server, void *owner, int64_t deadline)
{
	struct call *c = xcalloc(1, sizeof(*c));

	*c = (struct call){ .id = ++world.call_count,
		.kind = kind,
		.server = server,
		.owner = owner,
		.due = world.now + draw(world.delay_max),
		.deadline = world.now + deadline };
	TAILQ_INSERT_TAIL(&world.calls, c, entry);
	return (c);
}

void
calls_break(int server)
{
	struct call *c;

	TAILQ_FOREACH(c, &world.calls, entry)
		if (c->server == server && c->phase != CALL_OVER) {
			c->phase = CALL_ANSWERED;
			c->error = CALL_BROKEN;
		}
}

void
host_call_cancel(struct follow *f, uint64_t id)
{
	struct call *c;

	(void)f;
	TAILQ_FOREACH(c, &world.calls, entry)
		if (c->id == id)
			c->phase = CALL_OVER;
}

uint64_t
host_call_heartbeat(
    struct follow *f, struct duration wait, struct duration deadline)
{
	struct call *c =
	    call_new(CALL_HEARTBEAT, client->upstream, f, deadline.ns);

	c->waits = wait.ns > 0;
	return (c->id);
}

uint64_t
host_call_view(
    struct follow *f, struct cached_view *v, const struct view_options *options)
{
	struct call *c = call_new(CALL_VIEW, client->upstream, v,
	    (options->waits ? 360 : 30) * SECOND);

	assert(f->upstream.state == UPSTREAM_OPEN);
	c->key = ((struct view *)v)->key;
	c->waits = options->waits;
	c->min_index = options->min_index;
	if (options->digest.size == sizeof(c->base))
		memcpy(&c->base, options->digest.data, sizeof(c->base));
	return (c->id);
}

uint64_t
host_call_rights(struct follow *f, struct cached_view *v, uint64_t min_index)
{
	assert(v->state == VIEW_SUSPENDED);
	return (host_call_view(
	    f, v, &(struct view_options){ .min_index = min_index }));
}

uint64_t
host_call_confirmation(struct follow *f, struct confirmation *round)
{
	struct call *c =
	    call_new(CALL_CONFIRMATION, client->upstream, round, READ_DEADLINE);
	struct waiting_read *r;

	assert(f->upstream.state == UPSTREAM_OPEN);
	c->mode = round->is_consistent ? READ_CONSISTENT : READ_DEFAULT;
	TAILQ_FOREACH(r, &round->reads, confirming)
		for (size_t i = 0; i < r->view->vector.changes.count; i += 2)
			c->buckets |= 1U << r->view->vector.changes.items[i];
	return (c->id);
}

/* --- The list of servers. --- */

static void
server_demote(int server)
{
	if (client->order[0] != server)
		return;
	memmove(client->order, client->order + 1, (SERVERS - 1) * sizeof(int));
	client->order[SERVERS - 1] = server;
}

void
client_rebalance(void)
{
	server_demote(client->order[0]);
}

struct server_list
host_servers(const struct follow *f)
{
	(void)f;
	return ((struct server_list){
	    SERVERS, true, client->order[0] == client->upstream });
}

void
host_upstream_choose(struct follow *f)
{
	(void)f;
	world.moves += client->upstream != client->order[0];
	client->upstream = client->order[0];
}

void
host_upstream_demote(struct follow *f, struct slice why)
{
	(void)f;
	assert(why.size > 0);
	server_demote(client->upstream);
}

void
host_upstream_exclude(struct follow *f)
{
	(void)f;
	broken("a server that knows views is excluded");
}

struct duration
host_jitter(struct follow *f, struct duration pause)
{
	(void)f;
	return (NANOSECONDS(pause.ns - draw(pause.ns / 2)));
}

/* --- The generation page, and httpd's cache. --- */

/* All answers have the buckets of ACLs, of writes and of the leader, so here
 * these are one. */
void
host_bucket_raise(struct follow *f, uint32_t bucket)
{
	(void)f;
	client->buckets[bucket]++;
}

void
host_upstream_publish(struct follow *f, struct instant timer)
{
	if (client->shows_leader != upstream_has_leader(f))
		host_bucket_raise(f, ACL_BUCKET);
	client->shows_leader = upstream_has_leader(f);
	client->heard = upstream_heard(f);
	client->overdue = f->upstream.overdue;
	client->timer = timer.ns;
}

/* Only another history excuses a lower index. */
void
host_history_replaced(struct follow *f, uint64_t entry)
{
	assert(entry == f->seen.applied);
	world.resets++;
	world.reset_at = world.now;
	for (int key = 0; key < KEYS; key++)
		if (world.versions[world.shown[key]].history != f->seen.history)
			world.shown[key] = 0;
	for (struct read *r = client->reads; r < client->reads + READS_MAX; r++)
		if (world.versions[r->shown].history != f->seen.history)
			r->shown = 0;
}

static int64_t
age_shown(void)
{
	return (
	    world.now < client->overdue.ns ? 0 : world.now - client->heard.ns);
}

static uint64_t
stamp_of(int key)
{
	return (client->buckets[ACL_BUCKET] + client->buckets[bucket_of(key)] +
		client->view_buckets[key]);
}

static struct cached *
cached_of(const struct read *r)
{
	return (&client->cache[r->key][r->waiting.mode == READ_STALE]);
}

static bool
is_cached(const struct read *r)
{
	return (cached_of(r)->version != 0 &&
		cached_of(r)->stamp == stamp_of(r->key));
}

static void
read_end(struct read *r, struct outcome outcome, bool may_be_cached)
{
	check_outcome(r, outcome);
	if (may_be_cached)
		*cached_of(r) = (struct cached){ outcome.version,
			outcome.has_leader, stamp_of(r->key), outcome.rules };
	r->phase = READ_OVER;
}

static void
read_end_cached(struct read *r)
{
	read_end(r,
	    (struct outcome){ cached_of(r)->version, cached_of(r)->has_leader,
		age_shown(), true, cached_of(r)->rules },
	    false);
}

/* --- Views. --- */

static void
view_tell(struct view *v, enum view_event event)
{
	cached_view_step(
	    core, &v->core, (struct view_input){ .event = event }, now());
}

void
client_evict(int key)
{
	struct view *v = client->views[key];

	if (v != NULL && TAILQ_EMPTY(&v->core.reads))
		view_tell(v, VIEW_ON_END);
}

/* The content is the version to which a delta applies. */
bool
host_view_apply(struct follow *f, struct cached_view *cached,
    const struct version_vector *t, struct slice content)
{
	struct view *v = (struct view *)cached;

	if (memcmp(content.data, &v->version, sizeof(v->version)) != 0)
		broken("a delta is applied to another reply");
	if (!slice_equal(t->digest, cached->vector.digest))
		host_view_invalidate(f, cached);
	memcpy(&v->version, t->digest.data, sizeof(v->version));
	if (t->applied >= cached->forwarded_index)
		v->forwarded = 0;
	cached->is_fleeting = cached->state == VIEW_LOADING && draw(8) == 0;
	cached->size = v->key % 2 == 1 ? LARGE : 1;
	return (true);
}

void
host_view_invalidate(struct follow *f, struct cached_view *v)
{
	(void)f;
	client->view_buckets[((struct view *)v)->key]++;
}

void
host_view_clear(struct follow *f, struct cached_view *v)
{
	((struct view *)v)->version = ((struct view *)v)->forwarded = 0;
	host_view_invalidate(f, v);
}

void
host_view_timer(struct follow *f, struct cached_view *v, struct instant at)
{
	(void)f;
	((struct view *)v)->timer = at.ns;
}

void
host_view_free(struct follow *f, struct cached_view *v)
{
	(void)f;
	client->views[((struct view *)v)->key] = NULL;
	free(v);
}

/* --- Reads. --- */

static void
read_send(struct read *r)
{
	struct call *c =
	    call_new(CALL_READ, client->order[0], r, READ_DEADLINE);

	r->phase = READ_FORWARDED;
	c->key = r->key;
	c->mode = r->waiting.mode;
	c->min_index = r->min_index;
}

/* A forwarded read does not block here. Only an agent with a view knows when
 * its writes have been applied. */
static void
read_forward(struct read *r)
{
	if (core->upstream.state == UPSTREAM_IDLE)
		r->written = 0;
	r->min_index = forwarded_begin(
	    core, &r->forwarded, r->waiting.mode, REALM_KEYS, now());
	read_send(r);
}

void
host_read_forward(struct follow *f, struct waiting_read *r)
{
	(void)f;
	check_forwarding((struct read *)r);
	read_forward((struct read *)r);
}

void
host_read_fail(struct follow *f, struct waiting_read *r, struct slice why)
{
	(void)f;
	assert(why.size > 0);
	((struct read *)r)->phase = READ_OVER;
}

void
host_read_answer(
    struct follow *f, struct waiting_read *r, struct view_answer how)
{
	const struct view *v = (struct view *)r->view;
	int64_t age = age_shown();

	world.kept += how.is_forwarded_reply;
	world.suspended += how.least_age.ns > 0;
	read_end((struct read *)r,
	    (struct outcome){
		how.is_forwarded_reply ? v->forwarded : v->version,
		upstream_has_leader(f),
		how.least_age.ns > age ? how.least_age.ns : age, true,
		v->core.vector.rules },
	    how.may_be_cached);
}

/* The read reaches catalogd. */
static void
read_ask(struct read *r)
{
	struct view **v = &client->views[r->key];
	enum admission admission = read_admit(
	    core, &r->waiting, *v != NULL ? &(*v)->core : NULL, now());

	if (admission == ADMIT_FORWARD) {
		read_forward(r);
		return;
	}
	if (admission == ADMIT_TO_NEW_VIEW) {
		*v = xcalloc(1, sizeof(**v));
		(*v)->key = r->key;
		(*v)->core.may_suspend = r->key >= LIST_KEY;
		cached_view_begin(core, &(*v)->core, now());
	}
	r->phase = READ_AT_VIEW;
	(*v)->unread_since = 0;
	read_begin(core, &r->waiting, &(*v)->core, now());
}

static void
round_join(struct read *r)
{
	bool is_consistent = r->waiting.mode == READ_CONSISTENT;

	r->phase = READ_IN_ROUND;
	r->round = rounds_find(&client->rounds, is_consistent);
	if (r->round == NULL) {
		r->round = xcalloc(1, sizeof(*r->round));
		rounds_open(&client->rounds, r->round, is_consistent);
	}
}

void
client_read(int key, enum read_mode mode, bool blocks, int64_t max_stale)
{
	struct read *r = client->reads;

	while (r->phase != READ_OVER)
		if (++r == client->reads + READS_MAX)
			return;
	*r = (struct read){ .waiting = { mode, REALM_KEYS, { max_stale } },
		.key = key,
		.begun_at = world.now,
		.wait_until = world.now + (blocks ? BLOCKS_FOR : 0),
		.acknowledged = world.acknowledged[key],
		.written = world.written[key],
		.shown = world.shown[key] };
	if (blocks)
		r->waiting.wait_index = world.versions[r->shown].index;
	if (blocks || !is_cached(r))
		read_ask(r);
	else if (mode != READ_STALE)
		round_join(r);
	else if (client->heard.ns != 0 &&
		 (max_stale == 0 || world.now - client->heard.ns <= max_stale))
		read_end_cached(r);
	else
		read_ask(r);
}

void
client_write(int key)
{
	struct call *c =
	    call_new(CALL_WRITE, client->order[0], NULL, READ_DEADLINE);

	c->key = key;
	c->mode = READ_CONSISTENT;
}

/* --- Replies. --- */

static void
upstream_tell(enum upstream_event event, const struct version_vector *t)
{
	upstream_step(core,
	    (struct upstream_input){ event, t, .why = SLICE("a failure") },
	    now());
}

static void
on_heartbeat(struct call *c)
{
	core->upstream.heartbeat = 0;
	if (c->error == CALL_TIMED_OUT)
		upstream_tell(UPSTREAM_HEARTBEAT_LATE, NULL);
	else
		upstream_tell(
		    c->error == CALL_OK ? UPSTREAM_HEARTBEAT : UPSTREAM_FAILED,
		    &c->vector);
}

static void
on_view(struct call *c)
{
	struct view *v = c->owner;
	uint32_t version = v->version;
	bool is_unread = TAILQ_EMPTY(&v->core.reads);

	v->core.call = 0;
	if (c->error == CALL_BROKEN || c->error == CALL_TIMED_OUT)
		upstream_tell(UPSTREAM_FAILED, NULL);
	else if (c->error != CALL_OK)
		view_tell(v, VIEW_ON_REFUSAL);
	else
		cached_view_step(core, &v->core,
		    (struct view_input){ VIEW_ON_REPLY, &c->vector,
			slice(&c->base, sizeof(c->base)) },
		    now());
	v = client->views[c->key];
	if (v != NULL && is_unread && v->version != version && v->version != 0)
		check_change(v);
}

static void
on_confirmation(struct call *c)
{
	struct confirmation *round = c->owner;

	round->call = 0;
	if (c->error == CALL_OK)
		confirmation_succeed(core, round, &c->vector, now());
	else if (c->error == CALL_LEADERLESS)
		confirmation_fail(core, round, CONFIRMATION_LEADERLESS,
		    SLICE("no leader"), now());
	else
		upstream_tell(UPSTREAM_FAILED, NULL);
}

static void
on_round(struct call *c)
{
	if (c->error == CALL_OK)
		(void)seen_hear(core, &c->vector, FROM_LEADER, now());
	for (struct read *r = client->reads; r < client->reads + READS_MAX;
	     r++) {
		if (r->phase != READ_IN_ROUND || r->round != c->owner)
			continue;
		switch (round_judge(r->round,
		    c->error == CALL_OK ? ROUND_ANSWERED : ROUND_FAILED,
		    is_cached(r), now())) {
		case ROUND_GIVE:
			read_end_cached(r);
			break;
		case ROUND_ASK:
			read_ask(r);
			break;
		case ROUND_REFUSE:
			r->phase = READ_OVER;
			break;
		}
	}
	free(c->owner);
}

static void
on_read(struct call *c)
{
	const struct version_vector *t = &c->vector;
	struct read *r = c->owner;
	enum forwarded_verdict verdict;
	struct view *v;

	r->phase = READ_OVER;
	if (c->error != CALL_OK)
		return;
	verdict = forwarded_judge(core, &r->forwarded, t, now());
	world.rejected += verdict != FORWARDED_PASS;
	if (verdict == FORWARDED_ELSEWHERE)
		server_demote(c->server);
	if (verdict == FORWARDED_ELSEWHERE || verdict == FORWARDED_AGAIN) {
		r->phase = READ_PAUSED;
		r->resume_at = world.now + draw(400 * MS);
	}
	if (verdict != FORWARDED_PASS)
		return;
	v = client->views[r->key];
	if (v != NULL && forwarded_keep(core, &v->core, t))
		v->forwarded = c->version;
	read_end(r,
	    (struct outcome){ c->version, t->meta.known_leader,
		t->meta.last_contact.ns + world.now - c->answered_at, false,
		t->rules },
	    r->waiting.mode != READ_STALE && r->key != EXPIRING_KEY &&
		seen_changed(core, t) <= t->applied);
}

static void
on_write(struct call *c)
{
	core->seen.writes[REALM_KEYS]++;
	host_bucket_raise(core, ACL_BUCKET);
	client->has_written = true;
	/* A deposed leader with a broken lease may misplace the write. */
	if (c->error == CALL_OK && c->version > world.written[c->key] &&
	    world.now > world.lease_broken_until)
		world.written[c->key] = c->version;
}

static void
deliver(struct call *c)
{
	static void (*const handlers[])(struct call *) = {
		[CALL_HEARTBEAT] = on_heartbeat,
		[CALL_VIEW] = on_view,
		[CALL_CONFIRMATION] = on_confirmation,
		[CALL_ROUND] = on_round,
		[CALL_READ] = on_read,
		[CALL_WRITE] = on_write,
	};
	struct instant heard = core->upstream.heard;

	c->phase = CALL_OVER;
	if (c->kind >= CALL_ROUND && c->error == CALL_OK)
		client->has_news = true;
	else if (c->kind >= CALL_ROUND && c->error != CALL_DENIED)
		server_demote(c->server);
	handlers[c->kind](c);
	if (core->upstream.heard.ns != heard.ns)
		world.heard_transit = world.now - c->answered_at;
}

/* --- Time. --- */

static void
call_advance(struct call *c)
{
	struct server *s = &world.servers[c->server];

	if (world.now >= c->deadline) {
		c->error = CALL_TIMED_OUT;
		deliver(c);
		return;
	}
	if (c->phase == CALL_SENT && !s->is_silent && world.now >= c->due) {
		c->phase = s->is_dead ? CALL_ANSWERED : CALL_HELD;
		c->error = CALL_BROKEN;
		c->held_at = world.now;
	}
	if (c->phase == CALL_HELD && server_answer(c)) {
		c->phase = CALL_ANSWERED;
		c->answered_at = world.now;
		c->due = world.now + draw(world.delay_max);
		if (c->due < s->link_free_at)
			c->due = s->link_free_at;
		s->link_free_at = c->due;
	}
	if (c->phase == CALL_ANSWERED && !s->is_silent && world.now >= c->due)
		deliver(c);
}

static void
calls_sweep(void)
{
	struct call *c, *next;

	for (c = TAILQ_FIRST(&world.calls); c != NULL; c = next) {
		next = TAILQ_NEXT(c, entry);
		if (c->phase != CALL_OVER)
			continue;
		TAILQ_REMOVE(&world.calls, c, entry);
		free(c);
	}
}

static void
timers_run(void)
{
	if (world.now >= client->timer)
		upstream_tell(UPSTREAM_TIMER, NULL);
	for (int key = 0; key < KEYS; key++)
		if (client->views[key] != NULL &&
		    world.now >= client->views[key]->timer)
			view_tell(client->views[key], VIEW_ON_TIMER);
	for (struct read *r = client->reads; r < client->reads + READS_MAX; r++)
		if (r->phase == READ_PAUSED && world.now >= r->resume_at)
			read_send(r);
		else if (r->phase == READ_AT_VIEW &&
			 r->waiting.wait_index > 0 &&
			 world.now >= r->wait_until)
			read_wait_over(core, &r->waiting, now());
}

static void
rounds_turn(void)
{
	struct query_options options;
	struct round *round;

	while (
	    (round = rounds_send(&client->rounds, now(), &options)) != NULL) {
		struct call *c = call_new(
		    CALL_ROUND, client->order[0], round, READ_DEADLINE);

		c->mode =
		    options.require_consistent ? READ_CONSISTENT : READ_DEFAULT;
		for (size_t i = 0; i < READS_MAX; i++)
			if (client->reads[i].phase == READ_IN_ROUND &&
			    client->reads[i].round == round)
				c->buckets |=
				    1U << bucket_of(client->reads[i].key);
	}
}

/* A call that is made in this tick waits for the next. */
void
client_tick(void)
{
	uint64_t last = world.call_count;
	struct call *c;

	rounds_turn();
	timers_run();
	TAILQ_FOREACH(c, &world.calls, entry)
		if (c->id <= last && c->phase != CALL_OVER)
			call_advance(c);
	calls_sweep();
	if (client->has_news && core->upstream.state != UPSTREAM_IDLE)
		upstream_tell(client->has_written ? UPSTREAM_WRITE_DONE
						  : UPSTREAM_SIGN_OF_LIFE,
		    NULL);
	client->has_news = client->has_written = false;
	confirmations_send(core);
}

void
client_start(bool denies_when_down)
{
	int first = (int)draw(SERVERS);

	memset(client, 0, sizeof(*client));
	memset(world.shown, 0, sizeof(world.shown));
	for (int i = 0; i < SERVERS; i++)
		client->order[i] = (first + i) % SERVERS;
	client->timer = INT64_MAX;
	follow_init(core,
	    (struct follow_options){ ACL_BUCKET, IDLE_TIME, denies_when_down });
}

void
client_stop(void)
{
	struct call *c;

	rounds_turn();
	for (size_t i = 0; i < READS_MAX; i++)
		if (client->reads[i].phase == READ_AT_VIEW)
			read_leave(&client->reads[i].waiting);
	cached_views_step(core, VIEW_ON_END, now());
	confirmations_cancel(core);
	buf_deinit(&core->upstream.why);
	TAILQ_FOREACH(c, &world.calls, entry) {
		if (c->kind == CALL_ROUND && c->phase != CALL_OVER)
			free(c->owner);
		c->phase = CALL_OVER;
	}
	calls_sweep();
}
