/*
 * Runs the checks of shared instances while this server leads, and takes their
 * heartbeats. On the other servers it repeats single checks for the leader.
 */
#include <stdlib.h>

#include "common/base/xmalloc.h"
#include "common/ipc/status.h"
#include "common/log/log.h"
#include "common/metrics/condition.h"
#include "healthd/core/shareable.h"
#include "healthd/healthd.h"

#define REPORT_DEADLINE	   SECONDS(20)
#define STATUS_BAD_REQUEST 400
#define TICK		   MILLISECONDS(25)

static struct edge *
edge_of(const struct healthd *h)
{
	return (h->daemon->edges[DAEMON_catalogd]);
}

/* --- Instances. --- */

static void
batch_take(struct healthd *h, const struct shared_batch *batch)
{
	struct shared *s = &h->shared;

	if (batch->round != s->checks.round && s->checks.is_reporting)
		edge_cancel(edge_of(h), s->report_ask);
	shared_checks_take(&s->checks, batch, instant_now());
}

void
on_shared_run(
    struct daemon *d, struct call *call, const struct shared_batch *request)
{
	batch_take(d->state, request);
	call_answer(call, &empty_type, &(struct empty){});
}

void
shared_runs_stop(struct healthd *h)
{
	batch_take(h, &(struct shared_batch){});
}

/* --- Heartbeats. --- */

void
on_shared_update(
    struct daemon *d, struct call *call, const struct shared_update *q)
{
	struct healthd *h = d->state;
	struct local_check *c = shared_checks_find(&h->shared.checks, q);
	struct buf why = {};
	enum check_status status;

	if (!check_status_parse(q->status, &status))
		call_fail_status(call, STATUS_BAD_REQUEST,
		    arena_printf(&call->arena, "Invalid check status: '%.*s'",
			SLICE_ARGS(q->status)));
	else if (c == NULL)
		call_answer(call, &boolean_type, &(struct boolean){ false });
	else if (shared_checks_heartbeat(&h->shared.checks, c, status,
		     q->output, instant_now(), &why) != ERR_OK)
		call_fail_text(call, buf_slice(&why));
	else
		parked_add(&h->shared.heartbeats, call, q, NULL);
	buf_deinit(&why);
}

/* A heartbeat is answered once the catalog has its result. The reply is false
 * if the check is not run here, and catalogd then decides anew where it goes.
 */
static void
heartbeats_answer(struct shared *s)
{
	struct parked *p = TAILQ_FIRST(&s->heartbeats), *next;

	for (; p != NULL; p = next) {
		const struct local_check *c =
		    shared_checks_find(&s->checks, p->request);

		next = TAILQ_NEXT(p, entry);
		if (c != NULL && !c->mark.is_in_sync)
			continue;
		parked_remove(p);
		call_answer(
		    p->call, &boolean_type, &(struct boolean){ c != NULL });
	}
}

/* --- Results and removals. --- */

static void
on_reported(void *arg, const struct answer *answer)
{
	struct healthd *h = arg;
	struct shared *s = &h->shared;

	self_check_reported(h, answer->err == ERR_OK ? NULL : answer);
	if (answer->err != ERR_OK)
		log_warn("agent",
		    "Could not report the check results of shared instances "
		    "(which all servers manage) to the leader",
		    "error=\"%.*s\"", SLICE_ARGS(answer->text));
	shared_checks_reported(
	    &s->checks, &s->report, answer->err == ERR_OK, instant_now());
}

static void
report_send(struct healthd *h)
{
	struct shared *s = &h->shared;

	if (s->checks.is_reporting)
		return;
	arena_reset(&s->report_arena);
	if (shared_checks_report(&s->checks, &s->report_arena, &s->report))
		s->report_ask = edge_ask(edge_of(h), METHOD_Shared_Report,
		    &shared_report_type, &s->report, REPORT_DEADLINE,
		    on_reported, h);
}

struct reaping {
	struct local *local; /* lent */
	struct buf service_id;
	struct buf taker; /* see takeover.h; empty for a critical instance */
};

static void
reaping_log(struct reaping *r)
{
	if (r->taker.size > 0)
		log_warn("agent",
		    "A shared instance is held critical, because another "
		    "instance now has its address and port",
		    "service=%s by=%s", buf_text(&r->service_id),
		    buf_text(&r->taker));
	else
		log_consul_info("agent",
		    "Check for service has been critical for too long; "
		    "deregistered service",
		    "service=%s", buf_text(&r->service_id));
}

