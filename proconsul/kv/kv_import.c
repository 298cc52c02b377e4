/* `kv import`: writes what `kv export` has printed, or a folder of files. */
#include <sys/stat.h>

#include "common/base/utf8.h"
#include "common/codec/json_syntax.h"
#include "common/model/api_types.h"
#include "kv.h"
#include "kv_folder.h"
#include "kv_past.h"
#include "proconsul/lib/command.h"
#include "proconsul/lib/files.h"

/* clang-format off */
#define KV_IMPORT_OPTIONS(F)                                                   \
	F(BOOL, allows_empty_submodules, "allow-empty-submodules", "", false,  \
	    "With -dir, accept git submodules that were not checked out, so "  \
	    "that -delete deletes their keys.")                                \
	F(BOOL, deletes, "delete", "", false,                                  \
	    "With -dir, delete the keys under -prefix for which no matching "  \
	    "file exists.")                                                    \
	F(TEXT, baseline, "baseline", "file", NULL,                            \
	    "With -dir and -dry-run, record the ModifyIndex of each key in "   \
	    "this file. A later import that is given the same file fails if "  \
	    "it would overwrite a key that was changed after the dry run.")    \
	F(TEXT, dir, "dir", "directory", NULL,                                 \
	    "Import each file in this folder as a key, instead of reading "    \
	    "DATA.")                                                           \
	KV_FOLDER_OPTIONS(F)                                                   \
	F(TEXT, index, "index", "uint", NULL,                                  \
	    "Restore the values that keys had at this index of the KV "        \
	    "history. The DATA argument is then the prefix of the keys to "    \
	    "restore.")                                                        \
	F(TEXT, prefix, "prefix", "string", "",                                \
	    "Import the keys under this KV prefix.")                           \
	F(BOOL, is_strict, "strict", "", false,                                \
	    "With -dir, fail if a file or a folder causes a warning.")
OPTIONS(kv_import_options, KV_IMPORT_OPTIONS, CLIENT_FLAGS, SERVER_FLAGS,
    NAMESPACE_FLAG)
/* clang-format on */

/* Returns the key below the folder, with one slash between them. */
static struct slice
key_join(struct run *run, const char *prefix, struct slice key)
{
	struct slice folder = slice_of_text(kv_key_strip(prefix));

	while (slice_ends_with(folder, SLICE("/")))
		folder.size--;
	if (folder.size == 0)
		return (key);
	return (arena_printf(&run->arena, "%.*s%s%.*s", SLICE_ARGS(folder),
	    slice_starts_with(key, SLICE("/")) ? "" : "/", SLICE_ARGS(key)));
}

static int
pair_write(struct run *run, const char *prefix, const struct api_kv_pair *pair)
{
	struct slice whole = key_join(run, prefix, pair->key);
	const char *key = say_text(&run->arena, whole);
	struct request request;
	bool is_written;

	request_init_key(&request, &run->arena, "PUT", whole);
	if (pair->flags != 0)
		request_param_uint(&request, "flags", pair->flags);
	request.body = pair->value;
	if (kv_key_check(key, &run->why) != ERR_OK ||
	    kv_write(run->client, &request, &is_written, &run->why) != ERR_OK)
		return (run_fail(
		    run, "Error! Failed writing data for key %s", key));
	printf("Imported: %s\n", key);
	return (0);
}

static int
entry_write(struct run *run, const char *prefix, const struct kv_entry *entry)
{
	struct api_kv_pair pair = { .key = entry->key, .flags = entry->flags };
	struct buf value = { 0 };
	int status;

	if (kv_base64_decode(entry->value, &value, &run->why) == ERR_OK) {
		pair.value = buf_slice(&value);
		status = pair_write(run, prefix, &pair);
	} else
		status =
		    run_fail(run, "Error base 64 decoding value for key %s",
			say_text(&run->arena, entry->key));
	buf_deinit(&value);
	return (status);
}

/* Errors name the struct that was expected, and Consul's command has another
 * name for it. */
static void
print_mistake(const char *why)
{
	static const char list[] = "type []structs.", one[] = "type structs.";
	const char *at = strstr(why, list);
	size_t size = at != NULL ? strlen(list) : strlen(one);
	const char *name = at != NULL ? "type []*impexp." : "type impexp.";

	if (at == NULL && (at = strstr(why, one)) == NULL)
		say_error("Cannot unmarshal data: %s", why);
	else
		say_error("Cannot unmarshal data: %.*s%s%s", (int)(at - why),
		    why, name, at + size);
}

