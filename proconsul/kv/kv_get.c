/* `kv get`: a value, or the keys and values below a prefix. */
#include "common/base/base64.h"
#include "common/model/api_types.h"
#include "kv.h"
#include "proconsul/lib/command.h"
#include "proconsul/lib/format.h"
#include "proconsul/lib/table.h"

/* clang-format off */
#define KV_GET_OPTIONS(F)                                                      \
	F(BOOL, is_base64, "base64", "", false,                                \
	    "Print values in base64.")                                         \
	F(BOOL, is_detailed, "detailed", "", false,                            \
	    "Print the key's indexes, flags and session in addition to its "   \
	    "value.")                                                          \
	FORMAT_OPTION(F)                                                       \
	F(BOOL, wants_keys, "keys", "", false,                                 \
	    "List only the key names under the prefix, up to the next "        \
	    "separator, without their values.")                                \
	F(BOOL, is_recursive, "recurse", "", false,                            \
	    "Print all keys with the prefix, and their values.")               \
	F(TEXT, separator, "separator", "string", "/",                         \
	    "With -keys, list key names only up to this separator. Set it to " \
	    "an empty string to list full names.",                             \
	    .initial = "\"/\"")
OPTIONS(kv_get_options, KV_GET_OPTIONS, CLIENT_FLAGS, SERVER_FLAGS,
    NAMESPACE_FLAG)
/* clang-format on */

static struct slice
printed_value(const struct api_kv_pair *pair, const struct kv_get_options *o,
    struct arena *arena)
{
	struct buf text = {};
	struct slice value = pair->value;

	if (o->is_base64) {
		base64_encode(value, &text);
		value = arena_take(arena, &text);
	}
	return (value);
}

static void
print_slice(struct slice text)
{
	if (text.size > 0)
		fwrite(text.data, 1, text.size, stdout);
}

static void
print_detailed(struct run *run, const struct api_kv_pair *pair,
    const struct kv_get_options *o)
{
	struct slice value = printed_value(pair, o, &run->arena);
	struct slice session = pair->session;

	printf("CreateIndex      %" PRIu64 "\n", pair->create_index);
	printf("Flags            %" PRIu64 "\n", pair->flags);
	fputs("Key              ", stdout);
	print_slice(pair->key);
	putchar('\n');
	printf("LockIndex        %" PRIu64 "\n", pair->lock_index);
	printf("ModifyIndex      %" PRIu64 "\n", pair->modify_index);
	printf("Session          %.*s\n",
	    SLICE_ARGS(session.size > 0 ? session : SLICE("-")));
	fputs(value.size > 0 ? "Value            " : "Value", stdout);
	print_slice(value);
	putchar('\n');
}

/* Get the pairs of a key or prefix. A 404 means that there are none. */
static enum err
pairs_get(struct run *run, const struct kv_get_options *o, const char *key,
    struct api_kv_pairs *pairs)
{
	struct request request;
	struct response response;
	enum err err;

	request_init_key(
	    &request, &run->arena, "GET", slice_of_text(kv_key_strip(key)));
	if (o->is_recursive)
		request_param(&request, "recurse", "");
	if (o->client.is_stale)
		request_param(&request, "stale", "");
	err = client_ask(run->client, &request, &response, &run->why);
	if (err != ERR_OK || response.status == 404)
		return (err);
	if (response.status != 200) {
		response_why_short(&response, &run->why);
		return (ERR_REFUSED);
	}
	return (run_parse_type(run, response.body, &api_kv_pairs_type, pairs));
}

static int
print_keys(struct run *run, const struct kv_get_options *o, const char *key)
{
	struct api_names keys = { .list.items = TYPE_EMPTY };
	struct request request;
	struct response response;
	size_t i;

	request_init_key(
	    &request, &run->arena, "GET", slice_of_text(kv_key_strip(key)));
	request_param(&request, "keys", "");
	if (*o->separator != '\0' &&
	    !(o->is_recursive && run_today(run, TODAY_keys_recurse)))
		request_param(&request, "separator", o->separator);
	if (o->client.is_stale)
		request_param(&request, "stale", "");
	if (client_ask(run->client, &request, &response, &run->why) != ERR_OK)
		return (run_fail(run, "Error querying Consul agent"));
	if (response.status != 200 && response.status != 404) {
		response_why_short(&response, &run->why);
		return (run_fail(run, "Error querying Consul agent"));
	}
	if (response.status == 200 && run_parse_type(run, response.body,
					  &api_names_type, &keys) != ERR_OK)
		return (run_fail(run, "Error querying Consul agent"));
	if (format_is_json(o->format)) {
		format_print_type(&api_names_type, &keys);
		return (0);
	}
	for (i = 0; i < keys.list.count; i++) {
		print_slice(keys.list.items[i]);
		putchar('\n');
	}
	return (0);
}

static int
print_tree(struct run *run, const struct kv_get_options *o, const char *key)
{
	struct api_kv_pairs pairs = { .list.items = TYPE_EMPTY };
	size_t i;

	if (pairs_get(run, o, key, &pairs) != ERR_OK)
		return (run_fail(run, "Error querying Consul agent"));
	if (format_is_json(o->format)) {
		format_print_type(&api_kv_pairs_type, &pairs);
		return (0);
	}
	for (i = 0; i < pairs.list.count; i++) {
		if (o->is_detailed) {
			if (i > 0)
				putchar('\n');
			print_detailed(run, &pairs.list.items[i], o);
			continue;
		}
		print_slice(pairs.list.items[i].key);
		putchar(':');
		print_slice(
		    printed_value(&pairs.list.items[i], o, &run->arena));
		putchar('\n');
	}
	return (0);
}

static int
print_one(struct run *run, const struct kv_get_options *o, const char *key)
{
	struct api_kv_pairs pairs = {};

	if (pairs_get(run, o, key, &pairs) != ERR_OK)
		return (run_fail(run, "Error querying Consul agent"));
	if (pairs.list.count == 0)
		return (say_error("Error! No key exists at: %s", key));
	if (format_is_json(o->format)) {
		format_print_type(&api_kv_pair_type, &pairs.list.items[0]);
	} else if (o->is_detailed) {
		print_detailed(run, &pairs.list.items[0], o);
	} else {
		print_slice(
		    printed_value(&pairs.list.items[0], o, &run->arena));
		putchar('\n');
	}
	return (0);
}

static int
kv_get_work(struct run *run, const void *options)
{
	const struct kv_get_options *o = options;
	const char *key;

	if (format_check(o->format) != 0 || run_check_count(run, 1) != 0)
		return (1);
	key = run->argc == 1 ? kv_key_strip(run->argv[0]) : "";
	if (*key == '\0' && !o->is_recursive && !o->wants_keys)
		return (say_error("Error! Missing KEY argument"));
	if (!run_connect(run, &o->client))
		return (1);
	client_count_as_reader(run->client);
	if (o->wants_keys)
		return (print_keys(run, o, key));
	if (o->is_recursive)
		return (print_tree(run, o, key));
	return (print_one(run, o, key));
}

const struct command_spec kv_get_spec = {
	.usage = "kv get [options] [KEY_OR_PREFIX]",
	.about =
	    "Prints the value of a key. With -recurse, prints all keys and "
	    "values under a prefix. With -keys, prints only the key names.",
	.options = kv_get_options,
	.work = kv_get_work,
};
