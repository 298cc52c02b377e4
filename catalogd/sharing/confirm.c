/*
 * Lets the other servers repeat a shared check that has failed at the leader,
 * so that a leader which alone cannot reach an instance does not take it out of
 * traffic. One good result is enough.
 *
 * The question names only the check. Each server takes the definition from its
 * own state, so no password of a check travels with it.
 */
#include <stdlib.h>

#include "catalogd/catalogd.h"
#include "catalogd/cluster/fanout.h"
#include "catalogd/core/catalog/check.h"
#include "catalogd/core/catalog/node.h"
#include "common/base/xmalloc.h"
#include "sharing.h"

#define TRAVEL	     SECONDS(2) /* is allowed beyond the check's timeout */
#define STRAGGLERS_S 1.0	/* are awaited after the first failure */

/* --- At the leader. --- */

/* It lasts until all servers have answered, which may be after its call. */
struct confirmation {
	struct fanout fanout;
	struct arena arena;
	struct call *call; /* NULL once it has ended */
	struct shared_opinion best;
	ev_timer stragglers;
};

static void
on_cancel(struct call *call)
{
	struct confirmation *n = call->user_data;

	n->call = NULL;
}

static void
conclude(struct confirmation *n)
{
	struct call *call = n->call;

	ev_timer_stop(n->fanout.owner->daemon->loop, &n->stragglers);
	n->call = NULL;
	if (call != NULL)
		call_answer(call, &shared_opinion_type, &n->best);
}

static void
on_stragglers(struct ev_loop *, ev_timer *w, int)
{
	conclude(w->data);
}

static void
on_opinion(void *arg, const void *reply, const struct answer *)
{
	const struct shared_opinion *opinion = reply;
	struct confirmation *n = arg;

	if (n->call == NULL || opinion == NULL || opinion->status.size == 0)
		return;
	n->best.status = opinion->status;
	n->best.output = opinion->output;
	if (slice_equal(opinion->status, CRITICAL))
		ev_timer_start(n->fanout.owner->daemon->loop, &n->stragglers);
	else
		conclude(n);
}

static void
on_progress(void *arg)
{
	struct confirmation *n = arg;

	if (n->fanout.left > 0)
		return;
	conclude(n);
	arena_deinit(&n->arena);
	free(n);
}

void
on_shared_confirm(
    struct daemon *d, struct call *call, const struct shared_question *q)
{
	const struct fanout_call probe = { METHOD_Shared_Probe, q,
		&shared_opinion_type, NANOSECONDS(q->timeout.ns + TRAVEL.ns),
		on_opinion };
	struct confirmation *n = xcalloc(1, sizeof(*n));
	struct catalogd *c = catalogd_of(d);
	const struct member *m;

	n->fanout = (struct fanout){ c, &n->arena, on_progress, n };
	n->call = call;
	n->best.is_alone = c->raft.state.is_sole_voter;
	ev_timer_init(&n->stragglers, on_stragglers, STRAGGLERS_S, 0);
	n->stragglers.data = call->user_data = n;
	call->on_cancel = on_cancel;
	SERVERS_EACH(&c->leader.members, m)
		if (c->leader.is_leading && m->serf.status == MEMBER_ALIVE &&
		    member_is_server(&m->serf, d->config->datacenter) &&
		    !slice_is(m->serf.name, d->config->node_name))
			fanout_ask(&n->fanout,
			    member_address(&m->serf, &n->arena), &probe, n);
	on_progress(n);
}

/* --- At the other servers. --- */

static void
on_probed(void *arg, const struct answer *answer)
{
	if (answer->err == ERR_OK)
		call_answer_bytes(arg, answer->body);
	else
		call_fail_text(arg, answer->text);
}

void
on_shared_probe(
    struct daemon *d, struct call *call, const struct shared_question *q)
{
	const struct catalogd *c = catalogd_of(d);
	struct slice id = q->check_id, node = shared_key_split(&id);
	const struct shared_record *record =
	    sharing_find(c->state, &call->arena, SHARED_OF_CHECK, node, id);
	const struct row *row =
	    sharing_check_find(c->state, &call->arena, node, id);
	struct shared_check check = {};

	if (record == NULL || row == NULL) {
		call_answer(
		    call, &shared_opinion_type, &(struct shared_opinion){});
		return;
	}
	/* The service and the status decide the run's share of the prober. */
	check_to_health_check(CHECK_OF(row), &call->arena, &check.check);
	check.type = record->type;
	call->may_repeat = true; /* a restart need not wait for the check */
	edge_ask(d->edges[DAEMON_healthd], METHOD_Agent_SharedProbe,
	    &shared_check_type, &check,
	    instant_since(call->deadline, instant_now()), on_probed, call);
}
