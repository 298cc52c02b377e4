/*
 * Envoy's requests, logins, resources that a user has written, and builds from
 * any facts. What is written must be well-formed.
 *
 * Input  a request; or requests of version 3, as the fields of one message; or
 *        a resource as JSON; or a list in JSON with one reply for each kind of
 *        fact
 *
 * Links    httpd/xds/core/
 */
#include <assert.h>

#include "common/codec/protobuf.h"
#include "httpd/xds/core/delta.h"
#include "httpd/xds/core/encode.h"
#include "httpd/xds/core/login_messages.h"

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

/* Without a new request or build, responses come to an end. */
static void
responses_check(struct delta *d)
{
	struct buf out = { 0 };

	for (unsigned count = 0; delta_next(d, &out); count++) {
		assert(count < 2 * XDS_RESOURCE_COUNT);
		form_check(&out);
		buf_reset(&out);
	}
	buf_deinit(&out);
}

static void
requests_try(struct slice all)
{
	struct discovery_request q;
	struct reader rd = reader(all);
	struct protobuf_field field;
	struct delta d;

	delta_init(&d, 1);
	delta_update(&d, &(struct build_result){ 0 });
	while (protobuf_next(&rd, &field) &&
	       delta_request(&d, field.bytes, &q) == ERR_OK)
		responses_check(&d);
	delta_deinit(&d);
	assert(d.bytes == 0);
}

static void
logins_try(struct slice message, struct arena *arena)
{
	struct logout_message logout;
	struct login_message login;
	const struct pair_list *meta = &login.params.meta;

	if (logout_message_read(message, &logout) == ERR_OK)
		assert(
		    logout.token.size + logout.datacenter.size <= message.size);
	if (login_message_read(message, arena, &login) != ERR_OK)
		return;
	for (size_t i = 1; i < meta->count; i++)
		assert(slice_compare(
			   meta->items[i - 1].key, meta->items[i].key) < 0);
}

static void
builds_try(const struct json *list, enum xds_api api, enum build_scope scope,
    bool has_safe_regex, struct arena *arena)
{
	struct build_fact facts[FACTS_MAX];
	struct build_input in = { .proxy_id = SLICE("p"),
		.token = SLICE("t"),
		.has_safe_regex = has_safe_regex,
		.datacenter = SLICE("dc1"),
		.domains = { SLICE("consul.") },
		.agent_address = SLICE("::1"),
		.api = api,
		.scope = scope,
		.rejected_types = api == XDS_V3 && has_safe_regex ? ~0U : 0,
		.facts = facts };
	struct build_result result;
	struct delta d;
	size_t before;

	delta_init(&d, 1);
	d.types[XDS_CLUSTERS].is_requested = true;
	do {
		before = in.fact_count;
		in.clusters = delta_clusters(&d, arena);
		build_run(&in, &result);
		assert((result.outcome > BUILD_BLOCKED) ==
		       (result.error.size > 0));
		for (enum xds_resource r = 0; r < XDS_RESOURCE_COUNT; r++) {
			assert(scope_of(r) == scope ||
			       result.resources[r].size == 0);
			form_check(&result.resources[r]);
		}
		for (size_t i = 0;
		     i < result.missing.count && in.fact_count < FACTS_MAX; i++)
			facts[in.fact_count++] =
			    fact_make(result.missing.items[i], list, arena);
		if (api == XDS_V3 && result.outcome <= BUILD_PARTIAL) {
			delta_update(&d, &result);
			responses_check(&d);
		}
		build_result_deinit(&result);
	} while (in.fact_count > before);
	delta_deinit(&d);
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
	requests_try(slice(data, size));
	logins_try(slice(data, size), &arena);
	if (json_parse_all(slice(data, size), &arena, &json, why) == ERR_OK) {
		resource_try(ENVOY_Cluster, tree_of_json(&arena, json));
		resource_try(ENVOY_Listener, tree_of_json(&arena, json));
		resource_try(
		    ENVOY_v3_cluster_Cluster, tree_of_json(&arena, json));
		resource_try(
		    ENVOY_v3_listener_Listener, tree_of_json(&arena, json));
		builds_try(json, XDS_V2, SCOPE_TRAFFIC, size % 2 == 0, &arena);
		builds_try(json, XDS_V3, SCOPE_TRAFFIC, size % 2 == 0, &arena);
		builds_try(json, XDS_V3, SCOPE_SECURITY, size % 2 == 0, &arena);
	}
	arena_deinit(&arena);
	return (0);
}
