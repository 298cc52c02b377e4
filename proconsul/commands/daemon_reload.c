/* `daemon reload`: makes the named daemons read their configuration again, and
 * waits until each has taken or refused it. */
#include "common/daemon/configuration.h"
#include "proconsul/lib/command.h"
#include "proconsul/launcher/daemon_process.h"

/* A daemon whose reader is slow says so before this. */
#define ANSWER_MS ((RELOAD_PATIENCE_S + 5) * 1000)
#define LOOK_MS	  5

/* clang-format off */
#define RELOAD_OPTIONS(F)                                                      \
	F(TEXT, run_dir, "run-dir", "string", "",                              \
	    "Run directory of the daemons.")
OPTIONS(reload_options, RELOAD_OPTIONS, NO_CLIENT_FLAGS)
/* clang-format on */

/* A daemon counts its reloads in its metrics page. A daemon that exits instead
 * is restarting to apply the configuration, which counts as a reload. */
static enum err
answer_wait(const struct daemon_process *p,
    const struct metrics_reloads *before, struct buf *why)
{
	struct metrics_reloads now;
	int waited;

	for (waited = 0; waited < ANSWER_MS; waited += LOOK_MS) {
		bool has_ended = daemon_process_wait(p, LOOK_MS);

		now = metrics_page_reloads(p->page);
		if (now.refused != before->refused)
			return (FAIL(why, ERR_REFUSED, "%s: %s",
			    daemon_name(p->id), now.why));
		if (now.done != before->done || has_ended)
			return (ERR_OK);
	}
	return (FAIL(why, ERR_TIMEOUT, "%s: no answer after %d seconds",
	    daemon_name(p->id), ANSWER_MS / 1000));
}

static enum err
reload_one(
    const char *run_dir, enum daemon_id id, uint64_t ticket, struct buf *why)
{
	struct metrics_reloads before;
	struct daemon_process p;
	enum err err;

	err = daemon_process_open(&p, run_dir, id, why);
	if (err != ERR_OK)
		return (err);
	before = metrics_page_reloads(p.page);
	err = daemon_process_hang_up(&p, ticket, why);
	if (err == ERR_OK)
		err = answer_wait(&p, &before, why);
	daemon_process_close(&p);
	return (err);
}

static int
reload_work(struct run *run, const void *options)
{
	const struct reload_options *o = options;
	const uint64_t ticket = configuration_ticket_new();
	enum daemon_id ids[DAEMON_COUNT], id;
	int count = 0, status = 0, i;

	if (*o->run_dir == '\0')
		return (say_error("Must specify -run-dir"));
	if (run->argc > DAEMON_COUNT)
		return (run_check_count(run, DAEMON_COUNT));
	for (i = 0; i < run->argc; i++) {
		if (!daemon_find(run->argv[i], &ids[count++]))
			return (say_error(
			    "No daemon is called \"%s\"", run->argv[i]));
	}
	for (id = 0; run->argc == 0 && id < DAEMON_COUNT; id++)
		ids[count++] = id;
	for (i = 0; i < count; i++) {
		if (reload_one(o->run_dir, ids[i], ticket, &run->why) != ERR_OK)
			status = run_fail(run, "Configuration was not read");
	}
	return (status);
}

const struct command_spec daemon_reload_spec = {
	.usage = "daemon reload [options] [DAEMON...]",
	.about = "Reloads the configuration of the named daemons on this "
		 "machine, or of all daemons if none is named. The command "
		 "sends a signal instead of using the HTTP API. It waits until "
		 "each daemon has reloaded, and prints the reason if a daemon "
		 "rejects the configuration.",
	.options = reload_options,
	.work = reload_work,
};
