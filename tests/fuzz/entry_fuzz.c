/*
 * Any bytes as a configuration entry in JSON or HCL, and as each message that
 * carries entries. An entry that was read survives the wire and a mark.
 */
#include <assert.h>

#include "common/config/hcl.h"
#include "common/ipc/mark.h"
#include "common/model/entry.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static void
entry_try(const struct config_entry *entry, struct arena *arena)
{
	struct config_entry_request sent = { .entry = *entry }, got;
	struct buf why = { 0 }, wire = { 0 }, marked = { 0 };
	struct buf before = { 0 }, after = { 0 };
	enum err err;

	entry_normalize(&sent.entry, arena);
	err = entry_check(&sent.entry, arena, &why);
	assert((err == ERR_OK) == (why.size == 0));
	(void)entry_related(&sent.entry, arena);
	type_encode(&config_entry_request_type, &sent, &wire);
	mark_put(&marked, buf_slice(&wire), "Token", SLICE("secret"));
	err = type_decode_all(
	    &config_entry_request_type, buf_slice(&marked), arena, &got);
	assert(err == ERR_OK);
	assert(slice_is(got.write.token, "secret"));
	entry_to_json(&sent.entry, &before);
	entry_to_json(&got.entry, &after);
	assert(slice_equal(buf_slice(&before), buf_slice(&after)));
	buf_deinit(&why);
	buf_deinit(&wire);
	buf_deinit(&marked);
	buf_deinit(&before);
	buf_deinit(&after);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct type *const replies[] = { &config_entry_found_type,
		&indexed_config_entries_type, &all_config_entries_type };
	struct slice in = slice(data, size);
	struct indexed_config_entries list;
	struct config_entry_request r;
	char mistake[JSON_WHY_MAX];
	struct arena arena = { 0 };
	struct buf why = { 0 };
	struct json *tree;

	if ((json_parse(in, &arena, &tree, NULL, mistake) == ERR_OK ||
		hcl_parse(in, &arena, &tree, mistake) == ERR_OK) &&
	    entry_from_json(tree, &arena, &r.entry, &why) == ERR_OK)
		entry_try(&r.entry, &arena);
	if (type_decode_all(&config_entry_request_type, in, &arena, &r) ==
	    ERR_OK)
		entry_try(&r.entry, &arena);
	for (size_t i = 0; i < sizeof(replies) / sizeof(replies[0]); i++)
		if (type_decode_all(replies[i], in, &arena, &list) == ERR_OK)
			for (size_t at = 0; at < list.entries.count; at++)
				entry_try(&list.entries.items[at], &arena);
	buf_deinit(&why);
	arena_deinit(&arena);
	return (0);
}
