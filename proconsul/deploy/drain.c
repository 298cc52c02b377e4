/* Waits until the callers have let go of the instances; see deploy.h. */
#include <sys/param.h>

#include "common/model/readers_types.h"
#include "deploy.h"
#include "proconsul/commands/readers.h"

#define ROUND_PAUSE SECONDS(1) /* each question costs every agent a report */
constexpr size_t NAMED_MAX = 10;

/* The wait for the callers of one service. */
struct drain {
	struct roll roll;
	uint64_t target; /* the index that has the marks, once it is known */
	struct buf late; /* at the last answer */
	bool has_answer;
};

/* Returns the list of those who are late, ready for one more name. */
static struct buf *
late_next(struct buf *late)
{
	if (late->size > 0)
		buf_put_text(late, "; ");
	return (late);
}

/* Append the readers that may still use the instances, and those that are
 * unknown. */
static void
late_put(const struct deployment *d, const struct readers_answer *a,
    struct instant asked, struct buf *late)
{
	const struct readers_coverage *c = &a->coverage;
	struct arena arena = {};
	uint64_t count = 0;

	for (size_t i = 0; i < a->readers.count; i++) {
		const struct reader_shown *one = &a->readers.items[i];
		struct slice name;

		if (caller_has_let_go(d, a, one, asked) || ++count > NAMED_MAX)
			continue;
		name = readers_name_of(&arena, one);
		buf_printf(late_next(late), "%.*s", SLICE_ARGS(name));
	}
	if (count > NAMED_MAX)
		buf_printf(
		    late_next(late), "%" PRIu64 " more", count - NAMED_MAX);
	if (a->omitted > 0 && (a->watchers.newest < a->watchers.total ||
				  a->others.newest < a->others.total))
		buf_printf(
		    late_next(late), "readers that the list has no room for");
	for (size_t i = 0; i < c->gaps.count; i++)
		buf_printf(late_next(late),
		    "unknown callers of %" PRIu64 " agent%s %s",
		    c->gaps.items[i].count,
		    c->gaps.items[i].count == 1 ? "" : "s",
		    readers_gap_words(&arena, &c->gaps.items[i]));
	arena_deinit(&arena);
}

static bool
is_over(const struct drain *w)
{
	return (w->has_answer && w->late.size == 0);
}

/* After a failure, the last answer still names who is late. */
static void
readers_ask(struct deploy *x, struct slice service, struct drain *w)
{
	struct instant asked = instant_now();
	struct readers_answer answer = {};
	struct request request;
	struct buf names = {};

	readers_request(&request, &x->arena, READERS_SERVICE,
	    arena_text(&x->arena, service), w->target);
	if (!deploy_ask(x, &request, &readers_answer_type, &answer)) {
		if (w->late.size == 0)
			buf_printf(&w->late, "unknown callers (%s)",
			    x->lock.status == 404
				? "the agent does not list them"
				: buf_text(&x->run->why));
		buf_reset(&x->run->why);
		return;
	}
	w->has_answer = true;
	w->target = answer.target;
	buf_reset(&w->late);
	late_put(&x->core, &answer, asked, &w->late);
	roll_take(&w->roll, &answer);
	if (roll_missing(&w->roll, &names) > 0)
		buf_printf(late_next(&w->late),
		    "watchers that have vanished%s%s",
		    names.size > 0 ? ": " : "", buf_text(&names));
	buf_deinit(&names);
}

/* Ask about each service, and list who is late. No question outlasts `end` by
 * more than a pause. */
static void
round_ask(struct deploy *x, struct drain *all, struct instant end)
{
	struct duration ttl = deploy_dns_ttl(x);

	arena_reset(&x->arena);
	x->surveys = nullptr;
	buf_reset(&x->late);
	for (size_t i = 0; i < x->services.count; i++) {
		int64_t left_ns = instant_since(end, instant_now()).ns;

		client_set_timeout(x->run->client,
		    NANOSECONDS(
			MIN(MAX(left_ns, ROUND_PAUSE.ns), DEPLOY_PATIENCE.ns)));
		if (!is_over(&all[i]))
			readers_ask(x, x->services.items[i], &all[i]);
		if (all[i].late.size > 0)
			buf_put_slice(
			    late_next(&x->late), buf_slice(&all[i].late));
	}
	client_set_timeout(x->run->client, DEPLOY_PATIENCE);
	if (instant_before(instant_now(), instant_add(x->core.since, ttl))) {
		buf_put_text(
		    late_next(&x->late), "caches of DNS, with a TTL of ");
		duration_print(ttl, &x->late);
	}
}

static void
callers_await(struct deploy *x, struct drain *all)
{
	struct instant end = instant_add(x->core.since, x->core.plan.drain);

	for (;;) {
		round_ask(x, all, end);
		if (x->late.size == 0 || !instant_before(instant_now(), end))
			return;
		deploy_tell_wait(x, buf_text(&x->late));
		if (!lock_sleep(
			&x->lock, NANOSECONDS(MIN(ROUND_PAUSE.ns,
				      instant_since(end, instant_now()).ns))))
			return;
	}
}

void
deploy_drain(struct deploy *x)
{
	struct drain *all =
	    arena_array(&x->run->arena, x->services.count, sizeof(*all));

	for (size_t i = 0; i < x->services.count; i++)
		roll_init(&all[i].roll);
	callers_await(x, all);
	for (size_t i = 0; i < x->services.count; i++) {
		roll_deinit(&all[i].roll);
		buf_deinit(&all[i].late);
	}
	if (x->lock.is_stopped)
		return;
	if (x->late.size > 0)
		printf("Going on, although these may still call: %s\n",
		    buf_text(&x->late));
	else
		puts("The callers have let go");
	(void)lock_sleep(&x->lock, x->core.plan.grace);
}
