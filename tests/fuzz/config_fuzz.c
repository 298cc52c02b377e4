/*
 * Any bytes as a configuration file: it is refused, or read, merged with the
 * defaults and stored in a struct. The same bytes are also expanded as an
 * address template, and read as a line of cloud auto-join.
 */
#include <assert.h>

#include "common/config/cloud_line.h"
#include "common/config/config_cures.h"
#include "common/config/config_defaults.h"
#include "common/config/config_definitions.h"
#include "common/config/config_keys.h"
#include "common/config/config_template.h"
#include "common/config/config_lines.h"
#include "common/config/config_tree.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static struct json *
tree_of(struct slice text, struct arena *arena)
{
	struct config_hints hints = { .arena = arena };
	struct json *raw = NULL, *tree = NULL;
	char why[JSON_WHY_MAX];
	struct buf reason = { 0 };

	(void)config_hints_begin(&hints, "fuzz", text);
	if (json_parse(text, arena, &raw, NULL, why) != ERR_OK) {
		config_cure_syntax(&hints, 0, text, why);
		return (NULL);
	}
	config_lines_of_json(text, raw);
	if (config_tree_read(raw, &config_keys_type, arena, NULL, &hints, &tree,
		&reason) != ERR_OK)
		config_hints_put(&hints, &reason);
	if (tree != NULL)
		config_definitions_gather(tree, arena);
	buf_deinit(&reason);
	return (tree);
}

static void
merge_and_bind(const struct json *tree, struct arena *arena)
{
	struct config_hints hints = { .arena = arena };
	struct config_keys keys = { 0 };
	struct buf reason = { 0 };
	char why[JSON_WHY_MAX];
	struct json *merged;

	merged = config_defaults(arena);
	merged = config_tree_merge(merged, tree, &config_keys_type, arena);
	merged = config_tree_merge(merged, tree, &config_keys_type, arena);
	/* A tree that was read without an error fits the struct. */
	if (config_tree_check_durations(
		merged, &config_keys_type, &hints, &reason) == ERR_OK)
		assert(json_to_type(merged, JSON_CONFIG, &config_keys_type,
			   arena, &keys, why) == ERR_OK);
	buf_deinit(&reason);
}

static void
cloud_read(struct slice text, struct arena *arena)
{
	struct slice whole = arena_printf(
	    arena, "provider=aws session_token%.*s", SLICE_ARGS(text));
	struct buf why = { 0 };
	struct cloud_line line;

	if (cloud_line_parse(text, arena, &line, &why) != ERR_OK)
		assert(why.size > 0);
	cloud_line_mask(arena_text(arena, whole));
	buf_deinit(&why);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct buf out = { 0 }, why = { 0 };
	const struct json *tree;
	struct arena arena;

	arena_init(&arena);
	cloud_read(slice(data, size), &arena);
	tree = tree_of(slice(data, size), &arena);
	if (tree != NULL)
		merge_and_bind(tree, &arena);
	if (size < 256 &&
	    config_template_expand(slice(data, size), &out, &why) == ERR_OK)
		assert(why.size == 0);
	buf_deinit(&out);
	buf_deinit(&why);
	arena_deinit(&arena);
	return (0);
}
