/*
 * Answers a heartbeat of a TTL check once its state is saved.
 *
 * The heartbeat has taken effect before that, since a full or hanging disk must
 * not make every healthy TTL check critical. Most applications send the next
 * heartbeat only after the answer to the last. So the wait for the disk ends
 * with an error while most of the TTL is still left. Consul waits without a
 * limit, and lets the check expire.
 *
 * Tests  tests/cluster/frozen_checks_test.py
 */
#include <sys/param.h>

#include "healthd.h"

#define TTL_PER_WAIT 3
#define WAIT_MIN     SECONDS(1)	 /* so that a busy disk fails no short TTL */
#define WAIT_MAX     SECONDS(25) /* httpd gives up after 30 s */
/* Further heartbeats get the error at once. */
#define HEARTBEATS_WAITING_MAX 16384

#define UNSAVED_TEXT "The update has taken effect, but is not saved yet: "

/* It is in the arena of its call. */
struct heartbeat {
	struct healthd *healthd; /* lent */
	struct call *call;
	struct persist_wait wait;
	ev_timer patience;
	bool is_beyond_limit;
};

static void
wait_end(struct heartbeat *b)
{
	b->healthd->waiting_heartbeat_count--;
	ev_timer_stop(b->healthd->daemon->loop, &b->patience);
}

static void
on_saved(void *arg, enum persist_end end, struct slice why)
{
	struct heartbeat *b = arg;

	wait_end(b);
	if (end == PERSIST_DONE)
		call_wait(b->healthd, b->call);
	else
		call_fail_text(b->call, why);
}

static void
on_late(struct ev_loop *loop UNUSED, ev_timer *w, int events UNUSED)
{
	struct heartbeat *b = w->data;

	wait_end(b);
	persist_wait_cancel(&b->wait);
	if (b->is_beyond_limit)
		call_fail(b->call,
		    UNSAVED_TEXT "%d updates wait for the disk already "
				 "(HEARTBEATS_WAITING_MAX)",
		    HEARTBEATS_WAITING_MAX);
	else
		call_fail(b->call,
		    UNSAVED_TEXT "the disk of the data directory "
				 "is slow or hangs");
}

void
heartbeat_save(
    struct healthd *h, struct call *call, const struct local_check *c)
{
	struct heartbeat *b = arena_alloc(&call->arena, sizeof(*b));
	const int64_t share_ns = c->type.ttl.ns / TTL_PER_WAIT;
	const struct duration patience = { MIN(
	    MAX(share_ns, WAIT_MIN.ns), WAIT_MAX.ns) };

	*b = (struct heartbeat){ h, call, { on_saved, b },
		.is_beyond_limit =
		    h->waiting_heartbeat_count >= HEARTBEATS_WAITING_MAX };
	h->waiting_heartbeat_count++;
	ev_timer_init(&b->patience, on_late,
	    b->is_beyond_limit ? 0 : duration_seconds(patience), 0);
	b->patience.data = b;
	/* A save that has ended in the same turn comes first. */
	ev_set_priority(&b->patience, -1);
	ev_timer_start(h->daemon->loop, &b->patience);
	effects_do(h); /* an earlier one may delete the state */
	persist_state(&h->persist, c, &b->wait);
}
