/*
 * A folder of files that stands for the keys below a prefix: `kv import -dir`
 * and `kv export -dir`. A file is held as a pair with its whole key, and
 * without an index.
 *
 * Others choose the names, in the cluster or in a repository. So each path is
 * opened part by part from the folder, and no link below it is followed.
 *
 * Errors  false, and run->why
 * Memory  all keys and files are in the arena of the run
 * Tests   tests/cluster/kv_folder_test.py
 */
#ifndef PROCONSUL_KV_FOLDER_H
#define PROCONSUL_KV_FOLDER_H

#include "kv.h"
#include "kv_differences.h"

/* A file is written under this name and a process ID, and then renamed. */
#define KV_FOLDER_DRAFT ".proconsul-draft."

struct kv_folder {
	struct run *run;     /* lent */
	const char *path;    /* lent */
	struct slice prefix; /* ends in a slash, or is empty */
	struct flag_list excluded;
	bool takes_hidden, deletes, is_dry_run;
};

/* The flags that both commands have, besides their own -delete and -dir. */
/* clang-format off */
#define KV_FOLDER_OPTIONS(F)                                                   \
	F(BOOL, is_dry_run, "dry-run", "", false,                              \
	    "With -dir, print the changes as a diff, and make none.")          \
	F(LIST, excluded, "exclude", "pattern", { 0 },                         \
	    "With -dir, leave the files and keys alone that match this "       \
	    "shell pattern. May be given more than once.")                     \
	F(BOOL, takes_hidden, "hidden", "", false,                             \
	    "With -dir, include names that begin with a dot, except .git.")
/* clang-format on */

#define KV_FOLDER_OF(run, o, prefix)                                         \
	{                                                                    \
		run, (o)->dir, kv_prefix_folder(run, prefix), (o)->excluded, \
		    (o)->takes_hidden, (o)->deletes, (o)->is_dry_run         \
	}
#define KV_FOLDER_IS_MEANT(o)                                          \
	((o)->deletes || (o)->is_dry_run || (o)->excluded.count > 0 || \
	    (o)->takes_hidden)
#define KV_FOLDER_MISSING \
	"Error! -delete, -dry-run, -exclude and -hidden need -dir"

/* --- kv_folder_names.c --- */

/* Returns the path of a key's file, for messages. */
const char *kv_folder_path(const struct kv_folder *, struct slice key);
/* Returns whether a key and its file are left alone. If the user may not expect
 * that, and `shown` is not NULL, a line on standard error names `shown`. */
bool kv_folder_skips(
    const struct kv_folder *, struct slice key, const char *shown);
/* Returns why a key and a file cannot share this name, or NULL if they can. */
const char *kv_folder_name_flaw(const struct kv_folder *, struct slice key);
/* The same for one of these sorted keys, which may also be a folder of others.
 */
const char *kv_folder_key_flaw(
    const struct kv_folder *, const struct api_kv_pairs *, struct slice key);
/* Returns whether a key only marks a folder, as those that the web UI makes. */
bool kv_folder_is_marker(const struct api_kv_pair *);

/* --- kv_folder_files.c; a key that is passed must have no flaw --- */

/* Read all files that are not skipped, and sort them. `tells` names the hidden
 * ones. */
MUST_CHECK bool kv_folder_read_all(
    const struct kv_folder *, bool tells, struct api_kv_pairs *files);
/* Append the file of a key, if it exists. */
MUST_CHECK bool kv_folder_read(
    const struct kv_folder *, struct slice key, struct api_kv_pairs *files);
/* Create or replace a file in one step. */
MUST_CHECK bool kv_folder_write(
    const struct kv_folder *, const struct difference *);
/* Delete a file, and the folders that become empty. */
MUST_CHECK bool kv_folder_delete(const struct kv_folder *, struct slice key);

/* --- kv_folder_import.c and kv_folder_export.c --- */

/* Both print their errors, and return the exit status. */
int kv_folder_import(const struct kv_folder *);
int kv_folder_export(const struct kv_folder *, struct kv_tree *);

#endif
