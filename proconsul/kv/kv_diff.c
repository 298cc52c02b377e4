/* `kv diff`: how keys differ between two indexes. */
#include "kv_past.h"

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
	differences_print(run, all);
	return (0);
}

const struct command_spec kv_diff_spec = {
	.usage = "kv diff [options] KEY_OR_PREFIX [INDEX [INDEX]]",
	.about = "Shows changes to a key or prefix as a unified diff. With no "
		 "index, it shows the last write; with one index, all changes "
		 "since that index; with two, the changes between them. A "
		 "prefix must end in a slash.",
	.options = server_flags,
	.work = kv_diff_work,
};
