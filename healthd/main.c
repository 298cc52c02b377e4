/*
 * healthd: this agent's own services and checks. It runs the checks, serves
 * /v1/agent/services and related endpoints, saves what the API registered, and
 * keeps the catalog in agreement with all of it.
 *
 * The core (local, sync, check, agenda) knows no clock, socket or file; the
 * turn below connects it to the files that do. Scripts and probes run in
 * helpers (runner.h), so that this process, which holds tokens and the data
 * directory, has neither network nor children once it runs.
 *
 * Source  docs/consul/semantics.md 5, 8 and 13; docs/consul/config.md 4 to 6
 */
#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "common/base/entropy.h"
#include "common/base/file.h"
#include "common/base/memory_limit.h"
#include "common/config/config_changes.h"
#include "common/config/config_copy.h"
#include "common/config/today.h"
#include "common/daemon/configuration.h"
#include "common/daemon/configure.h"
#include "common/daemon/configure_blame.h"
#include "common/daemon/data_folders.h"
#include "common/daemon/held_memory.h"
#include "common/daemon/memory_folder.h"
#include "common/daemon/privsep/privsep.h"
#include "common/log/crash_report.h"
#include "common/log/log.h"
#include "healthd.h"
#include "healthd/runner/script_user.h"
#include "healthd/saved/persist_name.h"
#include "healthd/watches/watch.h"
#include "healthd/watches/watch_token.h"

struct state {
	struct healthd healthd; /* first, as d->state also points to it */
	/* During the start, why the checks of the configuration are invalid
	 * without the saved services. It is empty if they are valid. */
	struct buf checks_fault;
	struct queued_change retry; /* of damaged files, after a reload */
	bool is_retry_queued;
};

static struct healthd *
healthd_of(struct daemon *d)
{
	return (d->state);
}

static void
local_config_from(const struct config *c, struct local_config *out)
{
	const struct config_keys *keys = &c->keys;

	*out = (struct local_config){
		.node = slice_of_text(c->node_name),
		.datacenter = slice_of_text(c->datacenter),
		.output_max = (size_t)keys->check_output_max_size,
		.update_interval = keys->check_update_interval,
		.hold_max = keys->check_damping,
		.sidecar_port_min = keys->ports.sidecar_min_port,
		.sidecar_port_max = keys->ports.sidecar_max_port,
		.expose_port_min = keys->ports.expose_min_port,
		.expose_port_max = keys->ports.expose_max_port,
		.has_remote_scripts = keys->enable_script_checks,
		.has_local_scripts = keys->enable_script_checks ||
				     keys->enable_local_script_checks,
		.discards_output = keys->discard_check_output,
		.checks_sidecar_address = today(c, TODAY_sidecar_check),
		.merges_lone_proxies = today(c, TODAY_lone_proxy),
		.shows_zeros = today(c, TODAY_zero_durations),
	};
	if (out->output_max > OUTPUT_BYTES_MAX)
		out->output_max = OUTPUT_BYTES_MAX;
}

static void
sync_node_from(const struct config *c, struct sync_node *out)
{
	*out = (struct sync_node){
		.id = slice_of_text(c->node_id),
		.name = slice_of_text(c->node_name),
		.address = slice_of_text(c->advertise_address),
		.datacenter = slice_of_text(c->datacenter),
		.tagged_addresses = c->tagged_addresses,
		.meta = c->node_meta,
	};
}

static struct definitions
definitions_from(const struct config *c)
{
	return ((struct definitions){
	    .services = c->services,
	    .service_count = c->service_count,
	    .checks = c->checks,
	    .check_count = c->check_count,
	});
}

/* --- The turn. --- */

static void
on_timer(struct ev_loop *, ev_timer *, int events)
{
	(void)events; /* only wakes the loop for turn() */
}

