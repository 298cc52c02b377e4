/*
 * The leader's part in `proconsul deploy`. It reports the instances that a
 * deployment has left out of traffic, and passes on what its healthd knows about
 * the checks of shared instances.
 *
 * A deployment holds a key for its machine (common/model/deploy_types.h). So a
 * traffic mark with a deployment's reason is left over if nobody holds that key.
 *
 * Tests  tests/system/catalog/deploy_test.py
 */
#include "catalogd/catalogd.h"
#include "catalogd/core/catalog/kv.h"
#include "catalogd/core/catalog/traffic_mark.h"
#include "common/codec/type_load.h"
#include "common/metrics/condition.h"
#include "common/model/deploy_types.h"
#include "common/model/outage_texts.h"

constexpr double PAUSE_S = 2;
constexpr size_t NAMES_MAX = 4; /* in the cause of the condition */

static bool
is_left_out(
    const struct state *s, struct arena *arena, const struct traffic_mark *w)
{
	struct slice machine = deploy_machine_of(w->reason);
	const struct row *key;

	if (machine.size == 0)
		return (false);
	key = kv_find(s, deploy_key(arena, w->service_name, machine));
	return (key == nullptr || KV_OF(key)->session.size == 0);
}

/* Returns how many instances are left out, and names the first ones. */
static size_t
left_out_put(const struct state *s, struct buf *cause)
{
	struct arena arena = {};
	size_t count = 0;
	struct row *row;

	STATE_EACH(s, ORDER_TRAFFIC_MARKS, SLICE(""), row) {
		const struct traffic_mark *w = TRAFFIC_MARK_OF(row);

		if (!is_left_out(s, &arena, w) || ++count > NAMES_MAX)
			continue;
		buf_printf(cause, "%s%.*s of the service %.*s on node %.*s",
		    count > 1 ? "; " : "",
		    SLICE_ARGS(slice_or(w->bound_to, w->service_id)),
		    SLICE_ARGS(w->service_name), SLICE_ARGS(w->node));
	}
	if (count > NAMES_MAX)
		buf_printf(cause, "; and %zu more", count - NAMES_MAX);
	arena_deinit(&arena);
	return (count);
}

static void
on_pause(struct ev_loop *, ev_timer *w, int)
{
	const struct catalogd *c = w->data;
	struct buf cause = {};

	if (c->leader.is_leading && left_out_put(c->state, &cause) > 0)
		condition_raise(FAULT_LEFT_OUT, "%s", buf_text(&cause));
	else
		condition_clear(FAULT_LEFT_OUT);
	buf_deinit(&cause);
}

void
deployments_review(struct catalogd *c)
{
	ev_timer *pause = &c->leader.deployments;

	if (ev_is_active(pause) || ev_is_pending(pause))
		return;
	ev_timer_init(pause, on_pause, PAUSE_S, 0);
	pause->data = c;
	ev_timer_start(c->daemon->loop, pause);
}

void
deployments_note_row(struct catalogd *c, const struct row *row)
{
	if (row->table == TABLE_TRAFFIC_MARKS ||
	    (row->table == TABLE_KV &&
		slice_starts_with(KV_OF(row)->key, SLICE(DEPLOY_KEYS))))
		deployments_review(c);
}

static void
on_results(void *arg, const struct answer *answer)
{
	struct call *call = arg;
	struct check_results reply;

	if (answer->err != ERR_OK)
		call_fail_text(call, answer->text);
	else if (type_load_all(&check_results_type, answer->body, &call->arena,
		     &reply) != ERR_OK)
		call_fail(call, OUTAGE_BAD_DAEMON_REPLY);
	else
		call_answer(call, &check_results_type, &reply);
}

void
on_shared_results(
    struct daemon *d, struct call *call, const struct check_results_request *q)
{
	const struct check_results_request shared = { .service = q->service,
		.is_shared = true };

	edge_ask(d->edges[DAEMON_healthd], METHOD_Agent_CheckResults,
	    &check_results_request_type, &shared,
	    instant_since(call->deadline, instant_now()), on_results, call);
}
