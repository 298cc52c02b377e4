/*
 * Runs checks: passes requests from the core to the right helper, and results
 * back to the core.
 */
#include "common/log/log.h"
#include "probe_run.h"

static void
runs_lose(const struct healthd *h, struct local *l, int64_t prober)
{
	struct slice text =
	    SLICE("The process that ran this check (healthd-prober) has died");

	for (size_t i = 0; i < l->checks.count; i++) {
		struct local_check *c = (struct local_check *)l->checks.rows[i];

		if (c->run != 0 && c->kind != CHECK_SCRIPT &&
		    probe_prober_of(l, c) == prober &&
		    !shared_probes_is_waiting(h, c->run))
			local_run_lost(l, c, text, instant_now());
	}
}

/* A prober has died, and its runs are lost. */
static void
probes_fail(struct healthd *h, int64_t prober)
{
	runs_lose(h, &h->local, prober);
	runs_lose(h, &h->shared.checks.local, prober);
	if (prober != PROBER_MAIN)
		return;
	shared_probes_lose(h);
	errands_fail_probes(h);
}

static void
on_result(void *arg, const struct probe_result *result)
{
	struct healthd *h = arg;

	/* A supervisor may send its signal to the helpers and scripts, too. */
	if (daemon_is_draining(h->daemon))
		return;
	if (result->end == RUN_STARVED)
		self_check_starved(h, result->exit_code);
	if (shared_probes_result(h, result))
		return;
	if (result->run == 0)
		probes_fail(h, result->exit_code);
	else if (result->run & ERRAND_BIT)
		errand_result(h, result);
	else
		probe_end(h, result);
}

/* healthd can't fork another runner without its privileges. So it exits; the
 * launcher restarts it, and it loads its saved services and checks. */
static void
on_gone(void *arg)
{
	struct healthd *h = arg;

	if (daemon_is_draining(h->daemon))
		return;
	log_error("agent",
	    "The process that runs scripts has died, restarting healthd", "");
	daemon_stop(h->daemon, 1);
}

void
probe_open(struct healthd *h)
{
	struct ev_loop *loop = h->daemon->loop;

	shared_probes_init(&h->shared_probes);
	h->scripts = helper_new(loop, h->ends.scripts, on_result, on_gone, h);
	for (size_t i = 0; i < PROBER_COUNT; i++)
		h->probes[i] =
		    helper_new(loop, h->ends.probes[i], on_result, on_gone, h);
}

/* Suspects run one at a time in their own prober, and so need no room. */
static void
run_begin(struct healthd *h, const struct local *l, struct local_check *c)
{
	if (probe_is_shared(c->run) && probe_prober_of(l, c) == PROBER_MAIN)
		shared_probes_add(h, c);
	else
		(void)probe_start(h, c);
}

/* A helper hangs. healthd may not be allowed to kill it, as it may run as
 * another user, so healthd exits and is restarted. */
static void
on_hang(struct healthd *h, const struct effect *e)
{
	log_error("agent",
	    "A process that runs checks is not responding, restarting healthd",
	    "check=%.*s", SLICE_ARGS(buf_slice(&e->id)));
	daemon_stop(h->daemon, 1);
}

/* Send the cancellation to the runner and a prober: the check may be gone, and
 * only its kind tells which of them has the run. No script is shared. */
static void
run_cancel(struct healthd *h, uint64_t run)
{
	struct probe_request request = { .run = run, .is_cancel = true };
	enum prober_id prober = run == h->suspects_sent[probe_is_shared(run)]
				    ? PROBER_SUSPECTS
				    : PROBER_MAIN;

	if (shared_probes_cancel(h, run))
		return;
	if ((!probe_is_shared(run) &&
		helper_send(h->scripts, &request) != ERR_OK) ||
	    helper_send(h->probes[prober], &request) != ERR_OK)
		log_warn(
		    "agent", "Could not cancel a running check or handler", "");
}

void
probe_do(struct healthd *h, const struct effect *e)
{
	struct local *l = probe_local_of(h, e->run);
	struct local_check *c = local_check_find(l, buf_slice(&e->id));

	if (e->kind == EFFECT_CANCEL)
		run_cancel(h, e->run);
	else if (e->kind == EFFECT_HANGS)
		on_hang(h, e);
	else if (e->kind == EFFECT_RUN && c != NULL && c->run == e->run &&
		 !daemon_is_draining(h->daemon))
		run_begin(h, l, c);
}