static void
timer_set(struct healthd *h, struct instant now)
{
	struct ev_loop *loop = h->daemon->loop;
	struct instant first =
	    instant_min(agenda_first(&h->local.agenda), shared_runs_due(h));
	struct duration wait = NANOSECONDS(0);

	ev_timer_stop(loop, &h->timer);
	if (first.ns == INSTANT_NEVER.ns)
		return;
	if (instant_before(now, first))
		wait = instant_since(first, now);
	ev_now_update(loop);
	ev_timer_set(&h->timer, duration_seconds(wait), 0);
	ev_timer_start(loop, &h->timer);
}

/* What was refused may pass with new tokens. Compare again, once the requests
 * with the old ones are answered. */
static void
tokens_follow(struct healthd *h, struct instant now)
{
	if (!h->has_new_tokens || h->sync.is_comparing || h->sync.pushes > 0)
		return;
	h->has_new_tokens = false;
	sync_hasten(&h->sync, &h->local, now);
}

/* Returns true if checks may have changed. */
static bool
damages_follow(struct healthd *h, struct instant now)
{
	struct definitions all = definitions_from(h->daemon->config);

	if (!persist_review(&h->persist, &h->local, now))
		return (false);
	orphans_follow(h, &all, now);
	return (true);
}

static void
turn(struct daemon *d)
{
	struct healthd *h = healthd_of(d);
	struct instant now = instant_now();
	struct wall wall = wall_now();

	/* 1. Decide: handle everything that is due. */
	h->local.wall_lead.ns = SECONDS(wall.seconds).ns + wall.ns - now.ns;
	change_queue_run(h);
	tokens_follow(h, now);
	self_check_turn(h, now);
	if (local_due(&h->local, now))
		catalog_compare(h);
	local_settle(&h->local, now);
	/* 2. Change files, and start runs. */
	effects_do(h);
	if (damages_follow(h, now)) {
		local_settle(&h->local, now);
		effects_do(h);
	}
	if (h->resume.gate.is_open)
		persist_ttls(&h->persist, &h->local, now);
	/* 3. Only now push to the catalog and answer callers. */
	shared_runs_turn(h, now);
	shared_probes_turn(h);
	shared_move_turn(h);
	alias_remote_watch(h);
	central_follow(h);
	if (h->central.new_count == 0) /* else a proxy lacks its defaults */
		catalog_push(h);
	waiters_answer(h);
	service_waiters_answer(h);
	watches_turn(h);
	persist_flush(&h->persist);
	resume_reserve(h, now);
	timer_set(h, now);
}

/* --- Start, reload, peers. --- */

/* Configuration files come first, because they win over saved definitions. But
 * their checks must wait if one belongs to a saved service. */
static void
configured_load(struct state *s, struct instant now)
{
	struct healthd *h = &s->healthd;
	const struct daemon *d = h->daemon;
	struct definitions first = definitions_from(d->config);
	struct buf why = {};

	if (local_reload_check(&h->local, &first, &s->checks_fault) != ERR_OK) {
		first.check_count = 0;
		/* Without a reader, find the faulty line now. The files may be
		 * closed to healthd's own user. */
		if (d->configuration < 0)
			configure_blame(d->config, d->argc, d->argv, NULL,
			    &s->checks_fault);
	}
	if (local_reload(&h->local, &first, now, &why) != ERR_OK)
		configure_fatal(d, &why);
	buf_deinit(&why);
}

/* Load the checks that have waited for the saved services, and move the
 * sidecars of files off the ports of those services. Nobody has seen the
 * earlier ports, since no turn has run yet. */
static void
configured_complete(struct state *s, struct instant now)
{
	struct healthd *h = &s->healthd;
	struct definitions all = definitions_from(h->daemon->config);
	struct arena arena = {};
	struct buf why = {};

	all.chooses_anew = true;
	/* The service of a check may have been deregistered since the files
	 * were accepted. */
	orphans_drop(h, &all, configure_is_accepted(), &arena);
	if (local_reload(&h->local, &all, now, &why) != ERR_OK) {
		bool is_same = slice_starts_with(
		    buf_slice(&s->checks_fault), buf_slice(&why));

		configure_fatal(h->daemon, is_same ? &s->checks_fault : &why);
	}
	arena_deinit(&arena);
	buf_deinit(&why);
}

