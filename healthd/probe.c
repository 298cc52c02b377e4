/*
 * Runs checks: passes requests from the core to the right helper, and results
 * back to the core.
 */
#include "common/daemon/configuration.h"
#include "common/log/log.h"
#include "healthd.h"
#include "healthd/core/expose.h"
#include "script_faults.h"

static bool
is_shared(uint64_t run)
{
	return ((run & SHARED_RUN_BIT) != 0);
}

/* Returns the checks to which a run belongs. */
static struct local *
local_of(struct healthd *h, uint64_t run)
{
	return (is_shared(run) ? &h->shared.checks.local : &h->local);
}

static void
run_ended(struct healthd *h, const struct probe_result *r)
{
	if (r->end > RUN_STARVED || r->end == RUN_OUTPUT ||
	    r->status > CHECK_CRITICAL)
		return; /* malformed; helpers are not trusted */
	if (is_shared(r->run)) {
		shared_confirm_result(h, r);
		return;
	}
	script_faults_note(h, r);
	local_run_ended(&h->local, r->check_id, r->run, (enum run_end)r->end,
	    (enum check_status)r->status, r->output, instant_now());
}

static enum prober_id
prober_of(const struct local *l, const struct local_check *c)
{
	return (c->run == l->suspect_run ? PROBER_SUSPECTS : PROBER_MAIN);
}

static void
runs_lose(const struct healthd *h, struct local *l, int64_t prober)
{
	struct slice text = SLICE("The prober died while it ran this check");

	for (size_t i = 0; i < l->checks.count; i++) {
		struct local_check *c = (struct local_check *)l->checks.rows[i];

		if (c->run != 0 && c->kind != CHECK_SCRIPT &&
		    prober_of(l, c) == prober &&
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

	shared_probes_init(&h->shared_probes);
	h->scripts = helper_new(loop, h->ends.scripts, on_result, on_gone, h);
	for (size_t i = 0; i < PROBER_COUNT; i++)
		h->probes[i] =
		    helper_new(loop, h->ends.probes[i], on_result, on_gone, h);
}

/* Returns the request for a check, with the agent's TLS if the check is to use
 * it. The prober ends when it is idle, so each request brings the files along.
 * The request points into *paths. */
static struct probe_request
request_of(const struct healthd *h, struct slice check_id,
    const struct check_type *check, struct buf *paths)
{
	const struct config *config = h->daemon->config;
	const struct config_keys *keys = &config->keys;
	struct probe_request request = {
		.output_max =
		    check_output_max(check, h->local.config.output_max),
		.timeout = check_timeout(check),
		.avoids_link_local = keys->disable_link_local_checks,
		.check_id = check_id,
		.check = *check,
	};

	if (keys->enable_agent_tls_for_checks &&
	    check_kind_of(check) != CHECK_SCRIPT && check_may_use_tls(check)) {
		configuration_paths_put(&config->tls[TLS_RPC], paths);
		request.input = buf_slice(&h->daemon->certificates.merged);
		request.tls_paths = buf_slice(paths);
		request.tls_ciphers = config->tls[TLS_RPC].tls_cipher_suites;
		request.tls_name = keys->server_name.size > 0
				       ? keys->server_name
				       : slice_of_text(config->node_name);
	}
	return (request);
}

enum err
probe_request_send(struct healthd *h, struct helper *helper, uint64_t run,
    struct slice check_id, const struct check_type *check)
{
	struct buf paths = { 0 };
	struct probe_request request = request_of(h, check_id, check, &paths);
	enum err err;

	request.run = run;
	request.is_shared = (run & (SHARED_RUN_BIT | REPEAT_RUN_BIT)) != 0;
	err = helper_send(helper, &request);
	buf_deinit(&paths);
	return (err);
}

/* A full queue says nothing about the service, so the check keeps its result.
 */
bool
probe_start(struct healthd *h, struct local_check *c)
{
	struct local *l = local_of(h, c->run);
	struct helper *helper =
	    c->kind == CHECK_SCRIPT ? h->scripts : h->probes[prober_of(l, c)];
	struct buf target = { 0 };
	struct check_type check = expose_route(l, c, &target);
	enum err err = probe_request_send(h, helper, c->run, c->row.id, &check);

	buf_deinit(&target);
	if (helper == h->probes[PROBER_SUSPECTS])
		h->suspects_sent[is_shared(c->run)] = c->run;
	if (err == ERR_OK)
		return (true);
	if (err == ERR_FULL)
		self_check_starved(h, STARVED_BY_QUEUE);
	run_ended(h, &(struct probe_result){ .run = c->run,
			 .check_id = c->row.id,
			 .end = err == ERR_FULL ? RUN_STARVED : RUN_NOT_STARTED,
			 .status = CHECK_CRITICAL,
			 .output = slice_of_text(err_text(err)) });
	return (false);
}

/* Suspects run one at a time in their own prober, and so need no room. */
static void
run_begin(struct healthd *h, const struct local *l, struct local_check *c)
{
	if (is_shared(c->run) && prober_of(l, c) == PROBER_MAIN)
		shared_probes_add(h, c);
	else
		(void)probe_start(h, c);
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
 * only its kind tells which of them has the run. No script is shared. */
static void
run_cancel(struct healthd *h, uint64_t run)
{
	struct probe_request request = { .run = run, .is_cancel = true };
	enum prober_id prober = run == h->suspects_sent[is_shared(run)]
				    ? PROBER_SUSPECTS
				    : PROBER_MAIN;

	if (shared_probes_cancel(h, run))
		return;
	if ((!is_shared(run) && helper_send(h->scripts, &request) != ERR_OK) ||
	    helper_send(h->probes[prober], &request) != ERR_OK)
		log_warn("agent", "Could not cancel a run", "");
}

void
probe_do(struct healthd *h, const struct effect *e)
{
	struct local *l = local_of(h, e->run);
	struct local_check *c = local_check_find(l, buf_slice(&e->id));

	if (e->kind == EFFECT_CANCEL)
		run_cancel(h, e->run);
	else if (e->kind == EFFECT_HANGS)
		on_hang(h, e);
	else if (e->kind == EFFECT_RUN && c != NULL && c->run == e->run &&
		 !daemon_is_draining(h->daemon))
		run_begin(h, l, c);
}
