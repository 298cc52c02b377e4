/* `kv diff`: how keys differ between two indexes. */
#include "common/base/utf8.h"
#include "kv_past.h"
#include "proconsul/lib/diff.h"

static bool
is_text(struct slice value)
{
	for (size_t at = 0; (at = utf8_find_unsafe(value, at)) != SIZE_MAX;
	     at++)
		if (slice_find(SLICE("\t\n\r"), value.data[at], 0) == SIZE_MAX)
			return (false);
	return (true);
}

/* Print the heading of one side, and return its value. */
static struct slice
print_side(const char *mark, const char *key, const struct api_kv_pair *pair)
{
	if (pair == NULL) {
		printf("%s %s\tabsent\n", mark, key);
		return (SLICE(""));
	}
	printf("%s %s\tindex %" PRIu64, mark, key, pair->modify_index);
	if (pair->flags != 0)
		printf(", flags %" PRIu64, pair->flags);
	putchar('\n');
	return (pair->value);
}

static void
print_difference(struct run *run, const struct difference *d)
{
	const char *key = past_printable(run, d->key);
	struct slice from = print_side("---", key, d->from);
	struct slice to = print_side("+++", key, d->to);

	if (is_text(from) && is_text(to))
		diff_print(from, to, stdout);
	else if (!slice_equal(from, to))
		printf("Binary values of %zu and %zu bytes differ\n", from.size,
		    to.size);
}

static int
kv_diff_work(struct run *run, const void *options)
{
	const struct client_options *o = options;
	struct differences all;
	struct past past;
	uint64_t from = 0, to = 0;

	if (run_check_count(run, 3) != 0 ||
	    (run->argc > 1 && !past_parse_index(run->argv[1], &from)) ||
	    (run->argc > 2 && !past_parse_index(run->argv[2], &to)) ||
	    !past_open(&past, run, o, 1))
		return (1);
	if (past.history.versions.count == 0 &&
	    (from == 0 || !past.range.is_prefix))
		return (past_fail_empty(&past));
	if (from == 0)
		from = past.history.versions.items[0].index - 1;
	if (to == 0)
		to = past.now;
	if (!past_compare(&past, from, to, &all))
		return (1);
	for (size_t i = 0; i < all.count; i++)
		print_difference(run, &all.items[i]);
	return (0);
}

const struct command_spec kv_diff_spec = {
	.usage = "kv diff [options] KEY_OR_PREFIX [INDEX [INDEX]]",
	.about =
	    "Shows as a unified diff what the last write changed, what has "
	    "changed since an index, or what changed between two. A "
	    "prefix ends in a slash.",
	.options = server_flags,
	.work = kv_diff_work,
};