static void
saved_load(struct state *s, struct instant now)
{
	struct healthd *h = &s->healthd;
	int folders[SAVED_KIND_COUNT];

	for (size_t kind = 0; kind < SAVED_KIND_COUNT; kind++)
		folders[kind] = data_folders_get(saved_folders[kind]);
	persist_init(
	    &h->persist, h->daemon->config->data_dir, folders, h->daemon->disk);
	persist_load(&h->persist, &h->local, now);
	configured_complete(s, now);
	buf_deinit(&s->checks_fault);
	persist_load_states(&h->persist, &h->local, now);
	damages_follow(h, now);
}

/* Warn if scripts run as healthd's own user, whose files they can read. */
static void
runner_user_check(const struct config *config)
{
	const struct config_keys *keys = &config->keys;

	if ((keys->enable_script_checks || keys->enable_local_script_checks) &&
	    !privsep_may_change_users())
		log_warn("agent",
		    "Script checks run as the same user as healthd, because "
		    "healthd is not permitted to switch users",
		    "user=%u", (unsigned)geteuid());
}

static void
shared_open(struct healthd *h, const struct local_config *config)
{
	const struct config *c = h->daemon->config;

	if (c->is_server && c->keys.shared_services)
		h->shared.mode = SHARING_ON;
	shared_checks_init(&h->shared.checks, config, entropy_word());
	TAILQ_INIT(&h->shared.heartbeats);
	shared_move_init(h);
}

static void
healthd_prepare(struct daemon *d)
{
	healthd_of(d)->ends = runner_start(d->argc, d->argv);
}

static void
healthd_open(struct daemon *d)
{
	struct healthd *h = healthd_of(d);
	struct instant now = instant_now();
	struct local_config config;
	struct sync_node node;
	uint64_t seed = entropy_word();
	struct buf why = {};

	if (!script_user_exists(&d->config->keys, &why))
		configure_fatal(d, &why);
	script_user_put(&d->config->keys, &h->script_user);
	h->daemon = d;
	if (d->config->is_dev)
		memory_folder_open(held_memory_open("registrations"));
	h->born = (uint64_t)now.ns | 1;
	runner_user_check(d->config);
	runner_configure(&h->ends, d->config, d->is_launched);
	watch_token_open(h);
	h->central.is_enabled = d->config->keys.enable_central_service_config;
	local_config_from(d->config, &config);
	sync_node_from(d->config, &node);
	local_init(&h->local, &config, seed);
	sync_init(&h->sync, &node);
	change_queue_init(&h->changes);
	shared_open(h, &config);
	self_check_init(&h->self_check, now);
	configured_load(d->state, now);
	resume_open(h);
}

/* All definitions are loaded before the first comparison, or the catalog would
 * drop them. */
static void
healthd_start(struct daemon *d)
{
	struct healthd *h = healthd_of(d);

	saved_load(d->state, instant_now());
	resume_load(h);
	probe_open(h);
	ev_timer_init(&h->timer, on_timer, 0, 0);
	waiters_init(h);
}

static bool
watches_check(const struct config *next, struct buf *why)
{
	struct buf reason = {};
	struct watch_plans plans;
	struct arena arena;
	enum err err;

	arena_init(&arena);
	err = watch_plans_read(next, &arena, &plans, &reason);
	if (err != ERR_OK)
		buf_printf(
		    why, "Failed reloading watches: %s", buf_text(&reason));
	arena_deinit(&arena);
	buf_deinit(&reason);
	return (err == ERR_OK);
}

#define RELOAD_FAILED "Failed reloading services: "

/* Validate definitions and watches before a reload: well-formed files may still
 * contain invalid ones. The error of a definition begins with `before`. */
