/* `kv import`: writes what `kv export` has printed, or a folder of files. */
#include <sys/stat.h>

#include "common/codec/json_syntax.h"
#include "common/model/api_types.h"
#include "kv.h"
#include "kv_folder.h"
#include "kv_overwrite.h"
#include "kv_past.h"
#include "proconsul/lib/command.h"
#include "proconsul/lib/doc.h"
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
	F(BOOL, is_forced, "force", "", false,                                 \
	    "With -dir, also import malformed JSON or YAML files and Git LFS " \
	    "pointers, with a warning.")                                       \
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
	struct buf joined = {};

	while (slice_ends_with(folder, SLICE("/")))
		folder.size--;
	if (folder.size == 0)
		return (key);
	buf_put_slice(&joined, folder);
	if (!slice_starts_with(key, SLICE("/")))
		buf_put_u8(&joined, '/');
	buf_put_slice(&joined, key);
	return (arena_take(&run->arena, &joined));
}

/* Moves the keys below the prefix, and writes them unless one is invalid. */
static int
pairs_write(struct run *run, const char *prefix, struct api_kv_pairs pairs)
{
	for (size_t i = 0; i < pairs.list.count; i++)
		pairs.list.items[i].key =
		    key_join(run, prefix, pairs.list.items[i].key);
	return (kv_overwrite(run, pairs) ? 0 : 1);
}

/* --- The JSON of an export. --- */

static size_t
member_count(const struct json *entry, const char *name)
{
	size_t count = 0;

	DOC_FOREACH(member, entry)
		count += slice_equal_fold(member->key, slice_of_text(name));
	return (count);
}

/* Returns the first member that neither an export nor the HTTP API has. */
static const struct json *
member_unknown(const struct json *entry)
{
	static const char *const known[] = { "key", "flags", "LockIndex",
		"CreateIndex", "ModifyIndex", "Session", "Namespace",
		"Partition" };

	DOC_FOREACH(member, entry) {
		size_t i = 0;

		while (i < COUNT_OF(known) &&
		       !slice_equal_fold(member->key, slice_of_text(known[i])))
			i++;
		if (i == COUNT_OF(known))
			return (member);
	}
	return (NULL);
}

/* Returns why an entry would write something else than its author meant, or
 * NULL. Unknown members are ignored, unless one may be the misspelled value. */
static const char *
entry_flaw(struct run *run, const struct json *entry)
{
	size_t keys = member_count(entry, "key");
	size_t values = member_count(entry, "value");
	const struct json *unknown;

	if (keys == 0)
		return ("has no \"key\"");
	if (keys > 1 || values > 1)
		return (run_printf(run,
		    "has \"%s\" twice. Write one object for each key",
		    keys > 1 ? "key" : "value"));
	if (values == 0 && (unknown = member_unknown(entry)) != NULL)
		return (run_printf(run,
		    "has \"%s\", but no \"value\". Write the value in base64, "
		    "or \"value\": \"\" for an empty one",
		    kv_printable(run, unknown->key)));
	return (NULL);
}

static int
entries_check(struct run *run, const struct json *list)
{
	size_t number = 0;

	DOC_FOREACH(entry, list) {
		const char *flaw = entry_flaw(run, entry);

		number++;
		if (flaw != NULL)
			return (say_error(
			    "Error! Nothing was imported: entry %zu %s", number,
			    flaw));
	}
	return (0);
}

static int
entries_decode(
    struct run *run, const struct kv_entries *entries, struct api_kv_pairs *out)
{
	for (size_t i = 0; i < entries->list.count; i++) {
		const struct kv_entry *entry = &entries->list.items[i];
		struct buf value = {};
		enum err err =
		    kv_base64_decode(entry->value, &value, &run->why);

		kv_pairs_add(run, out,
		    (struct api_kv_pair){ .key = entry->key,
			.flags = entry->flags,
			.value = arena_take(&run->arena, &value) });
		if (err != ERR_OK)
			return (run_fail(run,
			    "Error base 64 decoding value for key %s",
			    say_text(&run->arena, entry->key)));
	}
	return (0);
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
	struct kv_entries entries = {};
	char why[JSON_WHY_MAX];
	struct api_kv_pairs pairs = {};
	struct json *json;

	if (json_parse_all(text, &run->arena, &json, why) != ERR_OK) {
		char same[JSON_WHY_MAX];

		buf_put_text(&run->why, why);
		json_put_place(text, json_syntax_error(text, same), &run->why);
		return (run_fail(run, "Cannot unmarshal data"));
	}
	if (!json_is_utf8(text))
		return (say_error("Cannot unmarshal data: the data is not "
				  "UTF-8: save it as UTF-8"));
	if (json_to_type(json, JSON_API_LAX, &kv_entries_type, &run->arena,
		&entries, why) != ERR_OK) {
		print_mistake(why);
		return (1);
	}
	if (entries_check(run, json) != 0 ||
	    entries_decode(run, &entries, &pairs) != 0)
		return (1);
	return (pairs_write(run, prefix, pairs));
}

/* --- The command. --- */

static int
past_write(struct run *run, const struct kv_import_options *o)
{
	const char *prefix = kv_key_strip(run->argv[0]);
	struct kv_tree tree;
	int status;

	if (!run_connect(run, &o->client) ||
	    !past_tree_exact(run, &o->client, prefix, o->index, &tree))
		return (1);
	if (tree.pairs.list.count == 0 && tree.left_out_count == 0)
		return (say_error("Error! No key had the prefix %s at index %s",
		    run->argv[0], o->index));
	if (tree.is_filtered)
		say_error(KV_HIDDEN_KEYS_STAY);
	status = pairs_write(run, o->prefix, tree.pairs);
	return (tree.left_out_count > 0 ? 1 : status);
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
	folder.datacenter = o->client.datacenter;
	folder.is_strict = o->is_strict;
	folder.is_forced = o->is_forced;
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
	struct buf text = {};
	struct stat st;
	int status = 1;

	if (o->dir != NULL)
		return (folder_write(run, o));
	if (KV_FOLDER_IS_MEANT(o))
		return (say_error(KV_FOLDER_MISSING));
	if (o->allows_empty_submodules || o->baseline != NULL || o->is_forced ||
	    o->is_strict)
		return (say_error("Error! -allow-empty-submodules, -baseline, "
				  "-force and -strict need -dir"));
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
	if (argument_read_text(run->argv[0], &text, &run->why) != ERR_OK)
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
