/* `kv import -dir`: makes the keys equal to the files; see kv_folder.h. */
#include "common/base/called.h"
#include "common/model/history_types.h"
#include "kv_apply.h"
#include "kv_folder.h"

constexpr uint64_t VERSIONS_READ = 8; /* of one key, to find our own */

/* Returns whether a key without a file is deleted. A key that an export leaves
 * out stays, so importing an export deletes nothing. */
static bool
is_deleted(const struct kv_folder *f, const struct api_kv_pairs *keys,
    const struct api_kv_pair *pair)
{
	const char *reason;

	if (!f->deletes || kv_folder_is_marker(pair) ||
	    kv_folder_skips(f, pair->key, NULL))
		return (false);
	reason = kv_folder_key_flaw(f, keys, pair->key);
	if (reason == NULL && pair->session.size > 0)
		reason = "the key is locked by a session";
	if (reason != NULL)
		say_error(
		    "Kept %s: %s", kv_printable(f->run, pair->key), reason);
	return (reason == NULL);
}

static struct differences
changes_plan(const struct kv_folder *f, struct api_kv_pairs *keys,
    struct api_kv_pairs *files)
{
	struct differences all;
	size_t count = 0;

	kv_pairs_sort(keys);
	differences_ignore_flags(files, keys);
	all = differences_find(f->run, *keys, *files);
	for (size_t i = 0; i < all.count; i++)
		if (all.items[i].to != NULL ||
		    is_deleted(f, keys, all.items[i].from))
			all.items[count++] = all.items[i];
	all.count = count;
	return (all);
}

static bool
baseline_use(const struct kv_folder *f, const struct kv_import_plan *plan)
{
	if (f->baseline == NULL)
		return (true);
	return (f->is_dry_run ? kv_baseline_write(f, &plan->keys)
			      : kv_baseline_check(f, plan->changes));
}

/* Returns the index just before the first write to a key since the keys were
 * read, or 0 if the history does not tell. The index of that read would not do,
 * since it is that of the last change, and may be older than the history. */
static uint64_t
index_before(struct run *run, struct slice key, uint64_t read_index)
{
	struct key_history history = {};
	struct response response;
	struct request request;
	uint64_t index = 0;

	request_init_key(&request, &run->arena, "GET", key);
	request_param(&request, "history", "");
	request_param_uint(&request, "limit", VERSIONS_READ);
	if (client_ask(run->client, &request, &response, &run->why) != ERR_OK ||
	    response.status != 200 ||
	    run_parse_type(run, response.body, &key_history_type, &history) !=
		ERR_OK) {
		buf_reset(&run->why);
		return (0);
	}
	for (size_t i = 0; i < history.versions.count; i++) {
		if (history.versions.items[i].index <= read_index)
			return (index);
		index = history.versions.items[i].index - 1;
	}
	return (history.has_more || index < history.since ? 0 : index);
}

static void
undo_print(const struct kv_folder *f, struct slice first, uint64_t read_index)
{
	struct run *run = f->run;
	uint64_t index = index_before(run, first, read_index);
	bool is_remote = f->datacenter != nullptr && *f->datacenter != '\0';

	if (index > 0)
		printf(ADVICE("To undo this import, run: proconsul kv rollback "
			      "%s%s %" PRIu64 "\n"),
		    is_remote ? run_printf(run, "-datacenter=%s ",
				    run_word(run, f->datacenter))
			      : "",
		    run_word(run, f->prefix.size > 0
				      ? arena_text(&run->arena, f->prefix)
				      : "/"),
		    index);
}

int
kv_folder_import(const struct kv_folder *f)
{
	struct kv_import_plan plan = {};
	struct kv_tree tree;

	/* The keys are read first, so their indexes guard the whole run. */
	if (!kv_tree_read(f->run, f->prefix, "consistent", &tree))
		return (1);
	if (!kv_folder_read_all(f, &plan.files))
		return (run_fail(f->run, "Error! Nothing was imported"));
	/* A checkout or a mount that has failed must not delete all keys. */
	if (plan.files.list.count == 0)
		return (say_error("Error! %s has no file to import", f->path));
	if (tree.is_filtered)
		say_error(KV_HIDDEN_KEYS_STAY);
	plan.keys = tree.pairs;
	plan.changes = changes_plan(f, &plan.keys, &plan.files);
	if (!kv_folder_check(f, &plan) || !baseline_use(f, &plan))
		return (run_fail(f->run, "Error! Nothing was imported"));
	if (f->is_dry_run)
		differences_print(f->run, plan.changes);
	else if (!kv_apply(f->run, plan.changes))
		return (1);
	differences_print_counts(
	    plan.changes, plan.files.list.count, f->is_dry_run);
	/* kv_apply() has sorted the changes in the order of their writes. */
	if (!f->is_dry_run && plan.changes.count > 0)
		undo_print(f, plan.changes.items[0].key, tree.index);
	return (0);
}
