/*
 * Any bytes as configuration entries in JSON, as one in HCL, and as each
 * message that carries entries. An entry that was read survives the wire and a
 * mark.
 *
 * Decoder  common/model/entry*.c common/model/access_logs.c
 *          common/codec/key_pair.c
 */
#include <assert.h>

#include "common/config/hcl.h"
#include "common/ipc/mark.h"
#include "common/model/access_logs.h"
#include "common/model/entry.h"
#include "common/model/entry_protocol.h"
#include "common/model/mesh_fields.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

/* The services of an entry are sorted, and each is named once. */
static void
links_check(const struct config_entry *entry, struct arena *arena)
{
	struct slice_list related = entry_related(entry, arena);
	struct slice_list linked = entry_linked(entry, arena);

	for (size_t i = 0; i < related.count; i++) {
		assert(slices_have(&linked, related.items[i]));
		assert(i == 0 || slice_compare(related.items[i - 1],
				     related.items[i]) < 0);
	}
}

/* A known protocol gets no warning, and a mistake in access logs gets one. */
static void
warnings_check(const struct config_entry *entry, struct arena *arena)
{
	struct access_logs *logs = access_logs_or_null(entry->access_logs);

	assert(!slice_is(entry_protocol_unknown(entry), "http"));
	assert(mesh_ignored_in_entry(entry, arena).count <= MESH_WARNINGS_MAX);
	if (access_logs_flaw(logs, arena) == NULL)
		assert(access_logs_mistake(logs, arena) == NULL);
}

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
	links_check(&sent.entry, arena);
	warnings_check(&sent.entry, arena);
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

static void
tree_try(const struct json *tree, struct arena *arena)
{
	struct config_entry entry;
	struct buf why = { 0 };

	if (entry_from_json(tree, arena, &entry, &why) == ERR_OK)
		entry_try(&entry, arena);
	else
		assert(why.size > 0);
	buf_deinit(&why);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct type *const replies[] = { &config_entry_found_type,
		&indexed_config_entries_type, &all_config_entries_type };
	struct slice in = slice(data, size), rest = in;
	struct indexed_config_entries list;
	struct config_entry_request r;
	char mistake[JSON_WHY_MAX];
	struct arena arena = { 0 };
	struct json *tree;

	while (json_parse(rest, &arena, &tree, &rest, mistake) == ERR_OK)
		tree_try(tree, &arena);
	if (rest.size == size &&
	    hcl_parse(in, &arena, &tree, mistake) == ERR_OK)
		tree_try(tree, &arena);
	if (type_decode_all(&config_entry_request_type, in, &arena, &r) ==
	    ERR_OK)
		entry_try(&r.entry, &arena);
	for (size_t i = 0; i < sizeof(replies) / sizeof(replies[0]); i++)
		if (type_decode_all(replies[i], in, &arena, &list) == ERR_OK)
			for (size_t at = 0; at < list.entries.count; at++)
				entry_try(&list.entries.items[at], &arena);
	arena_deinit(&arena);
	return (0);
}