static bool
definitions_check(const struct local *l, const struct definitions *all,
    const struct config *next, const char *before, struct buf *why)
{
	struct buf reason = {};
	enum err err = local_reload_check(l, all, &reason);

	if (err != ERR_OK)
		buf_printf(why, "%s%s", before, buf_text(&reason));
	buf_deinit(&reason);
	return (err == ERR_OK && watches_check(next, why));
}

static bool
healthd_check(
    const struct daemon *d, const struct config *next, struct buf *why)
{
	const struct healthd *h = d->state;
	struct definitions all = definitions_from(next);
	struct arena arena = {};
	bool is_valid;

	orphans_drop(h, &all, false, &arena);
	is_valid = definitions_check(&h->local, &all, next, RELOAD_FAILED, why);
	arena_deinit(&arena);
	return (is_valid);
}

/* Turn the checks of saved services into checks of the node, which need no
 * service to pass. With -dev only healthd knows them, so any may exist.
 * Returns false if a check may need a saved service, and we may not read those. */
static bool
saved_services_assume(struct config *config)
{
	const struct slice path =
	    arena_printf(&config->arena, "%s/services", config->data_dir);
	int folder = open(arena_text(&config->arena, path),
	    O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	bool is_closed = folder < 0 && errno == EACCES, is_needed = false;

	for (size_t i = 0; i < config->check_count; i++) {
		struct slice *id = &config->checks[i].service_id;

		is_needed |= id->size > 0;
		if (*config->data_dir == '\0' ||
		    persist_name_exists(folder, *id))
			*id = SLICE("");
	}
	if (folder >= 0)
		close(folder);
	return (!is_closed || !is_needed);
}

static enum err
definitions_check_offline(
    struct config *config, const char *before, struct buf *why)
{
	struct local_config settings;
	struct definitions all;
	struct local local;
	bool is_valid, is_closed;

	local_config_from(config, &settings);
	local_init(&local, &settings, 1);
	is_closed = !saved_services_assume(config);
	all = definitions_from(config);
	is_valid = definitions_check(&local, &all, config, before, why);
	if (!is_valid && is_closed)
		buf_printf(why,
		    " (cannot read the saved services in %s/services: "
		    "permission denied)",
		    config->data_dir);
	local_deinit(&local);
	if (is_valid)
		return (ERR_OK);
	return (is_closed ? ERR_REFUSED : ERR_INVALID);
}

static enum err
healthd_check_offline(struct config *config, struct buf *why)
{
	if (!script_user_exists(&config->keys, why))
		return (ERR_INVALID);
	return (definitions_check_offline(config, RELOAD_FAILED, why));
}

typedef bool judge_fn(struct slice input, int argc, char **argv, struct buf *);

/* Judge a configuration for its reader; see CONFIGURATION_CHECK_FLAG. */
static bool
state_judge(struct slice input, int argc, char **argv, struct buf *why)
{
	struct configuration_state state = configuration_state_of(input);
	struct config *config =
	    configuration_state_load(&state, argc, argv, why);

	return (config != NULL && healthd_check_offline(config, why) == ERR_OK);
}

/* Judge files for `validate`; see CONFIGURATION_VALIDATE_FLAG. */
static bool
files_judge(struct slice input, int argc, char **argv, struct buf *why)
{
	struct config *config = config_copy_validate(argc, argv, input, why);

	return (config != NULL &&
		definitions_check_offline(config, "", why) == ERR_OK);
}

[[noreturn]] static void
check_main(judge_fn *judge, int argc, char **argv)
{
	struct buf input = {}, verdict = {};

	crash_report_start("healthd", STDERR_FILENO);
	memory_yield();
	if (!file_read_open(STDIN_FILENO, UINT32_MAX / 2, &input))
		fatal("cannot read standard input: %s", strerror(errno));
	if (judge(buf_slice(&input), argc, argv, &verdict))
		buf_put_text(&verdict, CONFIGURATION_CHECK_PASSED);
	_exit(file_write_open(STDOUT_FILENO, buf_slice(&verdict)) ? 0 : 1);
}

/* healthd reloads before the other daemons, so it logs the changes for all. */
static void
changes_log(const struct reload_changes *changes)
{
	struct buf line = {};
	size_t i;

	for (i = 0; i < changes->count; i++) {
		buf_reset(&line);
		config_change_put(&changes->items[i], &line);
		log_info("agent", "Reloaded", "%s", buf_text(&line));
	}
	buf_deinit(&line);
}

static void
retry_begin(void *arg)
{
	struct state *s = arg;

	s->is_retry_queued = false;
	persist_retry(&s->healthd.persist, &s->healthd.local);
}

/* Read the damaged files again. The reload does not wait for that. */
static void
retry_enqueue(struct state *s)
{
	if (s->is_retry_queued)
		return;
	s->is_retry_queued = true;
	s->retry = (struct queued_change){ retry_begin, s };
	change_queue_add(&s->healthd, &s->retry);
}

static void
healthd_reload(struct daemon *d, const struct config *)
{
	struct healthd *h = healthd_of(d);
	struct definitions all = definitions_from(d->config);
	struct local_config config;
	struct sync_node node;
	uint64_t changes = h->local.changes;
	struct arena arena = {};
	struct buf why = {};

	local_config_from(d->config, &config);
	h->local.config = config;
	shared_checks_configure(&h->shared.checks, &config);
	sync_node_from(d->config, &node);
	sync_node_set(&h->sync, &node);
	orphans_drop(h, &all, false, &arena);
	if (local_reload(&h->local, &all, instant_now(), &why) != ERR_OK)
		log_error("agent", "Failed to reload configs", "error=\"%s\"",
		    buf_text(&why));
	else
		changes_log(&d->config->changes);
	/* A change that is being saved was judged by the old definitions. */
	if (h->local.changes != changes)
		persist_outdate(&h->persist);
	retry_enqueue(d->state);
	if (h->has_watches_begun)
		watches_start(h);
	arena_deinit(&arena);
	buf_deinit(&why);
}

/* A restarted catalogd has only what is in the Raft log, which may lack our
 * latest changes. So compare again. */
static void
healthd_on_peer(struct daemon *d, struct edge *, bool is_up)
{
	struct healthd *h = healthd_of(d);

	shared_runs_stop(h);
	if (!is_up)
		return;
	resume_ask(h);
	sync_hasten(&h->sync, &h->local, instant_now());
	if (!h->has_watches_begun)
		watches_start(h);
	h->has_watches_begun = true;
}

static enum drain_state
healthd_drain(struct daemon *d)
{
	return (watches_are_awaited(healthd_of(d)) ? DRAIN_SERVING
						   : resume_drain(d));
}

static void
healthd_stop(struct daemon *d)
{
	watches_save(healthd_of(d));
	resume_save(d);
}

int
main(int argc, char **argv)
{
	const struct daemon_spec spec = {
		.id = DAEMON_healthd,
		.job = "healthd keeps this agent's services, runs their health "
		       "checks, and syncs both\n"
		       "with the catalog.",
		.state_size = sizeof(struct state),
		.prepare = healthd_prepare,
		.open = healthd_open,
		.start = healthd_start,
		.turn = turn,
		.drain = healthd_drain,
		.stop = healthd_stop,
		.check = healthd_check,
		.check_offline = healthd_check_offline,
		.reload = healthd_reload,
		.on_peer = healthd_on_peer,
		.handlers = healthd_handlers,
		.intercept = resume_intercept,
	};

	if (argc > 1 && strcmp(argv[1], CONFIGURATION_CHECK_FLAG) == 0)
		check_main(state_judge, argc - 2, argv + 2);
	if (argc > 1 && strcmp(argv[1], CONFIGURATION_VALIDATE_FLAG) == 0)
		check_main(files_judge, argc - 2, argv + 2);
	configure_blame_extend(configure_blame_definitions);
	return (daemon_main(&spec, argc, argv));
}