/* The removal or the hold comes back as a change of the catalog. */
static void
on_reaped(void *arg, const struct answer *answer)
{
	struct reaping *r = arg;
	struct arena arena = {};
	struct boolean is_done;

	if (answer->err != ERR_OK)
		local_reap(r->local, buf_slice(&r->service_id),
		    slice_or(answer->text, SLICE("failed")), instant_now());
	else if (type_decode_all(
		     &boolean_type, answer->body, &arena, &is_done) == ERR_OK &&
		 is_done.value)
		reaping_log(r);
	arena_deinit(&arena);
	buf_deinit(&r->service_id);
	buf_deinit(&r->taker);
	free(r);
}

static void
reap_ask(struct healthd *h, struct slice id, struct instant now)
{
	struct shared_checks *checks = &h->shared.checks;
	struct shared_report request;
	struct reaping *r;

	if (!shared_checks_removal(checks, id, now, &request))
		return;
	r = xcalloc(1, sizeof(*r));
	r->local = &checks->local;
	buf_put_slice(&r->service_id, id);
	buf_put_slice(
	    &r->taker, takeover_find_taker(&checks->takeovers, id, now));
	edge_ask(edge_of(h), METHOD_Shared_Reap, &shared_report_type, &request,
	    REPORT_DEADLINE, on_reaped, r);
}

static void
outage_show(const struct outage *o)
{
	if (o->has_held == condition_is_raised(FAULT_HEARTBEATS_STOPPED))
		return;
	if (o->has_held)
		condition_raise(FAULT_HEARTBEATS_STOPPED,
		    "%zu machines stopped sending heartbeats at the same time, "
		    "which suggests a network outage",
		    o->machines);
	else
		condition_clear(FAULT_HEARTBEATS_STOPPED);
}

/* Timers fire at the next tick, so that thousands of checks start in groups.
 * Waking healthd and the prober for each would cost more than the check. */
static struct instant
tick_before(struct instant at)
{
	return ((struct instant){ at.ns - at.ns % TICK.ns });
}

struct instant
shared_runs_due(const struct healthd *h)
{
	struct instant first = agenda_first(&h->shared.checks.local.agenda);

	if (first.ns > INSTANT_NEVER.ns - TICK.ns)
		return (INSTANT_NEVER);
	return (instant_add(tick_before(first), TICK));
}

/* An effect that fails at once appends further effects. */
void
shared_runs_turn(struct healthd *h, struct instant now)
{
	struct local *l = &h->shared.checks.local;

	l->wall_lead = h->local.wall_lead;
	shared_checks_notice_stall(&h->shared.checks, now);
	/* The pause and the pulse need no action. */
	(void)local_due(l, tick_before(now));
	shared_checks_review(&h->shared.checks, now);
	for (size_t i = 0; i < l->effect_count; i++) {
		struct effect e = l->effects[i];

		probe_do(h, &e);
		if (e.kind == EFFECT_REAP)
			reap_ask(h, buf_slice(&e.id), now);
	}
	local_effects_clear(l);
	outage_show(&h->shared.checks.outage);
	report_send(h);
	heartbeats_answer(&h->shared);
}

/* --- Checks that are repeated for the leader. --- */

/* A run that has not been carried out gives no opinion. */
static void
on_probed(void *arg, const struct probe_result *r)
{
	struct shared_opinion opinion = { .output = r->output };

	if ((r->end == RUN_DONE || r->end == RUN_NOT_CONNECTED) &&
	    r->status <= CHECK_CRITICAL)
		opinion.status = slice_of_text(
		    check_status_text((enum check_status)r->status));
	call_answer(arg, &shared_opinion_type, &opinion);
}

void
on_shared_probe(
    struct daemon *d, struct call *call, const struct shared_check *q)
{
	if (q->type == NULL || !check_is_probe(check_kind_of(q->type)) ||
	    !shareable_check(q->type) ||
	    probe_repeat(d->state, q, on_probed, call) != ERR_OK)
		call_answer(
		    call, &shared_opinion_type, &(struct shared_opinion){});
}
