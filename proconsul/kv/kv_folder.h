/*
 * A folder of files that stands for the keys below a prefix: `kv import -dir`
 * and `kv export -dir`. A file is held as a pair with its whole key, and
 * without an index.
 *
 * Others choose the names, in the cluster or in a repository. So each path is
 * opened part by part from the folder, and the kernel follows no link below it.
 * An import resolves links itself, and takes those that stay inside.
 *
 * Errors  false, and run->why
 * Memory  all keys and files are in the arena of the run, but large files
 *         stay mapped until the process ends
 * Tests   tests/system/kv/kv_folder_test.py, kv_pipeline_test.py
 */
#ifndef PROCONSUL_KV_FOLDER_H
#define PROCONSUL_KV_FOLDER_H

#include "kv.h"
#include "kv_differences.h"

/* A file is written under this name and a process ID, and then renamed. */
#define KV_FOLDER_DRAFT ".proconsul-draft."
/* The default of limits.kv_max_value_size. */
#define KV_FOLDER_VALUE_USUAL ((size_t)512 * 1024)

struct kv_folder {
	struct run *run;     /* lent */
	const char *path;    /* lent */
	struct slice prefix; /* ends in a slash, or is empty */
	struct flag_list excluded;
	bool takes_hidden, deletes, is_dry_run;
	/* Only an import sets these. */
	bool is_import, is_strict, is_forced, allows_empty_submodules;
	const char *baseline;	/* lent; or NULL */
	const char *datacenter; /* of -datacenter; lent, or NULL */
};

/* What an import has read and would change. All lists are sorted. */
struct kv_import_plan {
	struct api_kv_pairs keys, files;
	struct differences changes;
};

/* The flags that both commands have, besides their own -delete and -dir. */
/* clang-format off */
#define KV_FOLDER_OPTIONS(F)                                                   \
	F(BOOL, is_dry_run, "dry-run", "", false,                              \
	    "With -dir, print the changes as a diff without applying them.")   \
	F(LIST, excluded, "exclude", "pattern", {},                         \
	    "With -dir, skip the files and keys that match this shell "        \
	    "pattern. May be given more than once.")                           \
	F(BOOL, takes_hidden, "hidden", "", false,                             \
	    "With -dir, include names that begin with a dot, except .git.")
/* clang-format on */

#define KV_FOLDER_OF(run, o, prefix)                                   \
	{ run, (o)->dir, kv_prefix_folder(run, prefix), (o)->excluded, \
		(o)->takes_hidden, (o)->deletes, (o)->is_dry_run }
#define KV_FOLDER_IS_MEANT(o)                                          \
	((o)->deletes || (o)->is_dry_run || (o)->excluded.count > 0 || \
	    (o)->takes_hidden)
#define KV_FOLDER_MISSING \
	"Error! -delete, -dry-run, -exclude and -hidden need -dir"
#define KV_FOLDER_LOOP "it is a symbolic link to one of its own parent folders"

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

/* Set *target to the key of the file or folder that a link leads to. Returns
 * why an import does not follow the link, or NULL if it does. */
const char *kv_folder_link_flaw(
    const struct kv_folder *, struct slice link, struct slice *target);

/* --- kv_folder_files.c; a key that is passed must have no flaw --- */

/* Read all files that are not skipped, and sort them. An import names the
 * hidden ones. */
[[nodiscard]] bool kv_folder_read_all(
    const struct kv_folder *, struct api_kv_pairs *files);
/* Append the file of a key, if it exists. */
[[nodiscard]] bool kv_folder_read(
    const struct kv_folder *, struct slice key, struct api_kv_pairs *files);
/* Create or replace a file in one step. */
[[nodiscard]] bool kv_folder_write(
    const struct kv_folder *, const struct difference *);
/* Delete a file, and the folders that become empty. */
[[nodiscard]] bool kv_folder_delete(const struct kv_folder *, struct slice key);

/* --- kv_folder_syntax.c --- */

struct kv_damage {
	const char *text; /* NULL if the file is sound */
	size_t line;
};

/* Finds out whether a file is a pointer of Git LFS, or is not the JSON or YAML
 * that its name promises. */
struct kv_damage kv_folder_damage(struct run *, const struct api_kv_pair *);

/* --- kv_folder_check.c, kv_folder_git.c and kv_folder_baseline.c --- */

/* Print all warnings and errors of a plan. Returns false if it is refused. */
[[nodiscard]] bool kv_folder_check(
    const struct kv_folder *, const struct kv_import_plan *);

/* Returns whether a .gitmodules names the folder of this prefix. */
bool kv_folder_is_submodule(const struct kv_folder *, struct slice prefix);

/* Save the keys' indexes in the file of -baseline. */
[[nodiscard]] bool kv_baseline_write(
    const struct kv_folder *, const struct api_kv_pairs *keys);
/* Print each key of the changes whose index is not the saved one. Returns false
 * if there is one. */
[[nodiscard]] bool kv_baseline_check(
    const struct kv_folder *, struct differences);

/* --- kv_folder_import.c and kv_folder_export.c --- */

/* Both print their errors, and return the exit status. */
int kv_folder_import(const struct kv_folder *);
int kv_folder_export(const struct kv_folder *, struct kv_tree *);

#endif
