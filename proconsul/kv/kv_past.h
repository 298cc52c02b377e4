/*
 * The past of keys, as the kv commands read it (docs/use/history.md).
 *
 * Errors  a function that returns false has printed why
 * Memory  results last as long as the run
 */
#ifndef PROCONSUL_KV_PAST_H
#define PROCONSUL_KV_PAST_H

#include "common/model/history_types.h"
#include "kv.h"
#include "kv_differences.h"

struct past {
	struct run *run; /* lent */
	struct key_range range;
	bool is_stale;
	struct key_history history;
	uint64_t now; /* the index at which the history was read */
};

[[nodiscard]] bool past_parse_index(const char *, uint64_t *);
/* Read the first argument: a key, or a prefix if it ends in a slash. */
[[nodiscard]] bool past_parse_range(const struct run *, struct key_range *);
/* Connect, and read up to `limit` versions (0: all) of the first argument. */
[[nodiscard]] bool past_open(
    struct past *, struct run *, const struct client_options *, uint64_t limit);
/* Print that the history has no version. Returns 1. */
int past_fail_empty(const struct past *);
[[nodiscard]] bool past_compare(
    const struct past *, uint64_t from, uint64_t to, struct differences *);
/* Read the keys with a prefix as they were. The run must be connected. */
[[nodiscard]] bool past_tree(struct run *, const struct client_options *,
    const char *prefix, const char *index, struct kv_tree *);
/* Like past_tree() and kv_tree_keep_exact(), but the prefix keeps its bytes even
 * if they are not UTF-8. */
[[nodiscard]] bool past_tree_exact(struct run *, const struct client_options *,
    const char *prefix, const char *index, struct kv_tree *);

#endif
