/* Accepts or refuses the files of the configuration; see acceptance.h. */
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "acceptance.h"
#include "checker.h"
#include "common/base/file.h"
#include "common/base/xmalloc.h"
#include "common/codec/secret.h"
#include "common/config/cloud_line.h"
#include "common/config/config_blame.h"
#include "common/config/config_changes.h"
#include "common/config/config_check.h"
#include "common/config/config_copy.h"
#include "programs.h"
#include "tls_reader.h"

/* --- Services, checks and watches, whose rules only healthd knows. --- */

struct definitions {
	const struct accepted *accepted;
	struct slice state;
};

static void
healthd_exec(const void *input, int out)
{
	const struct definitions *d = input;
	const struct accepted *a = d->accepted;
	char path[PLACE_PATH_MAX];
	struct buf why = { 0 };
	char **argv = xcalloc((size_t)a->argc + 3, sizeof(*argv));
	int in = memfd_create("configuration", MFD_CLOEXEC);

	argv[0] = xstrdup(daemon_name(DAEMON_healthd));
	argv[1] = xstrdup(CONFIGURATION_CHECK_FLAG);
	for (int i = 0; i < a->argc; i++)
		cloud_line_mask(argv[i + 2] = a->argv[i]);
	if (in >= 0 && file_write_open(in, d->state) &&
	    lseek(in, 0, SEEK_SET) == 0 && programs_find(argv[0], path, &why) &&
	    dup2(in, STDIN_FILENO) >= 0 && dup2(out, STDOUT_FILENO) >= 0)
		execv(path, argv);
	_exit(1);
}

static enum err
definitions_check(const struct accepted *a,
    const struct configuration_state *next, const struct config *config,
    struct buf *why)
{
	struct buf state = { 0 }, verdict = { 0 };
	struct definitions definitions = { .accepted = a };
	bool is_usable;

	if (config->service_count == 0 && config->check_count == 0 &&
	    config->keys.watches.count == 0 &&
	    config->keys.script_user.size == 0)
		return (ERR_OK);
	configuration_state_put(next, &state);
	definitions.state = buf_slice(&state);
	is_usable = checker_run("`healthd " CONFIGURATION_CHECK_FLAG
				"`, which checks the services,",
			healthd_exec, &definitions, &verdict, why) &&
		    slice_is(buf_slice(&verdict), CONFIGURATION_CHECK_PASSED);
	if (!is_usable)
		buf_put_slice(why, buf_slice(&verdict));
	secret_wipe(&state);
	buf_deinit(&verdict);
	return (is_usable ? ERR_OK : ERR_REFUSED);
}

/* --- The whole. --- */

/* Returns the files from which keys that need a restart take their values.
 * These are the new `files`, unless they change a key on which several daemons
 * must agree. Then the old ones stay, so that a daemon that restarts alone
 * still agrees with the others. */
static struct slice
base_of(const struct accepted *a, struct config *config, struct slice files)
{
	struct buf ignored = { 0 };
	struct config *base = NULL;
	bool is_kept;

	if (a->has_files)
		base = config_copy_keys(a->argc, a->argv, a->base, &ignored);
	is_kept = base != NULL && config_needs_whole_restart(base, config);
	config_free(base);
	buf_deinit(&ignored);
	return (is_kept ? a->base : files);
}

static enum err
tls_take(struct accepted *next, const struct config *config, struct buf *why)
{
	struct buf paths = configuration_sets(config, TLS_ALL);
	struct buf copy = { 0 }, reason = { 0 };
	enum err err = tls_reader_copy(config, &copy, &reason);

	if (err != ERR_OK)
		buf_printf(why, TLS_RELOAD_FAILED "%s", buf_text(&reason));
	next->tls_paths = arena_copy(&next->arena, buf_slice(&paths));
	next->tls = arena_copy(&next->arena, buf_slice(&copy));
	buf_deinit(&paths);
	secret_wipe(&copy);
	buf_deinit(&reason);
	return (err);
}

/* Put the files into *a and save it. After a failure only the slices of *a have
 * changed. */
static enum err
take(struct accepted *a, struct config *config, struct slice files,
    struct buf *why)
{
	const struct configuration_state state = { .has_files = true,
		.files = files,
		.base = base_of(a, config, files) };
	bool is_known = a->has_files && slice_equal(a->files, files);
	enum err err = config_check_acl(config, why);

	if (err == ERR_OK && !is_known)
		err = definitions_check(a, &state, config, why);
	if (err == ERR_OK)
		err = tls_take(a, config, why);
	if (err == ERR_OK && !is_known)
		err = tls_reader_check_ca(config, why);
	if (err == ERR_OK)
		err = config_check_start(config, why);
	if (err != ERR_OK) {
		config_blame_loaded(config, a->argc, a->argv, &files, why);
		return (err);
	}
	a->files = files;
	a->base = state.base;
	a->refusal = SLICE("");
	return (accepted_save(a, why));
}

/* Log the warnings that a reload adds. Those of the first files were shown at
 * the start. */
static void
warnings_log(const struct accepted *before, const struct config *config)
{
	struct buf ignored = { 0 };
	struct config *old;

	if (!before->has_files || config->warning_count == 0)
		return;
	old = config_load_copy(
	    before->argc, before->argv, before->files, &ignored);
	for (size_t i = 0; i < config->warning_count; i++) {
		bool is_new = true;

		for (size_t j = 0; old != NULL && j < old->warning_count; j++)
			is_new &=
			    strcmp(old->warnings[j], config->warnings[i]) != 0;
		if (is_new)
			log_warn("agent", config->warnings[i], "");
	}
	config_free(old);
	buf_deinit(&ignored);
}

struct config *
acceptance_try(struct accepted *a)
{
	const struct accepted before = *a;
	struct buf copy = { 0 }, why = { 0 };
	struct config *config = NULL;

	if (config_copy(DAEMON_COUNT, a->argc, a->argv, &copy, &why) == ERR_OK)
		config =
		    config_load_copy(a->argc, a->argv, buf_slice(&copy), &why);
	if (config != NULL &&
	    take(a, config, arena_copy(&a->arena, buf_slice(&copy)), &why) ==
		ERR_OK) {
		a->has_files = true;
		if (!slice_equal(before.files, a->files))
			warnings_log(&before, config);
	} else {
		config_free(config);
		config = NULL;
		a->files = before.files;
		a->base = before.base;
		a->tls_paths = before.tls_paths;
		a->tls = before.tls;
		a->refusal = arena_copy(&a->arena, buf_slice(&why));
		if (a->has_files && accepted_save(a, &why) != ERR_OK)
			a->refusal = arena_printf(&a->arena,
			    "%.*s (and the run directory cannot be written)",
			    SLICE_ARGS(a->refusal));
	}
	secret_wipe(&copy);
	buf_deinit(&why);
	return (config);
}