static int
entries_write(struct run *run, const char *prefix, struct slice text)
{
	struct kv_entries entries = { 0 };
	char why[JSON_WHY_MAX];
	struct json *json;
	size_t i;

	if (utf8_skip_mark(&text, &run->why) != ERR_OK)
		return (run_fail(run, "Cannot unmarshal data"));
	if (json_parse_all(text, &run->arena, &json, why) != ERR_OK) {
		char same[JSON_WHY_MAX];

		buf_put_text(&run->why, why);
		json_put_place(text, json_syntax_error(text, same), &run->why);
		return (run_fail(run, "Cannot unmarshal data"));
	}
	if (!json_is_utf8(text))
		say_error("Warning: the data is not UTF-8, so some characters "
			  "of its keys are lost");
	if (json_to_type(json, JSON_API_LAX, &kv_entries_type, &run->arena,
		&entries, why) != ERR_OK) {
		print_mistake(why);
		return (1);
	}
	for (i = 0; i < entries.list.count; i++) {
		if (entry_write(run, prefix, &entries.list.items[i]) != 0)
			return (1);
	}
	return (0);
}

static int
past_write(struct run *run, const struct kv_import_options *o)
{
	const char *prefix = kv_key_strip(run->argv[0]);
	struct kv_tree tree;

	if (!run_connect(run, &o->client) ||
	    !past_tree(run, &o->client, prefix, o->index, &tree))
		return (1);
	if (tree.pairs.list.count == 0)
		return (say_error("Error! No key had the prefix %s at index %s",
		    run->argv[0], o->index));
	for (size_t i = 0; i < tree.pairs.list.count; i++)
		if (pair_write(run, o->prefix, &tree.pairs.list.items[i]) != 0)
			return (1);
	return (0);
}

static int
folder_write(struct run *run, const struct kv_import_options *o)
{
	struct kv_folder folder = KV_FOLDER_OF(run, o, o->prefix);

	if (run->argc > 0 || o->index != NULL)
		return (say_error(
		    "Error! -dir cannot be combined with DATA or -index. To "
		    "choose where the keys are written, use -prefix"));
	/* An unset variable in a script must not mean all keys. */
	if (o->deletes && *o->prefix == '\0')
		return (say_error("Error! -delete needs -prefix. To apply it "
				  "to the whole KV store, use -prefix=/"));
	if (o->baseline != NULL && *o->baseline == '\0')
		return (say_error("Error! -baseline needs the name of a file"));
	folder.is_import = true;
	folder.is_strict = o->is_strict;
	folder.allows_empty_submodules = o->allows_empty_submodules;
	folder.baseline = o->baseline;
	if (!run_connect(run, &o->client))
		return (1);
	return (kv_folder_import(&folder));
}

static int
kv_import_work(struct run *run, const void *options)
{
	const struct kv_import_options *o = options;
	struct buf text = { 0 };
	struct stat st;
	int status = 1;

	if (o->dir != NULL)
		return (folder_write(run, o));
	if (KV_FOLDER_IS_MEANT(o))
		return (say_error(KV_FOLDER_MISSING));
	if (o->allows_empty_submodules || o->baseline != NULL || o->is_strict)
		return (say_error("Error! -allow-empty-submodules, -baseline "
				  "and -strict need -dir"));
	if (run->argc == 0)
		return (say_error("Error! Missing DATA argument"));
	if (run->argc > 1)
		return (say_error("Error! Too many arguments (expected 1, got "
				  "%d)",
		    run->argc));
	if (*run->argv[0] == '\0')
		return (say_error("Error! Empty DATA argument"));
	if (o->index != NULL)
		return (past_write(run, o));
	if (argument_read(run->argv[0], &text, &run->why) != ERR_OK)
		say_error("Error! %s", buf_text(&run->why));
	else if (run_connect(run, &o->client))
		status = entries_write(run, o->prefix, buf_slice(&text));
	buf_deinit(&text);
	if (status != 0 && stat(run->argv[0], &st) == 0 && S_ISDIR(st.st_mode))
		say_error("To import the files of this folder, use -dir=%s",
		    run_word(run, run->argv[0]));
	return (status);
}

const struct command_spec kv_import_spec = {
	.usage = "kv import [DATA]",
	.about =
	    "Imports keys from JSON in the format that `kv export` prints. Use "
	    "@FILE to read the data from a file, or - to read it from standard "
	    "input. With -dir, imports the files in a folder instead, and "
	    "writes only the keys whose values differ.",
	.options = kv_import_options,
	.work = kv_import_work,
};
