/* Reloads when the files change; see auto_reload.h. */
#include "auto_reload.h"

#include "common/daemon/configuration.h"
#include "common/log/log.h"

#define LOG_NAME	"agent"
#define LOOK_S		2.0
#define SETTLE_S	0.5
#define RELOAD_DEADLINE SECONDS(30)

static void
look_after(struct auto_reload *r, double seconds)
{
	ev_timer_stop(r->daemon->loop, &r->look);
	ev_timer_set(&r->look, seconds, 0);
	ev_timer_start(r->daemon->loop, &r->look);
}

/* healthd has logged a refusal. If it did not answer, try again. */
static void
on_reloaded(void *arg, const struct answer *answer)
{
	struct auto_reload *r = arg;

	r->ask = 0;
	if (answer->err != ERR_OK && answer->err != ERR_REFUSED)
		r->tried = 0;
}

static void
reading_use(struct auto_reload *r, struct slice reading)
{
	struct edge *healthd = r->daemon->edges[DAEMON_healthd];
	struct reader in = reader(reading);
	enum configuration_files verdict = read_u8(&in);
	uint64_t digest = read_be64(&in);

	if (verdict == FILES_ACCEPTED) {
		r->tried = 0;
	} else if (digest != r->seen) {
		look_after(r, SETTLE_S);
	} else if (digest != r->tried && verdict == FILES_GUARDED) {
		log_warn(LOG_NAME,
		    "The changed configuration files need `proconsul reload`: "
		    "they change verify_*, ca_file, ca_path or default_policy",
		    "");
		r->tried = digest;
	} else if (digest != r->tried && r->ask == 0 && edge_is_up(healthd)) {
		log_info(LOG_NAME, "Reloading changed configuration files", "");
		r->tried = digest;
		r->ask = edge_ask(healthd, METHOD_Agent_Reload,
		    &agent_caller_type, &(struct agent_caller){ 0 },
		    RELOAD_DEADLINE, on_reloaded, r);
	}
	r->seen = digest;
}

static void
on_answered(struct ev_loop *loop, ev_io *w, int events)
{
	struct buf reading = { 0 }, why = { 0 };
	struct auto_reload *r = w->data;

	(void)events;
	ev_io_stop(loop, w);
	if (!configuration_watched(w->fd, &reading, &why))
		return;
	if (why.size == 0) {
		reading_use(r, buf_slice(&reading));
	} else {
		log_error(LOG_NAME, "auto_reload_config has stopped",
		    "error=\"%s\"", buf_text(&why));
		ev_timer_stop(loop, &r->look);
	}
	buf_deinit(&reading);
	buf_deinit(&why);
}

/* A reload may drop the answer, so the timer does not wait for it. */
static void
on_look(struct ev_loop *loop, ev_timer *w, int events)
{
	struct auto_reload *r = w->data;
	const struct daemon *d = r->daemon;
	uint64_t id = configuration_id(d->argc, d->argv);
	struct buf request = { 0 };

	(void)events;
	look_after(r, LOOK_S);
	buf_put(&request, &id, sizeof(id));
	buf_put_u8(&request, CONFIGURATION_FILES_WATCH);
	configuration_watch(d->configuration, buf_slice(&request));
	buf_deinit(&request);
	ev_io_start(loop, &r->answered);
}

void
auto_reload_start(struct auto_reload *r, struct daemon *d)
{
	if (!d->config->keys.auto_reload_config)
		return;
	if (d->configuration < 0) {
		log_error(LOG_NAME,
		    "auto_reload_config is refused: catalogd has no reader of "
		    "the configuration, see proconsul-daemon(8)",
		    "");
		return;
	}
	r->daemon = d;
	ev_init(&r->look, on_look);
	ev_io_init(&r->answered, on_answered, d->configuration, EV_READ);
	r->look.data = r->answered.data = r;
	look_after(r, LOOK_S);
}
