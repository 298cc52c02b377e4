/*
 * Runs reads in the event loop or in a worker; see scan.h.
 *
 * Tests  tests/cluster/large_test.py
 */
#include <assert.h>

#include "catalogd/catalogd.h"
#include "catalogd/status/meter.h"

/* Budgets are rows (state.h). Reading and encoding one takes about a
 * microsecond. */
#define LOOP_BUDGET 1024

static const struct {
	size_t budget;
	size_t offered_max; /* bytes that the caller has not fetched yet */
} limits[WORKER_COUNT] = {
	[WORKER_SHORT] = { 32768, IPC_BACKLOG_BYTES },
	[WORKER_LONG] = { SIZE_MAX, IPC_HUGE_BYTES },
};

static const struct type *
reply_type(const struct scan *s)
{
	return (method_rows[s->call->method].reply);
}

static void
encode(struct scan *s)
{
	buf_put_slice(&s->encoded, s->front);
	type_encode(reply_type(s), s->reply, &s->encoded);
}

/* Read within a budget. Returns false if it was not enough. */
static bool
read_within(
    struct scan *s, struct state *state, struct arena *arena, size_t *budget)
{
	*budget /= 1 + s->extra_cost;
	state->budget = budget;
	s->refusal = SLICE("");
	s->reply = s->steps->read(s, state, arena);
	state->budget = NULL;
	return (*budget > 0);
}

/* Read the live state, and mark that moment. Returns false if the scan needs a
 * worker. */
static bool
read_here(struct scan *s)
{
	struct catalogd *c = s->owner;
	size_t budget = LOOP_BUDGET;

	s->meta = (struct query_meta){ 0 };
	role_meta(c, &s->meta);
	arena_reset(&c->scratch);
	if (s->steps->prepare != NULL)
		s->steps->prepare(s);
	s->is_deferred = !read_within(s, c->state, &c->scratch, &budget);
	if (s->steps->mark != NULL)
		s->steps->mark(s);
	return (!s->is_deferred);
}

static void
end(struct scan *s)
{
	if (call_is_orphan(s->call))
		s->refusal = SLICE("the caller has gone");
	s->steps->end(s);
}

void
scan_start(struct scan *s)
{
	struct catalogd *c = s->owner;

	assert(s->call->on_cancel == NULL);
	meter_resume(s->call);
	if (read_here(s))
		end(s);
	else
		TAILQ_INSERT_TAIL(&c->scans[WORKER_SHORT].waiting, s, entry);
	meter_pause(c);
}

bool
scan_has_answer(const struct scan *s)
{
	return (s->refusal.size > 0 || s->reply != NULL || s->encoded.size > 0);
}

void
scan_answer(struct scan *s)
{
	struct buf encoded;

	assert(scan_has_answer(s));
	if (s->refusal.size == 0 && s->front.size > 0 && !s->is_deferred)
		encode(s);
	encoded = s->encoded;
	if (s->refusal.size > 0)
		call_fail_text(s->call, s->refusal);
	else if (encoded.size > 0)
		call_answer_buf(s->call, &encoded, 0);
	else
		call_answer(s->call, reply_type(s), s->reply);
	buf_deinit(&encoded);
}

/* --- In a worker. --- */

static void
job_run(void *arg)
{
	struct scan_queue *q = arg;
	struct scan *s = q->running;
	struct instant begun = instant_now();

	if (read_within(s, &q->state, &q->state.arena, &q->budget) &&
	    s->reply != NULL)
		encode(s);
	s->reply = NULL;
	arena_deinit(&q->state.arena);
	q->work = instant_since(instant_now(), begun);
}

static void
job_done(void *arg)
{
	struct scan_queue *q = arg;
	struct scan *s = q->running;

	q->running = NULL;
	meter_add(s->call, q->work);
	trash_add_rows(&s->owner->trash, &q->state);
	state_deinit(&q->state);
	if (q->budget > 0)
		end(s);
	else
		TAILQ_INSERT_TAIL(
		    &s->owner->scans[WORKER_LONG].waiting, s, entry);
}

/* Remove and return the first scan whose caller has room for a reply, or
 * NULL. */
static struct scan *
next_take(struct catalogd *c, enum worker_id id)
{
	struct scan *s;

	TAILQ_FOREACH(s, &c->scans[id].waiting, entry)
		if (edge_offered_bytes(s->call->edge) < limits[id].offered_max)
			break;
	if (s != NULL)
		TAILQ_REMOVE(&c->scans[id].waiting, s, entry);
	return (s);
}

static void
queue_turn(struct catalogd *c, enum worker_id id)
{
	struct scan_queue *q = &c->scans[id];
	struct scan *s;

	while (q->running == NULL && (s = next_take(c, id)) != NULL) {
		meter_resume(s->call);
		if (call_is_orphan(s->call) || read_here(s)) {
			end(s);
			continue;
		}
		q->running = s;
		q->budget = limits[id].budget;
		state_init_copy(&q->state, c->state);
		worker_add(c->daemon->workers[id], &q->job);
	}
	meter_pause(c);
}

void
scans_turn(struct catalogd *c)
{
	for (enum worker_id id = 0; id < WORKER_COUNT; id++)
		queue_turn(c, id);
}

void
scans_init(struct catalogd *c)
{
	for (enum worker_id id = 0; id < WORKER_COUNT; id++) {
		struct scan_queue *q = &c->scans[id];

		TAILQ_INIT(&q->waiting);
		q->job =
		    (struct job){ .run = job_run, .done = job_done, .arg = q };
	}
}
