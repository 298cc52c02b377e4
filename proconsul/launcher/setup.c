/*
 * `setup`: makes the directories for daemons that are units of their own,
 * before the first of them starts; see place.h.
 */
#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proconsul/lib/command.h"
#include "accepted.h"
#include "common/base/called.h"
#include "common/base/release.h"
#include "common/config/config.h"
#include "common/config/config_blame.h"
#include "common/config/config_check.h"
#include "common/daemon/places.h"
#include "place.h"

/* clang-format off */
#define SETUP_OPTIONS(F)                                                       \
	F(TEXT, run_dir, "run-dir", "string", "",                              \
	    "Directory of the daemons' sockets and pages, as each of them "    \
	    "is told with -run-dir.")                                          \
	F(BOOL, is_verbose, "verbose", "", false,                              \
	    "Tell the release, and what was made or changed.")
OPTIONS(setup_options, SETUP_OPTIONS, NO_CLIENT_FLAGS)
/* clang-format on */

/* Make the run directory itself. It must belong to us, and nobody else may
 * write to it. */
static enum err
run_dir_make(const char *path, FILE *report, struct buf *why)
{
	mode_t mode = geteuid() == 0 ? 0711 : 0700;
	struct stat st;

	if (mkdir(path, 0700) == 0) {
		if (report != NULL)
			fprintf(report, "made %s\n", path);
	} else if (errno != EEXIST) {
		return (
		    FAIL(why, ERR_IO, "mkdir %s: %s", path, strerror(errno)));
	}
	if (lstat(path, &st) != 0 || !S_ISDIR(st.st_mode))
		return (FAIL(why, ERR_REFUSED, "%s is no directory", path));
	if (st.st_uid != geteuid())
		return (FAIL(why, ERR_REFUSED,
		    "%s belongs to user %u, and this is user %u: run setup "
		    "as its owner, or name another -run-dir",
		    path, (unsigned)st.st_uid, (unsigned)geteuid()));
	/* Daemons started by root are other users. They must pass through the
	 * directory, but need not list it. */
	if ((st.st_mode & 07777) != mode && chmod(path, mode) != 0)
		return (
		    FAIL(why, ERR_IO, "chmod %s: %s", path, strerror(errno)));
	return (ERR_OK);
}

/* Some keys only work with a launcher: warn of pid_file, and refuse -dev
 * without a node ID. */
static enum err
launcher_keys_check(const struct config *config, struct buf *why)
{
	if (config->keys.pid_file.size > 0)
		say_error("pid_file is the launcher's: daemons that are units "
			  "of their own write none");
	if (!config->is_dev || *config->node_id != '\0')
		return (ERR_OK);
	return (FAIL(why, ERR_REFUSED,
	    ADVICE("-dev keeps no node ID that the daemons could share: give "
		   "one with -node-id, or run `proconsul agent -dev`")));
}

/* Check that daemons which start as their own users can reach their parts of
 * the data directory, while it can still be corrected. */
static enum err
ways_check(const struct config *config, struct buf *why)
{
	enum err err = ERR_OK;
	enum daemon_id id;

	for (id = 0; err == ERR_OK && id < DAEMON_COUNT; id++) {
		if (!config->is_dev && geteuid() == 0 &&
		    *daemon_rows[id].writes != '\0')
			err = places_check_way(config->data_dir, id, why);
	}
	return (err);
}

static enum err
place_set_up(const struct run *run, const struct setup_options *o,
    const struct config *config, struct buf *why)
{
	FILE *report = o->is_verbose ? stdout : NULL;
	struct taking taking = { config->data_dir, .is_launched = false };
	char node_id[PLACE_NODE_ID_BYTES];
	bool is_change;
	enum err err;

	err = config_check_start(config, why);
	if (err != ERR_OK)
		config_blame_loaded(
		    config, run->agent_argc, run->agent_argv, NULL, why);
	else
		err = launcher_keys_check(config, why);
	if (err == ERR_OK)
		err = place_data_look(config, false, &is_change, why);
	if (err == ERR_OK)
		err = ways_check(config, why);
	if (err == ERR_OK)
		err = run_dir_make(o->run_dir, report, why);
	if (err == ERR_OK)
		err = place_data_make(config, &taking, node_id, report, why);
	if (err == ERR_OK && taking.exposure.size > 0)
		say_error(PLACE_EXPOSED ": %s", buf_text(&taking.exposure));
	buf_deinit(&taking.exposure);
	if (err == ERR_OK)
		err = ways_check(config, why); /* can daemons reach it? */
	if (err == ERR_OK)
		err = place_run_fill(o->run_dir, report, why);
	if (err == ERR_OK)
		err = accepted_folder_make(o->run_dir, report, why);
	if (err == ERR_OK)
		accepted_forget(o->run_dir);
	return (err);
}

static int
setup_work(struct run *run, const void *options)
{
	const struct setup_options *o = options;
	struct config *config;
	enum err err;
	size_t i;

	if (*o->run_dir != '/')
		return (say_error("Must specify -run-dir, as a path that "
				  "begins with a slash"));
	if (strlen(o->run_dir) >= PLACE_RUN_DIR_MAX)
		return (say_error("-run-dir is longer than the %d bytes that "
				  "paths of sockets leave it",
		    PLACE_RUN_DIR_MAX - 1));
	/* Under the units there is no banner, and this begins the log. */
	if (o->is_verbose)
		fprintf(stderr, "proconsul %s\n", release_text());
	config = config_load(run->agent_argc, run->agent_argv, &run->why);
	if (config == NULL)
		return (run_fail(run, "Config validation failed"));
	for (i = 0; i < config->warning_count; i++)
		say_error("%s", config->warnings[i]);
	err = place_set_up(run, o, config, &run->why);
	config_free(config);
	if (err != ERR_OK)
		return (run_fail(run, "Setup failed"));
	return (0);
}

const struct command_spec setup_spec = {
	.usage = "setup [options] [AGENT_OPTION...]",
	.about = "Makes the directories that the daemons need: those of the "
		 "data directory and of the run directory, with their "
		 "owners and modes. Its own options come first, then those "
		 "that each daemon gets, too. It may be run again at any "
		 "time.",
	.options = setup_options,
	.takes_agent_flags = true,
	.work = setup_work,
};
