/* Keys, base64, reads and writes for the kv commands; see kv.h. */
#include <string.h>

#include "common/base/base64.h"
#include "common/base/utf8.h"
#include "common/codec/json.h"
#include "kv.h"

const char *
kv_key_strip(const char *key)
{
	return (*key == '/' ? key + 1 : key);
}

enum err
kv_key_check(const char *key, struct buf *why)
{
	if (*key != '/')
		return (ERR_OK);
	return (FAIL(why, ERR_INVALID,
	    "Invalid key. Key must not begin with a '/': %s", key));
}

bool
kv_key_has_replacement(struct slice key)
{
	struct slice wanted = SLICE("\xef\xbf\xbd");

	return (key.size > 0 && memmem(key.data, key.size, wanted.data,
				    wanted.size) != nullptr);
}

enum err
kv_write(struct client *client, const struct request *request, bool *is_written,
    struct buf *why)
{
	struct response response;
	enum err err;

	err = client_ask_ok(client, request, &response, why);
	if (err == ERR_OK)
		*is_written = slice_starts_with(response.body, SLICE("true"));
	return (err);
}

enum err
kv_base64_decode(struct slice text, struct buf *out, struct buf *why)
{
	size_t bad_at;
	enum err err = base64_decode_at(text, out, &bad_at);

	if (err != ERR_OK)
		buf_printf(
		    why, "illegal base64 data at input byte %zu", bad_at);
	return (err);
}

const char *
kv_printable(struct run *run, struct slice text)
{
	char *copy = arena_text(&run->arena, text);

	utf8_hide_unsafe(copy, text.size, '?');
	return (copy);
}

const char *
kv_mark_doubt(struct slice value)
{
	if (slice_starts_with(value, UTF8_MARK))
		return ("would begin with a byte order mark, which many "
			"programs treat as part of the value");
	if (utf8_has_wide_mark(value))
		return ("would be stored as UTF-16, but most programs expect "
			"UTF-8");
	return (NULL);
}

struct slice
kv_prefix_folder(struct run *run, const char *prefix)
{
	struct slice name = slice_trim(slice_of_text(prefix), "/");

	if (name.size == 0)
		return (SLICE(""));
	return (arena_printf(&run->arena, "%.*s/", SLICE_ARGS(name)));
}

/* --- Lists of keys. --- */

/* Returns false after printing why. */
static bool
tree_ask(struct run *run, const struct request *request, struct kv_tree *tree)
{
	struct response response = {};
	enum err err = client_ask(run->client, request, &response, &run->why);

	*tree = (struct kv_tree){ .index = response.index,
		.is_filtered = response.is_filtered,
		.denies_by_default = response.denies_by_default };
	if (err == ERR_OK && response.status == 200) {
		err = run_parse_type(
		    run, response.body, &api_kv_pairs_type, &tree->pairs);
	} else if (err == ERR_OK && response.status != 404) {
		response_why_short(&response, &run->why);
		err = ERR_REFUSED;
	}
	if (err != ERR_OK)
		run_fail(run, "Error querying Consul agent");
	return (err == ERR_OK);
}

bool
kv_tree_read(struct run *run, struct slice prefix, const char *mode,
    struct kv_tree *tree)
{
	struct request request;

	request_init_key(&request, &run->arena, "GET", prefix);
	request_param(&request, "recurse", "");
	if (mode != NULL)
		request_param(&request, mode, "");
	if (!tree_ask(run, &request, tree))
		return (false);
	tree->mode = mode;
	return (true);
}

/* U+FFFD may also be a character of the name. In that case, a read of that name
 * finds the same pair. */
static bool
name_check(struct run *run, const struct kv_tree *list,
    const struct api_kv_pair *pair, bool *is_exact)
{
	const struct api_kv_pair *found;
	struct request request;
	struct kv_tree tree;

	request_init_key(&request, &run->arena, "GET", pair->key);
	if (list->mode != NULL)
		request_param(&request, list->mode, "");
	if (list->at != 0)
		request_param_uint(&request, "at", list->at);
	if (!tree_ask(run, &request, &tree))
		return (false);
	found = tree.pairs.list.items;
	*is_exact = tree.pairs.list.count == 1 &&
		    found->modify_index == pair->modify_index &&
		    found->flags == pair->flags &&
		    slice_equal(found->value, pair->value);
	return (true);
}

void
kv_say_left_out(struct arena *arena, struct slice key, const char *advice)
{
	say_error("Error! The key %s is left out, because its name is not "
		  "UTF-8. %s",
	    say_text(arena, key), advice);
}

bool
kv_tree_keep_exact(struct run *run, const char *advice, struct kv_tree *tree)
{
	size_t count = 0;

	for (size_t i = 0; i < tree->pairs.list.count; i++) {
		struct api_kv_pair pair = tree->pairs.list.items[i];
		bool is_exact = true;

		if (kv_key_has_replacement(pair.key) &&
		    !name_check(run, tree, &pair, &is_exact))
			return (false);
		if (is_exact)
			tree->pairs.list.items[count++] = pair;
		else
			kv_say_left_out(&run->arena, pair.key, advice);
	}
	tree->left_out_count = tree->pairs.list.count - count;
	tree->pairs.list.count = count;
	return (true);
}

void
kv_pairs_add(
    struct run *run, struct api_kv_pairs *pairs, struct api_kv_pair pair)
{
	size_t count = pairs->list.count;

	/* The room doubles whenever the count reaches a power of two. */
	if ((count & (count - 1)) == 0) {
		struct api_kv_pair *items =
		    arena_array(&run->arena, 2 * count + 1, sizeof(pair));

		if (count > 0)
			memcpy(items, pairs->list.items, count * sizeof(pair));
		pairs->list.items = items;
	}
	pairs->list.items[pairs->list.count++] = pair;
}

void
kv_pairs_sort(struct api_kv_pairs *pairs)
{
	if (pairs->list.count > 1)
		qsort(pairs->list.items, pairs->list.count,
		    sizeof(*pairs->list.items), slice_order);
}

const struct api_kv_pair *
kv_pairs_first(const struct api_kv_pairs *pairs, struct slice prefix)
{
	size_t low = 0, high = pairs->list.count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (slice_compare(pairs->list.items[middle].key, prefix) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	if (low == pairs->list.count ||
	    !slice_starts_with(pairs->list.items[low].key, prefix))
		return (NULL);
	return (&pairs->list.items[low]);
}
