/* Blocking requests; see watch.h. */
#include <stdlib.h>

#include "catalogd/catalogd.h"
#include "common/base/xmalloc.h"
#include "common/hash/hash.h"
#include "common/metrics/metrics.h"

#define UNSETTLED      SECONDS(10)
#define UNSETTLED_WAIT SECONDS(2)

struct watch {
	TAILQ_ENTRY(watch) entry; /* in `fired` */
	struct catalogd *owner;	  /* lent */
	watch_fn *wake;
	void *arg;
	ev_timer timer;
	uint64_t *first_entry; /* lent, or NULL */
	bool has_fired;
	bool is_over; /* answer even if nothing has changed */
	size_t link_count;
	struct watch_link links[];
};

/* Callers choose the keys, and could crowd one bucket if they knew the hash.
 * The seed is set at the start, before other threads call thing_of(). */
static uint64_t seed;

struct thing
thing_of(unsigned kind, struct slice key)
{
	return ((struct thing){ .kind = kind,
	    .hash = hash_keyed((const uint64_t[2]){ seed, kind }, key) });
}

static struct watch_links *
bucket_of(struct watches *w, uint64_t hash)
{
	return (&w->buckets[hash >> 32 & (WATCH_BUCKETS - 1)]);
}

void
watch_init(struct watches *w)
{
	seed = hash_seed();
	for (size_t i = 0; i < WATCH_BUCKETS; i++)
		LIST_INIT(&w->buckets[i]);
	TAILQ_INIT(&w->fired);
	metrics_add(METRIC_rpc_blocking, 0);
}

/* The second watch of a request, that of its rights, is not counted. Nor is a
 * pulse. */
static bool
is_counted(const struct watch *w)
{
	return (
	    w->link_count == 0 || (w->links[0].thing.kind != WATCH_RIGHTS &&
				      w->links[0].thing.kind != GEN_LEADER));
}

void
watch_free(struct watch *w)
{
	if (w == NULL)
		return;
	for (size_t i = 0; i < w->link_count; i++)
		LIST_REMOVE(&w->links[i], entry);
	if (w->has_fired)
		TAILQ_REMOVE(&w->owner->watches.fired, w, entry);
	ev_timer_stop(w->owner->daemon->loop, &w->timer);
	w->owner->watches.count -= is_counted(w);
	metrics_add(METRIC_rpc_blocking, (double)w->owner->watches.count);
	free(w);
}

static void
watch_wake(struct watch *w, bool is_over)
{
	watch_fn *wake = w->wake;
	void *arg = w->arg;

	watch_free(w);
	wake(arg, is_over);
}

static void
on_timer(struct ev_loop *loop, ev_timer *timer, int events)
{
	(void)loop;
	(void)events;
	watch_wake(timer->data, true);
}

struct watch *
watch_new(struct catalogd *c, const struct thing *things, size_t count,
    struct instant until, watch_fn *wake, void *arg)
{
	struct watch *w = xcalloc(1, sizeof(*w) + count * sizeof(*w->links));
	struct duration wait = instant_since(until, instant_now());

	w->owner = c;
	w->wake = wake;
	w->arg = arg;
	w->link_count = count;
	for (size_t i = 0; i < count; i++) {
		w->links[i].watch = w;
		w->links[i].thing = things[i];
		LIST_INSERT_HEAD(bucket_of(&c->watches, things[i].hash),
		    &w->links[i], entry);
	}
	ev_timer_init(&w->timer, on_timer, duration_seconds(wait), 0);
	w->timer.data = w;
	ev_timer_start(c->daemon->loop, &w->timer);
	c->watches.count += is_counted(w);
	metrics_add(METRIC_rpc_blocking, (double)c->watches.count);
	return (w);
}

void
watch_note_entry(struct watch *w, uint64_t *index)
{
	w->first_entry = index;
	*index = UINT64_MAX;
}

static void
fire(struct watches *watches, struct watch *w)
{
	uint64_t entry = w->is_over ? 0 : w->owner->applied;

	if (w->first_entry != NULL && entry < *w->first_entry)
		*w->first_entry = entry;
	if (w->has_fired)
		return;
	w->has_fired = true;
	TAILQ_INSERT_TAIL(&watches->fired, w, entry);
}

void
watch_fire(struct catalogd *c, struct thing thing, struct slice key)
{
	struct watch_link *link;

	LIST_FOREACH(link, bucket_of(&c->watches, thing.hash), entry)
		if (link->thing.hash == thing.hash &&
		    slice_starts_with(key, link->thing.prefix))
			fire(&c->watches, link->watch);
}

void
watch_fire_keys(struct catalogd *c)
{
	struct watch_link *link;

	for (size_t i = 0; i < WATCH_BUCKETS; i++)
		LIST_FOREACH(link, &c->watches.buckets[i], entry)
			if (link->thing.kind == GEN_KV_KEY ||
			    link->thing.kind == GEN_KV_TOP ||
			    link->thing.kind == GEN_KV_TABLE)
				fire(&c->watches, link->watch);
}

static void
fire_all(struct watches *all, bool is_over)
{
	struct watch_link *link;

	for (size_t i = 0; i < WATCH_BUCKETS; i++)
		LIST_FOREACH(link, &all->buckets[i], entry) {
			link->watch->is_over |= is_over;
			fire(all, link->watch);
		}
}

void
watch_fire_all(struct catalogd *c)
{
	fire_all(&c->watches, false);
}

void
watch_end_all(struct catalogd *c)
{
	fire_all(&c->watches, true);
	if (!c->raft.has_replayed)
		return; /* the same state is being rebuilt */
	watch_unsettle(c, c->applied);
}

void
watch_unsettle(struct catalogd *c, uint64_t index)
{
	c->watches.unsettled_until = instant_add(instant_now(), UNSETTLED);
	c->watches.replaced_index = index;
}

struct duration
watch_limit(const struct catalogd *c, uint64_t index, struct duration wait)
{
	if (index < c->watches.replaced_index && wait.ns > UNSETTLED_WAIT.ns &&
	    instant_before(instant_now(), c->watches.unsettled_until))
		return (UNSETTLED_WAIT);
	return (wait);
}

void
watch_turn(struct catalogd *c)
{
	struct instant end =
	    instant_add(instant_now(), MILLISECONDS(IPC_TURN_MS));
	struct watch *w;

	while ((w = TAILQ_FIRST(&c->watches.fired)) != NULL) {
		if (instant_before(end, instant_now())) {
			daemon_turn_again(c->daemon);
			return;
		}
		TAILQ_REMOVE(&c->watches.fired, w, entry);
		w->has_fired = false;
		watch_wake(w, w->is_over);
	}
}
