/*
 * API writes that wait for the catalog, so that a registration can be read
 * there once it is answered. Without a leader, or if the leader doesn't answer,
 * nobody waits: the agent has saved the write and updates the catalog later.
 */
#include <stdlib.h>

#include "healthd.h"
#include "common/base/xmalloc.h"

/* While calls wait, ask every second whether there is a leader. The first
 * second covers an election among healthy servers, or the start of a single
 * one. */
#define LEADER_ASK_INTERVAL SECONDS(1)
#define CATALOG_WAIT_MAX    SECONDS(5)

struct waiter {
	struct waiter *next;
	struct call *call; /* ours to answer */
	uint64_t change;   /* number of the last change that it made */
	struct instant since;
	struct slice note; /* lent by the call */
};

void
call_wait(struct healthd *h, struct call *call)
{
	call_wait_with(h, call, SLICE(""));
}

void
call_wait_with(struct healthd *h, struct call *call, struct slice note)
{
	struct instant now = instant_now();
	struct waiter *w = xcalloc(1, sizeof(*w));
	struct waiter **end = &h->waiters;

	local_settle(&h->local, now);
	*w = (struct waiter){
		.call = call,
		.change = h->local.changes,
		.since = now,
		.note = note,
	};
	while (*end != NULL)
		end = &(*end)->next;
	*end = w;
}

void
waiters_answer(struct healthd *h)
{
	struct ev_loop *loop = h->daemon->loop;
	const struct empty nothing = {};

	/* The list is in the order of changes, so stop at the first call that
	 * must still wait. */
	while (h->waiters != NULL &&
	       sync_is_settled(&h->sync, &h->local, h->waiters->change)) {
		struct waiter *w = h->waiters;

		h->waiters = w->next;
		if (w->note.size > 0)
			call_answer(w->call, &agent_needs_type,
			    &(struct agent_needs){ .note = w->note });
		else
			call_answer(w->call, &empty_type, &nothing);
		free(w);
	}
	if (h->waiters == NULL)
		ev_timer_stop(loop, &h->leader_timer);
	else if (!ev_is_active(&h->leader_timer))
		ev_timer_again(loop, &h->leader_timer);
}

static void
on_leader(void *arg, const struct answer *answer)
{
	struct healthd *h = arg;
	struct text leader = {};
	struct arena arena;

	arena_init(&arena);
	if (answer->err != ERR_OK ||
	    type_decode_all(&text_type, answer->body, &arena, &leader) !=
		ERR_OK ||
	    leader.value.size == 0)
		sync_cut_off(&h->sync);
	arena_deinit(&arena);
}

static void
on_leader_timer(struct ev_loop *, ev_timer *w, int)
{
	struct healthd *h = w->data;
	const struct dc_specific_request request = {
		.datacenter = slice_of_text(h->daemon->config->datacenter),
	};

	if (h->waiters == NULL)
		return;
	if (instant_before(instant_add(h->waiters->since, CATALOG_WAIT_MAX),
		instant_now()))
		sync_cut_off(&h->sync);
	else
		edge_ask(h->daemon->edges[DAEMON_catalogd],
		    METHOD_Status_Leader, &dc_specific_request_type, &request,
		    LEADER_ASK_INTERVAL, on_leader, h);
}

void
waiters_init(struct healthd *h)
{
	ev_timer_init(&h->leader_timer, on_leader_timer, 0,
	    duration_seconds(LEADER_ASK_INTERVAL));
	h->leader_timer.data = h;
}
