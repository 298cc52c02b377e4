/*
 * Compares two lists of keys, and prints how they differ.
 *
 * Memory  results last as long as the run, and point into the lists
 */
#ifndef PROCONSUL_KV_DIFFERENCES_H
#define PROCONSUL_KV_DIFFERENCES_H

#include "common/model/api_types.h"
#include "proconsul/lib/command.h"

/* A key whose value or flags differ between two lists. */
struct difference {
	struct slice key;
	const struct api_kv_pair *from, *to; /* NULL if it does not exist */
};

struct differences {
	struct difference *items;
	size_t count;
};

/* A file has no flags. Give each file those of its key, if the sorted list has
 * that. */
void differences_ignore_flags(
    struct api_kv_pairs *files, const struct api_kv_pairs *keys);
/* Both lists must be sorted by key, and so is the result. */
struct differences differences_find(
    struct run *, struct api_kv_pairs from, struct api_kv_pairs to);
/* Print a unified diff. A pair without an index is shown as a file. */
void differences_print(struct run *, struct differences);
/* Print one line with the numbers. `to_count` is the length of the list `to`.
 */
void differences_print_counts(
    struct differences, size_t to_count, bool is_dry_run);
/* Print "Created: NAME", "Changed: NAME" or "Deleted: NAME". */
void difference_print_done(const struct difference *, const char *name);

#endif
