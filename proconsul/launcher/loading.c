/* Reads the configuration, and has it parsed; see loading.h. */
#include <stdlib.h>

#include "checker.h"
#include "common/base/xmalloc.h"
#include "common/codec/secret.h"
#include "common/config/config_files.h"
#include "common/hash/hash.h"
#include "common/log/log.h"
#include "loading.h"

enum err
loading_read(
    const struct invocation *invocation, struct buf *files, struct buf *why)
{
	struct slice paths = invocation->paths, path;
	struct arena arena = { 0 };
	enum err err = ERR_OK;

	while (err == ERR_OK && fields_list_next(&paths, &path))
		err = config_files_read(
		    arena_text(&arena, path), invocation->format, files, why);
	arena_deinit(&arena);
	return (err);
}

enum err
loading_refusal(struct slice refusal, struct buf *why)
{
	buf_put_slice(why, refusal);
	return (refusal.size > 0 ? ERR_INVALID : ERR_OK);
}

/* --- Whole configurations. --- */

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

/* --- The cache of parsed files. --- */

struct cached {
	uint64_t digest; /* of the flags and the files */
	bool is_filled;
	struct parsed_files parsed; /* lent by `bytes` */
	struct buf bytes;	    /* owned */
};

/* Returns the entry of these files. If they have none, they get the one that
 * was not used last, empty. */
static struct cached *
cache_find(const struct invocation *invocation, struct slice files)
{
	static struct cached cache[2];
	static uint64_t seed;
	static size_t last;
	uint64_t digest;

	if (seed == 0)
		seed = hash_seed();
	digest = hash_bytes(hash_bytes(seed, files), invocation->flags);
	if (cache[last].digest != digest)
		last = 1 - last;
	if (cache[last].digest != digest || !cache[last].is_filled) {
		secret_wipe(&cache[last].bytes);
		cache[last] = (struct cached){ .digest = digest };
	}
	return (&cache[last]);
}

const struct parsed_files *
loading_parse(
    const struct invocation *invocation, struct slice files, struct buf *why)
{
	const struct checker_input input = { invocation->flags, files };
	struct cached *c = cache_find(invocation, files);

	if (!c->is_filled) {
		if (!checker_ask(JOB_parse, &input, &c->bytes, why))
			return (NULL);
		if (!fields_read(
			parsed_files_rows, buf_slice(&c->bytes), &c->parsed))
			return (FAIL(why, NULL, RESULT_IS_DAMAGED));
		c->is_filled = true;
	}
	if (loading_refusal(c->parsed.trees_refusal, why) != ERR_OK)
		return (NULL);
	return (&c->parsed);
}

enum err
loading_narrow(const struct invocation *invocation, struct slice files,
    enum daemon_id id, struct buf *out, struct buf *why)
{
	const struct parsed_files *parsed;

	if (id == DAEMON_COUNT) {
		buf_put_slice(out, files);
		return (ERR_OK);
	}
	if ((parsed = loading_parse(invocation, files, why)) == NULL)
		return (ERR_REFUSED);
	return (parsed_files_narrow(parsed, id, out, why));
}

void
loading_remember(
    const struct invocation *invocation, const struct loaded *loaded)
{
	struct cached *c = cache_find(invocation, buf_slice(&loaded->files));

	if (c->is_filled)
		return;
	buf_put_slice(&c->bytes, loaded->settings.parsed_files);
	c->is_filled =
	    fields_read(parsed_files_rows, buf_slice(&c->bytes), &c->parsed);
}
