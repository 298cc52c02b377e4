/* Reads the past of keys; see kv_past.h. */
#include "common/base/utf8.h"
#include "common/codec/json_syntax.h"
#include "kv.h"
#include "kv_past.h"

bool
past_parse_index(const char *text, uint64_t *index)
{
	struct buf why = {};
	int64_t number;
	enum err err = flag_parse_int(text, &number, &why);

	buf_deinit(&why);
	if (err != ERR_OK || number <= 0) {
		say_error("Error! Invalid index \"%s\": expected a positive "
			  "number, such as an index that `kv history` lists",
		    text);
		return (false);
	}
	*index = (uint64_t)number;
	return (true);
}

static bool
fail(const struct past *p)
{
	/* The reason may name a key. */
	utf8_hide_unsafe((char *)p->run->why.data, p->run->why.size, '?');
	run_fail(p->run, "Error reading the history");
	return (false);
}

static void
request_begin(const struct past *p, struct request *request)
{
	request_init_key(request, &p->run->arena, "GET", p->range.key);
	if (p->range.is_prefix)
		request_param(request, "recurse", "");
	if (p->is_stale)
		request_param(request, "stale", "");
}

/* Returns false unless the status is 200 or 404. */
static bool
ask(const struct past *p, const struct request *request, struct response *out)
{
	if (client_ask(p->run->client, request, out, &p->run->why) != ERR_OK)
		return (fail(p));
	if (out->status == 200 || out->status == 404)
		return (true);
	response_why(out, &p->run->why);
	return (fail(p));
}

/* Every command begins with this. An agent without history ignores the
 * parameters, so its answer to ?at would pass the present off as the past. */
static bool
history_get(struct past *p, uint64_t limit)
{
	struct request request;
	struct response response;

	request_begin(p, &request);
	request_param(&request, "history", "");
	request_param_uint(&request, "limit", limit);
	if (!ask(p, &request, &response))
		return (false);
	if (response.status == 404 ||
	    slice_starts_with(response.body, SLICE("["))) {
		buf_put_text(&p->run->why,
		    "the agent does not support KV history, because it runs "
		    "Consul");
		return (fail(p));
	}
	p->now = response.index;
	if (run_parse_type(p->run, response.body, &key_history_type,
		&p->history) != ERR_OK)
		return (fail(p));
	return (true);
}

static bool
pairs_get(const struct past *p, uint64_t index, struct kv_tree *tree)
{
	struct request request;
	struct response response;

	request_begin(p, &request);
	request_param_uint(&request, "at", index);
	if (!ask(p, &request, &response))
		return (false);
	*tree = (struct kv_tree){ .at = index,
		.mode = p->is_stale ? "stale" : NULL,
		.is_filtered = response.is_filtered,
		.denies_by_default = response.denies_by_default };
	if (response.status == 200 &&
	    run_parse_type(p->run, response.body, &api_kv_pairs_type,
		&tree->pairs) != ERR_OK)
		return (fail(p));
	return (true);
}

bool
past_parse_range(const struct run *run, struct key_range *range)
{
	const char *name = run->argc > 0 ? run->argv[0] : "";

	if (*name == '\0') {
		say_error("Error! Missing KEY argument");
		return (false);
	}
	range->key = slice_of_text(kv_key_strip(name));
	range->is_prefix = name[strlen(name) - 1] == '/';
	return (true);
}

bool
past_open(struct past *p, struct run *run, const struct client_options *client,
    uint64_t limit)
{
	*p = (struct past){ .run = run, .is_stale = client->is_stale };
	return (past_parse_range(run, &p->range) && run_connect(run, client) &&
		history_get(p, limit));
}

int
past_fail_empty(const struct past *p)
{
	return (say_error("Error! No version of %s in the history, which "
			  "begins at index %" PRIu64 "%s",
	    p->run->argv[0], p->history.since,
	    p->range.is_prefix ? "" : " (a prefix must end in a slash)"));
}

bool
past_tree(struct run *run, const struct client_options *client,
    const char *prefix, const char *index, struct kv_tree *tree)
{
	struct past p = {
		.run = run,
		.range = { slice_of_text(prefix), true },
		.is_stale = client->is_stale,
	};
	uint64_t at;

	return (past_parse_index(index, &at) && history_get(&p, 1) &&
		pairs_get(&p, at, tree));
}

/* Returns the key with the prefix as the caller has given it. */
static struct slice
key_with_prefix(struct run *run, struct slice prefix, struct slice key)
{
	struct buf shown = {}, exact = {};

	if (json_is_utf8(prefix))
		return (key);
	json_put_utf8(&shown, prefix);
	/* This is false if the prefix ends inside a valid character. */
	if (slice_starts_with(key, buf_slice(&shown))) {
		buf_put_slice(&exact, prefix);
		buf_put_slice(&exact, slice_tail(key, shown.size));
		key = arena_take(&run->arena, &exact);
	}
	buf_deinit(&shown);
	return (key);
}

bool
past_tree_exact(struct run *run, const struct client_options *client,
    const char *prefix, const char *index, struct kv_tree *tree)
{
	if (!past_tree(run, client, prefix, index, tree))
		return (false);
	for (size_t i = 0; i < tree->pairs.list.count; i++) {
		struct slice *key = &tree->pairs.list.items[i].key;

		*key = key_with_prefix(run, slice_of_text(prefix), *key);
	}
	return (kv_tree_keep_exact(run,
	    "Give its exact name as the prefix, or use `kv rollback`.", tree));
}

bool
past_compare(
    const struct past *p, uint64_t from, uint64_t to, struct differences *out)
{
	struct kv_tree a, b;

	if (!pairs_get(p, from, &a) || !pairs_get(p, to, &b))
		return (false);
	*out = differences_find(p->run, a.pairs, b.pairs);
	return (true);
}
