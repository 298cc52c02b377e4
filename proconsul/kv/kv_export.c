/* `kv export`: keys and values below a prefix, as JSON or as files. */
#include "common/archive/records.h"
#include "common/base/base64.h"
#include "common/codec/json_syntax.h"
#include "common/codec/type_load.h"
#include "common/model/acl_types.h"
#include "common/model/api_types.h"
#include "common/model/raft_types.h"
#include "kv.h"
#include "kv_folder.h"
#include "kv_past.h"
#include "proconsul/lib/command.h"
#include "proconsul/lib/doc.h"
#include "proconsul/snapshot/snapshot_file.h"

/* clang-format off */
#define KV_EXPORT_OPTIONS(F)                                                   \
	F(BOOL, deletes, "delete", "", false,                                  \
	    "With -dir, delete the files for which no matching key exists.")   \
	F(TEXT, dir, "dir", "directory", NULL,                                 \
	    "Write each key below the prefix to a file in this folder.")       \
	KV_FOLDER_OPTIONS(F)                                                   \
	F(TEXT, index, "index", "uint", NULL,                                  \
	    "Print the keys as they were at this index.")                      \
	F(BOOL, is_partial, "partial", "", false,                              \
	    "Export the keys that the token may read, even if ACLs hide "      \
	    "others below the prefix.")                                        \
	F(TEXT, snapshot, "snapshot", "file", NULL,                            \
	    "Export the keys from this snapshot file. No running agent is "    \
	    "needed.")
OPTIONS(kv_export_options, KV_EXPORT_OPTIONS, CLIENT_FLAGS, SERVER_FLAGS,
    NAMESPACE_FLAG)
/* clang-format on */

#define NAME_ADVICE "JSON cannot hold it, but `snapshot save` keeps it."

/* `count`: how many pairs were printed before. */
static void
print_pair(const struct api_kv_pair *pair, size_t count)
{
	struct buf text = {};

	buf_put_text(&text, count > 0 ? ",\n\t{\n" : "[\n\t{\n");
	buf_put_text(&text, "\t\t\"key\": ");
	json_put_text(&text, pair->key);
	buf_printf(&text, ",\n\t\t\"flags\": %" PRIu64, pair->flags);
	buf_put_text(&text, ",\n\t\t\"value\": \"");
	base64_encode(pair->value, &text);
	buf_put_text(&text, "\"\n\t}");
	fputs(buf_text(&text), stdout);
	buf_deinit(&text);
}

static void
print_end(size_t count)
{
	puts(count > 0 ? "\n]" : "[]");
}

static void
print_pairs(const struct api_kv_pairs *pairs)
{
	for (size_t i = 0; i < pairs->list.count; i++)
		print_pair(&pairs->list.items[i], i);
	print_end(pairs->list.count);
}

/* --- From a snapshot, one record at a time. --- */

struct pass {
	struct run *run;	   /* lent */
	struct api_kv_pairs *kept; /* lent; gets the pairs, unless it is NULL */
	struct slice prefix;
	bool prints;
	size_t count; /* of printed pairs */
	size_t left_out_count;
	struct records records;
	struct arena arena; /* of one record */
};

static bool
record_take(struct pass *p, struct slice body, struct buf *why)
{
	struct slice space = record_text(body, "Namespace");
	struct dir_entry entry;

	arena_reset(&p->arena);
	if (type_load_all(&dir_entry_type, body, &p->arena, &entry) != ERR_OK)
		return (
		    FAIL(why, false, "a KV record in the snapshot is corrupt"));
	if (!slice_starts_with(entry.key, p->prefix))
		return (true);
	if (space.size > 0 && !slice_is(space, "default"))
		return (FAIL(why, false,
		    "a key belongs to a Consul Enterprise namespace, which is "
		    "not supported"));
	if (p->kept != NULL)
		kv_pairs_add(p->run, p->kept,
		    (struct api_kv_pair){
			.key = arena_copy(&p->run->arena, entry.key),
			.modify_index = entry.indexes.modify_index,
			.flags = entry.flags,
			.value = arena_copy(&p->run->arena, entry.value) });
	if (p->prints && !json_is_utf8(entry.key)) {
		kv_say_left_out(&p->arena, entry.key, NAME_ADVICE);
		p->left_out_count++;
	} else if (p->prints)
		print_pair(&(struct api_kv_pair){ .key = entry.key,
			       .flags = entry.flags,
			       .value = entry.value },
		    p->count++);
	return (true);
}

static bool
on_state(void *arg, struct slice bytes, struct buf *why)
{
	struct pass *p = arg;
	struct record record;

	records_put(&p->records, bytes);
	while (records_next(&p->records, &record))
		if (!record.is_header && record.type == FSM_KVS &&
		    !record_take(p, record.body, why))
			return (false);
	return (true);
}

/* Read the whole file. On failure run->why is set. */
static bool
pass_run(struct run *run, FILE *file, const char *path, struct pass *p)
{
	struct archive_reader *reader;
	struct archive_meta meta;
	bool is_good;

	if (fseek(file, 0, SEEK_SET) != 0)
		return (run_explain(run,
		    "%s must be a regular file, not a pipe, because this "
		    "command reads the snapshot twice",
		    path));
	is_good = snapshot_verify(file, path, on_state, p, &reader, &meta,
		      &run->why) == ERR_OK;
	if (is_good && !records_are_whole(&p->records))
		is_good = run_explain(
		    run, "a record in the snapshot is corrupt or truncated");
	if (is_good && p->prints)
		print_end(p->count);
	archive_reader_free(reader);
	records_deinit(&p->records);
	arena_deinit(&p->arena);
	return (is_good);
}

