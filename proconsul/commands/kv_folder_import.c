/* `kv import -dir`: makes the keys equal to the files; see kv_folder.h. */
#include "kv_apply.h"
#include "kv_folder.h"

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
		reason = "it is locked";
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

/* Locks are advisory, so the servers would accept the write. */
static bool
locks_check(struct run *run, struct differences all)
{
	for (size_t i = 0; i < all.count; i++) {
		const struct api_kv_pair *key = all.items[i].from;

		if (key != NULL && key->session.size > 0)
			return (run_explain(run,
			    "%s is locked by the session %s. Leave it out with "
			    "-exclude",
			    kv_printable(run, key->key),
			    kv_printable(run, key->session)));
	}
	return (true);
}

/* Returns how the first line of a text ends, or NULL if it has no end or the
 * value is binary. */
static const char *
line_end_of(struct slice value)
{
	size_t at = slice_find(value, '\n', 0);

	if (at == SIZE_MAX || slice_find(value, '\0', 0) != SIZE_MAX)
		return (NULL);
	return (at > 0 && value.data[at - 1] == '\r' ? "CRLF" : "LF");
}

/* git may convert line ends at a checkout, and a diff does not show them. */
static void
line_ends_warn(struct run *run, struct differences all)
{
	for (size_t i = 0; i < all.count; i++) {
		const struct difference *d = &all.items[i];
		const char *key, *file;

		if (d->from == NULL || d->to == NULL)
			continue;
		key = line_end_of(d->from->value);
		file = line_end_of(d->to->value);
		if (key != NULL && file != NULL && strcmp(key, file) != 0)
			say_error("Warning: %s has lines that end in %s, but "
				  "its file has %s",
			    kv_printable(run, d->key), key, file);
	}
}

int
kv_folder_import(const struct kv_folder *f)
{
	struct api_kv_pairs files = { 0 };
	struct differences all;
	struct kv_tree tree;

	/* The keys are read first, so their indexes guard the whole run. */
	if (!kv_tree_read(f->run, f->prefix, "consistent", &tree))
		return (1);
	if (!kv_folder_read_all(f, true, &files))
		return (run_fail(f->run, "Error! Nothing was imported"));
	/* A checkout or a mount that has failed must not delete all keys. */
	if (files.list.count == 0)
		return (say_error("Error! %s has no file to import", f->path));
	if (tree.is_filtered)
		say_error("Warning: ACLs hide some of the keys from this "
			  "token, and those stay as they are");
	all = changes_plan(f, &tree.pairs, &files);
	if (f->is_dry_run)
		differences_print(f->run, all);
	line_ends_warn(f->run, all);
	if (!locks_check(f->run, all))
		return (run_fail(f->run, "Error! Nothing was imported"));
	if (!f->is_dry_run && !kv_apply(f->run, all))
		return (1);
	differences_print_counts(all, files.list.count, f->is_dry_run);
	return (0);
}
