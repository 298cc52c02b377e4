/* `kv export`: keys and values below a prefix, as JSON for `kv import`. */
#include "common/archive/records.h"
#include "common/base/base64.h"
#include "common/model/api_types.h"
#include "kv.h"
#include "kv_past.h"
#include "proconsul/lib/command.h"
#include "snapshot_file.h"

/* clang-format off */
#define KV_EXPORT_OPTIONS(F)                                                   \
	F(TEXT, index, "index", "uint", NULL,                                  \
	    "Print the keys as they were at this index.")                      \
	F(TEXT, snapshot, "snapshot", "file", NULL,                            \
	    "Print the keys of this snapshot. Needs no agent.")
OPTIONS(kv_export_options, KV_EXPORT_OPTIONS, CLIENT_FLAGS, SERVER_FLAGS,
    NAMESPACE_FLAG)
/* clang-format on */

/* `count`: how many pairs were printed before. */
static void
print_pair(const struct api_kv_pair *pair, size_t count)
{
	struct buf text = { 0 };

	buf_put_text(&text, count > 0 ? ",\n\t{\n" : "[\n\t{\n");
	buf_put_text(&text, "\t\t\"key\": ");
	json_put_text(&text, pair->key);
	buf_printf(&text, ",\n\t\t\"flags\": %" PRIu64, pair->flags);
	buf_put_text(&text, ",\n\t\t\"value\": \"");
	base64_encode(pair->value, &text);
	buf_put_text(&text, "\"\n\t}");
	fputs(buf_text(&text), stdout);
	buf_deinit(&text);
}

static void
print_end(size_t count)
{
	puts(count > 0 ? "\n]" : "[]");
}

static void
print_pairs(const struct api_kv_pairs *pairs)
{
	for (size_t i = 0; i < pairs->list.count; i++)
		print_pair(&pairs->list.items[i], i);
	print_end(pairs->list.count);
}

/* --- From a snapshot, one record at a time. --- */

struct pass {
	struct slice prefix;
	bool prints;
	size_t count; /* of printed pairs */
	struct records records;
	struct arena arena; /* of one record */
};

static bool
record_take(struct pass *p, struct slice body, struct buf *why)
{
	struct slice space = record_text(body, "Namespace");
	struct dir_entry entry;

	arena_reset(&p->arena);
	if (type_decode_all(&dir_entry_type, body, &p->arena, &entry) != ERR_OK)
		return (FAIL(why, false, "the record of a key is damaged"));
	if (!slice_starts_with(entry.key, p->prefix))
		return (true);
	if (space.size > 0 && !slice_is(space, "default"))
		return (FAIL(why, false, "a key is in a namespace"));
	if (p->prints)
		print_pair(&(struct api_kv_pair){ .key = entry.key,
			       .flags = entry.flags,
			       .value = entry.value },
		    p->count++);
	return (true);
}

static bool
on_state(void *arg, struct slice bytes, struct buf *why)
{
	struct pass *p = arg;
	struct record record;

	records_put(&p->records, bytes);
	while (records_next(&p->records, &record))
		if (!record.is_header && record.type == FSM_KVS &&
		    !record_take(p, record.body, why))
			return (false);
	return (true);
}

/* Read the whole file. On failure run->why is set. */
static bool
pass_run(struct run *run, FILE *file, const char *path, struct pass p)
{
	struct archive_reader *reader;
	struct archive_meta meta;
	bool is_good;

	if (fseek(file, 0, SEEK_SET) != 0)
		return (run_explain(
		    run, "%s is read twice, so it must be a file", path));
	is_good = snapshot_verify(file, path, on_state, &p, &reader, &meta,
		      &run->why) == ERR_OK;
	if (is_good && !records_are_whole(&p.records))
		is_good = run_explain(run, "a record is damaged or cut");
	if (is_good && p.prints)
		print_end(p.count);
	archive_reader_free(reader);
	records_deinit(&p.records);
	arena_deinit(&p.arena);
	return (is_good);
}

/* The sums come last in an archive, so a first pass only verifies. */
static int
snapshot_export(struct run *run, const char *path, const char *prefix)
{
	struct pass p = { .prefix = slice_of_text(prefix) };
	FILE *file = snapshot_open(run, path);
	bool is_good;

	if (file == NULL)
		return (1);
	is_good = pass_run(run, file, path, p);
	p.prints = true;
	is_good = is_good && pass_run(run, file, path, p);
	fclose(file);
	return (is_good ? 0 : run_fail(run, "Error verifying snapshot"));
}

/* --- The command. --- */

static int
kv_export_work(struct run *run, const void *options)
{
	const struct kv_export_options *o = options;
	struct api_kv_pairs pairs = { 0 };
	struct request request;
	struct response response;
	const char *prefix;
	enum err err;

	if (run_check_count(run, 1) != 0)
		return (1);
	prefix = run->argc == 1 ? kv_key_strip(run->argv[0]) : "";
	if (o->snapshot != NULL && o->index != NULL)
		return (say_error("Give either -index or -snapshot"));
	if (o->snapshot != NULL)
		return (snapshot_export(run, o->snapshot, prefix));
	if (!run_connect(run, &o->client))
		return (1);
	if (o->index != NULL) {
		if (!past_tree(run, &o->client, prefix, o->index, &pairs))
			return (1);
		print_pairs(&pairs);
		return (0);
	}
	request_init_key(&request, &run->arena, "GET", slice_of_text(prefix));
	request_param(&request, "recurse", "");
	if (o->client.is_stale)
		request_param(&request, "stale", "");
	err = client_ask(run->client, &request, &response, &run->why);
	if (err == ERR_OK && response.status == 200) {
		err = run_parse_type(
		    run, response.body, &api_kv_pairs_type, &pairs);
	} else if (err == ERR_OK && response.status != 404) {
		response_why_short(&response, &run->why);
		err = ERR_REFUSED;
	}
	if (err != ERR_OK)
		return (run_fail(run, "Error querying Consul agent"));
	print_pairs(&pairs);
	return (0);
}

const struct command_spec kv_export_spec = {
	.usage = "kv export [KEY_OR_PREFIX]",
	.about = "Prints all keys with a prefix, their flags and values "
		 "(in base64) as JSON.",
	.options = kv_export_options,
	.work = kv_export_work,
};