/* Print the keys, or put them into `kept` unless that is NULL. The sums come
 * last in an archive, so the first pass prints nothing. */
static int
snapshot_export(struct run *run, const char *path, struct slice prefix,
    struct api_kv_pairs *kept)
{
	struct pass first = { .run = run, .kept = kept, .prefix = prefix };
	struct pass second = { .run = run, .prefix = prefix, .prints = true };
	FILE *file = snapshot_open(run, path);
	bool is_good;

	if (file == NULL)
		return (1);
	is_good = pass_run(run, file, path, &first) &&
		  (kept != NULL || pass_run(run, file, path, &second));
	fclose(file);
	if (!is_good)
		return (run_fail(run, "Error verifying snapshot"));
	return (second.left_out_count > 0 ? 1 : 0);
}

/* --- The command. --- */

/* Without a token of ours the agent may use its default one, so it is asked. */
static bool
is_anonymous(struct run *run)
{
	const char *token = client_token(run->client);
	const struct json *self;

	if (*token != '\0')
		return (strcmp(token, ACL_ANONYMOUS_SECRET) == 0);
	self = doc_get(run, "/v1/acl/token/self");
	buf_reset(&run->why);
	return (json_get(self, "AccessorID") == NULL ||
		doc_is(self, "AccessorID", ACL_ANONYMOUS_ID));
}

/* Returns why the export could pass for complete although it is not, or NULL.
 * No agent tells the anonymous token that it has hidden keys. */
static const char *
tree_flaw(struct run *run, const struct kv_export_options *o,
    const struct kv_tree *tree)
{
	if (tree->is_filtered && o->deletes)
		return (
		    "ACLs hide some of the keys from this token, so -delete "
		    "would delete their files");
	if (o->is_partial)
		return (NULL);
	if (tree->is_filtered)
		return ("ACLs hide keys below this prefix from the token. Name "
			"a narrower prefix, or give -partial to export the "
			"others");
	if (tree->denies_by_default && is_anonymous(run))
		return (
		    "ACLs may hide keys below this prefix, because no token "
		    "was given. Give a token, or -partial to export the "
		    "keys that anybody may read");
	return (NULL);
}

/* Returns false after printing why. */
static bool
tree_get(struct run *run, const struct kv_export_options *o,
    struct slice prefix, struct kv_tree *tree)
{
	const char *flaw;
	bool is_read;

	if (o->snapshot != NULL)
		return (snapshot_export(
			    run, o->snapshot, prefix, &tree->pairs) == 0);
	if (!run_connect(run, &o->client))
		return (false);
	client_count_as_reader(run->client);
	if (o->index != NULL)
		is_read = past_tree(run, &o->client,
		    arena_text(&run->arena, prefix), o->index, tree);
	else
		is_read = kv_tree_read(
		    run, prefix, o->client.is_stale ? "stale" : NULL, tree);
	if (!is_read)
		return (false);
	if ((flaw = tree_flaw(run, o, tree)) != NULL)
		say_error("Error! %s", flaw);
	return (flaw == NULL);
}

static int
folder_export(
    struct run *run, const struct kv_export_options *o, const char *prefix)
{
	struct kv_folder folder = KV_FOLDER_OF(run, o, prefix);
	struct kv_tree tree = {};

	/* Removing a folder named ~ again is a risk to the home directory. */
	if (strcmp(o->dir, "~") == 0 || strncmp(o->dir, "~/", 2) == 0)
		return (say_error("Error! The shell did not expand the ~ in "
				  "-dir. Write $HOME instead"));
	if (!tree_get(run, o, folder.prefix, &tree))
		return (1);
	return (kv_folder_export(&folder, &tree));
}

static int
kv_export_work(struct run *run, const void *options)
{
	const struct kv_export_options *o = options;
	struct kv_tree tree = {};
	const char *prefix;

	if (run_check_count(run, 1) != 0)
		return (1);
	prefix = run->argc == 1 ? kv_key_strip(run->argv[0]) : "";
	if (o->snapshot != NULL && o->index != NULL)
		return (say_error("Cannot specify both -index and -snapshot"));
	if (o->dir != NULL)
		return (folder_export(run, o, prefix));
	if (KV_FOLDER_IS_MEANT(o))
		return (say_error(KV_FOLDER_MISSING));
	if (o->snapshot != NULL)
		return (snapshot_export(
		    run, o->snapshot, slice_of_text(prefix), NULL));
	if (!tree_get(run, o, slice_of_text(prefix), &tree) ||
	    !kv_tree_keep_exact(run, NAME_ADVICE, &tree))
		return (1);
	print_pairs(&tree.pairs);
	return (tree.left_out_count > 0 ? 1 : 0);
}

const struct command_spec kv_export_spec = {
	.usage = "kv export [KEY_OR_PREFIX]",
	.about = "Prints all keys with the given prefix as JSON, including "
		 "their flags and base64-encoded values. With -dir, writes the "
		 "values to files instead.",
	.options = kv_export_options,
	.work = kv_export_work,
};
