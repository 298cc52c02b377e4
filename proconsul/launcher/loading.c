/* Reads the configuration, and has it parsed; see loading.h. */
#include <stdlib.h>

#include "checker.h"
#include "common/base/xmalloc.h"
#include "common/codec/secret.h"
#include "common/config/config_files.h"
#include "common/log/log.h"
#include "loading.h"
#include "meanwhile.h"

struct reading {
	const struct invocation *invocation;
	struct buf *files, *why;
	enum err err;
};

static void
files_read(void *arg)
{
	struct reading *r = arg;
	struct slice paths = r->invocation->paths, path;
	struct arena arena = { 0 };

	while (r->err == ERR_OK && fields_list_next(&paths, &path))
		r->err = config_files_read(arena_text(&arena, path),
		    r->invocation->format, r->files, r->why);
	arena_deinit(&arena);
}

enum err
loading_read(
    const struct invocation *invocation, struct buf *files, struct buf *why)
{
	struct reading r = { invocation, files, why, ERR_OK };

	meanwhile_run(files_read, &r);
	return (r.err);
}

enum err
loading_refusal(struct slice refusal, struct buf *why)
{
	buf_put_slice(why, refusal);
	return (refusal.size > 0 ? ERR_INVALID : ERR_OK);
}

static bool
load(const struct checker_input *input, struct loaded *l, struct buf *why)
{
	if (!checker_ask(JOB_load, input, &l->result, why))
		return (false);
	if (!agent_settings_read(
		buf_slice(&l->result), &l->settings, &l->parsed))
		return (FAIL(why, false, RESULT_IS_DAMAGED));
	buf_put_slice(&l->files, input->files);
	return (loading_refusal(l->settings.refusal, why) == ERR_OK &&
		loading_refusal(l->parsed.trees_refusal, why) == ERR_OK &&
		loading_refusal(l->parsed.keys_refusal, why) == ERR_OK);
}

struct loaded *
loading_load(const struct checker_input *input, struct buf *why)
{
	struct loaded *loaded = xcalloc(1, sizeof(*loaded));

	if (load(input, loaded, why))
		return (loaded);
	loaded_free(loaded);
	return (NULL);
}

struct loaded *
loading_start(const struct invocation *invocation, struct buf *why)
{
	struct checker_input input = { invocation->flags, .is_start = true };
	struct buf files = { 0 }, error = { 0 };
	struct loaded *loaded;

	checker_answer_for_start();
	if (loading_read(invocation, &files, &error) != ERR_OK)
		input.read_error = buf_text(&error);
	input.files = buf_slice(&files);
	loaded = loading_load(&input, why);
	secret_wipe(&files);
	buf_deinit(&error);
	return (loaded);
}

void
loaded_free(struct loaded *loaded)
{
	if (loaded == NULL)
		return;
	secret_wipe(&loaded->files);
	secret_wipe(&loaded->result);
	free(loaded);
}

void
loading_blame(const struct invocation *invocation, const struct loaded *loaded,
    struct buf *why)
{
	const struct checker_input input = { invocation->flags,
		buf_slice(&loaded->files), .refusal = buf_slice(why) };
	struct buf blamed = { 0 }, ignored = { 0 };

	if (checker_ask(JOB_blame, &input, &blamed, &ignored)) {
		buf_reset(why);
		buf_put_slice(why, buf_slice(&blamed));
	}
	buf_deinit(&blamed);
	buf_deinit(&ignored);
}

void
loading_log_warnings(const struct loaded *loaded)
{
	struct slice warnings = loaded->settings.warnings, warning;
	struct arena arena = { 0 };

	while (fields_list_next(&warnings, &warning))
		log_warn("agent", arena_text(&arena, warning), "");
	arena_deinit(&arena);
}
