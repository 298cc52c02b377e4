/*
 * Runs checks: passes requests from the core to the right helper, and results
 * back to the core.
 */
#include "common/daemon/configuration.h"
#include "common/log/log.h"
#include "errand.h"
#include "healthd.h"
#include "healthd/core/expose.h"
#include "script_faults.h"

static void
run_ended(struct healthd *h, const struct probe_result *r)
{
	if (r->end > RUN_AGAIN || r->end == RUN_OUTPUT ||
	    r->status > CHECK_CRITICAL)
		return; /* malformed; helpers are not trusted */
	script_faults_note(h, r);
	local_run_ended(&h->local, r->check_id, r->run, (enum run_end)r->end,
	    (enum check_status)r->status, r->output, instant_now());
}

static enum prober_id
prober_of(const struct healthd *h, const struct local_check *c)
{
	return (c->run == h->local.suspect_run ? PROBER_SUSPECTS : PROBER_MAIN);
}

/* A prober has died, and its runs are lost. */
static void
probes_fail(struct healthd *h, int64_t prober)
{
	struct slice text = SLICE("The prober died while it ran this check");

	for (size_t i = 0; i < h->local.checks.count; i++) {
		struct local_check *c =
		    (struct local_check *)h->local.checks.rows[i];

		if (c->run != 0 && c->kind != CHECK_SCRIPT &&
		    prober_of(h, c) == prober)
			local_run_lost(&h->local, c, text, instant_now());
	}
	if (prober == PROBER_MAIN)
		errands_fail_probes(h);
}

static void
on_result(void *arg, const struct probe_result *result)
{
	struct healthd *h = arg;

	/* A supervisor may send its signal to the helpers and scripts, too. */
	if (daemon_is_draining(h->daemon))
		return;
	if (result->run == 0)
		probes_fail(h, result->exit_code);
	else if (result->run & ERRAND_BIT)
		errand_result(h, result);
	else
		run_ended(h, result);
}

/* healthd can't fork another runner without its privileges. So it exits; the
 * launcher restarts it, and it loads its saved services and checks. */
static void
on_gone(void *arg)
{
	struct healthd *h = arg;

	if (daemon_is_draining(h->daemon))
		return;
	log_error("agent", "The runner has died, starting over", "");
	daemon_stop(h->daemon, 1);
}

void
probe_open(struct healthd *h)
{
	struct ev_loop *loop = h->daemon->loop;

	h->scripts = helper_new(loop, h->ends.scripts, on_result, on_gone, h);
	for (size_t i = 0; i < PROBER_COUNT; i++)
		h->probes[i] =
		    helper_new(loop, h->ends.probes[i], on_result, on_gone, h);
}

/* Send a request, with the agent's TLS if the check is to use it. The prober
 * ends when it is idle, so each request brings the files along. */
static enum err
run_send(const struct healthd *h, struct helper *helper,
    struct probe_request request)
{
	const struct config *config = h->daemon->config;
	const struct config_keys *keys = &config->keys;
	struct buf paths = { 0 };
	enum err err;

	if (keys->enable_agent_tls_for_checks && helper != h->scripts &&
	    check_may_use_tls(&request.check)) {
		configuration_paths_put(&config->tls[TLS_RPC], &paths);
		request.input = buf_slice(&h->daemon->certificates.merged);
		request.tls_paths = buf_slice(&paths);
		request.tls_ciphers = config->tls[TLS_RPC].tls_cipher_suites;
		request.tls_name = keys->server_name.size > 0
				       ? keys->server_name
				       : slice_of_text(config->node_name);
	}
	err = helper_send(helper, &request);
	buf_deinit(&paths);
	return (err);
}

static void
run_start(struct healthd *h, struct local_check *c)
{
	struct helper *helper =
	    c->kind == CHECK_SCRIPT ? h->scripts : h->probes[prober_of(h, c)];
	struct buf target = { 0 };
	struct probe_request request = {
		.run = c->run,
		.output_max =
		    check_output_max(&c->type, h->local.config.output_max),
		.timeout = check_timeout(&c->type),
		.avoids_link_local =
		    h->daemon->config->keys.disable_link_local_checks,
		.check_id = c->row.id,
		.check = expose_route(&h->local, c, &target),
	};
	enum err err = run_send(h, helper, request);
	struct slice text = slice_of_text(err_text(err));

	buf_deinit(&target);
	if (helper == h->probes[PROBER_SUSPECTS])
		h->suspect_sent = c->run;
	if (err != ERR_OK)
		local_run_ended(&h->local, c->row.id, c->run, RUN_NOT_STARTED,
		    CHECK_CRITICAL, text, instant_now());
}

/* A helper hangs. healthd may not be allowed to kill it, as it may run as
 * another user, so healthd exits and is restarted. */
static void
on_hang(struct healthd *h, const struct effect *e)
{
	log_error("agent", "A helper hangs, starting over", "check=%.*s",
	    SLICE_ARGS(buf_slice(&e->id)));
	daemon_stop(h->daemon, 1);
}

/* Send the cancellation to the runner and a prober: the check may be gone, and
 * only its kind tells which of them has the run. */
static void
run_cancel(struct healthd *h, uint64_t run)
{
	struct probe_request request = { .run = run, .is_cancel = true };
	enum prober_id prober =
	    run == h->suspect_sent ? PROBER_SUSPECTS : PROBER_MAIN;

	if (helper_send(h->scripts, &request) != ERR_OK ||
	    helper_send(h->probes[prober], &request) != ERR_OK)
		log_warn("agent", "Could not cancel a run", "");
}

void
probe_do(struct healthd *h, const struct effect *e)
{
	struct local_check *c = local_check_find(&h->local, buf_slice(&e->id));

	if (e->kind == EFFECT_CANCEL)
		run_cancel(h, e->run);
	else if (e->kind == EFFECT_HANGS)
		on_hang(h, e);
	else if (e->kind == EFFECT_RUN && c != NULL && c->run == e->run &&
		 !daemon_is_draining(h->daemon))
		run_start(h, c);
}
