/*
 * Envoy's requests, resources that a user has written, and builds from any
 * facts. What is written must be well-formed.
 *
 * Input  a request; or a resource as JSON; or a list in JSON with one reply for
 *        each kind of fact
 */
#include <assert.h>

#include "common/codec/protobuf.h"
#include "httpd/xds/core/encode.h"
#include "httpd/xds/core/messages.h"

#define FACTS_MAX 64

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static void
form_check(const struct buf *message)
{
	struct reader rd = reader(buf_slice(message));
	struct protobuf_field field;

	while (protobuf_next(&rd, &field))
		assert(field.number > 0);
	assert(reader_done(&rd));
}

static void
resource_try(enum envoy_type type, const struct tree *t)
{
	struct buf out = { 0 }, why = { 0 };

	if (encode(type, t, &out, &why) == ERR_OK)
		form_check(&out);
	else
		assert(why.size > 0);
	buf_deinit(&out);
	buf_deinit(&why);
}

static struct build_fact
fact_make(struct slice key, const struct json *list, struct arena *arena)
{
	const struct type *type = fact_rows[key.data[0]].reply;
	struct build_fact fact = { .key = arena_copy(arena, key) };
	void *reply = arena_alloc(arena, type->size);
	const struct json *j = list->first;
	char why[JSON_WHY_MAX];
	struct buf wire = { 0 };

	for (unsigned i = 0; j != NULL && i < key.data[0]; i++)
		j = j->next;
	if (j != NULL &&
	    json_to_type(j, JSON_API_LAX, type, arena, reply, why) == ERR_OK)
		type_encode(type, reply, &wire);
	else
		fact.error = SLICE("no reply");
	fact.reply = arena_copy(arena, buf_slice(&wire));
	buf_deinit(&wire);
	return (fact);
}

static void
builds_try(const struct json *list, bool has_safe_regex, struct arena *arena)
{
	struct build_fact facts[FACTS_MAX];
	struct build_input in = { SLICE("p"), SLICE("t"), has_safe_regex,
		SLICE("dc1"), { SLICE("consul.") }, SLICE("::1"), facts };
	struct build_result result;
	size_t before;

	do {
		before = in.fact_count;
		build_run(&in, &result);
		assert((result.outcome > BUILD_BLOCKED) ==
		       (result.error.size > 0));
		for (size_t i = 0; i < XDS_RESOURCE_COUNT; i++)
			form_check(&result.resources[i]);
		for (size_t i = 0;
		     i < result.missing.count && in.fact_count < FACTS_MAX; i++)
			facts[in.fact_count++] =
			    fact_make(result.missing.items[i], list, arena);
		build_result_deinit(&result);
	} while (in.fact_count > before);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct discovery_request discovery;
	struct check_request check;
	struct arena arena = { 0 };
	char why[JSON_WHY_MAX];
	struct json *json;

	if (discovery_request_read(slice(data, size), &discovery) == ERR_OK)
		assert(
		    discovery.proxy_id.size + discovery.type_url.size <= size);
	if (check_request_read(slice(data, size), &check) == ERR_OK)
		assert(check.source.size + check.destination.size <= size);
	if (json_parse_all(slice(data, size), &arena, &json, why) == ERR_OK) {
		resource_try(ENVOY_Cluster, tree_of_json(&arena, json));
		resource_try(ENVOY_Listener, tree_of_json(&arena, json));
		builds_try(json, size % 2 == 0, &arena);
	}
	arena_deinit(&arena);
	return (0);
}
