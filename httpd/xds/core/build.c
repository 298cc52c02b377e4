/*
 * Runs a build: looks up its facts, and gathers its resources; see build.h.
 *
 * Tests  tests/cluster/xds_compare_test.py, tests/fuzz/xds_fuzz.c
 */
#include <stdlib.h>
#include <string.h>

#include "common/codec/protobuf.h"
#include "common/hash/blake2b.h"
#include "encode.h"
#include "parts.h"

#define WARNINGS_BYTES_MAX 4096

enum { RESPONSE_RESOURCES = 2, ANY_TYPE_URL = 1, ANY_VALUE = 2 };
enum { RESOURCE_VERSION = 1, RESOURCE_CONTENT, RESOURCE_NAME };

TYPE_DEFINE(leaf_query, LEAF_QUERY, "ConnectCALeafRequest")

const struct fact_row fact_rows[FACT_KIND_COUNT] = {
#define X(kind, name, method, request, reply) \
	{ name, &request##_type, &reply##_type },
	FACTS(X)
#undef X
};

/* clang-format off */
static const struct resource_row {
	enum envoy_type type;
	const char *url;
} resource_rows[][XDS_RESOURCE_COUNT] = {
#define V2(type) { ENVOY_##type, ENVOY_TYPE_URL "envoy.api.v2." #type }
	[XDS_V2] = { V2(Cluster), V2(ClusterLoadAssignment),
	    V2(RouteConfiguration), V2(Listener) },
#define X(name, type, url) { ENVOY_v3_##type, ENVOY_TYPE_URL "envoy." url },
	[XDS_V3] = { RESOURCES(X) },
#undef X
};
/* clang-format on */

static const struct {
	const char *name;
	void (*build)(struct build *);
} kinds[] = {
	{ "connect-proxy", sidecar_build },
	{ "mesh-gateway", mesh_gateway_build },
	{ "terminating-gateway", terminating_gateway_build },
	{ "ingress-gateway", ingress_gateway_build },
};

struct slice
xds_type_url(enum xds_api api, enum xds_resource resource)
{
	return (slice_of_text(resource_rows[api][resource].url));
}

static int
key_compare(const void *a, const void *b)
{
	return (
	    slice_compare(*(const struct slice *)a, *(const struct slice *)b));
}

void
keys_sort(void *items, size_t count, size_t size)
{
	if (count > 1)
		qsort(items, count, size, key_compare);
}

void *
keys_find(void *items, size_t count, size_t size, struct slice key)
{
	return (
	    count > 0 ? bsearch(&key, items, count, size, key_compare) : NULL);
}

/* --- The outcome. --- */

static void
outcome_worsen(struct build *b, enum build_outcome outcome, struct slice why)
{
	if (outcome <= b->result->outcome)
		return;
	b->result->outcome = outcome;
	b->result->error = arena_copy(&b->result->arena, why);
}

void
build_refuse(struct build *b, struct slice why)
{
	outcome_worsen(b, BUILD_INVALID, why);
}

bool
build_may_grow(struct build *b)
{
	if (b->result->outcome >= BUILD_UNAVAILABLE)
		return (false);
	if (b->arena.size + b->trees.size + b->result->arena.size <=
	    XDS_BUILD_BYTES_MAX)
		return (true);
	build_refuse(b, FORMAT(b,
			    "the configuration needs more than %d MiB "
			    "(XDS_BUILD_BYTES_MAX)",
			    XDS_BUILD_BYTES_MAX >> 20));
	return (false);
}

void
build_warn(struct build *b, struct slice text)
{
	struct buf *all = &b->result->warnings;

	if (all->size > WARNINGS_BYTES_MAX ||
	    (all->size > 0 &&
		memmem(all->data, all->size, text.data, text.size) != NULL))
		return;
	buf_put_slice(all, text);
	buf_put_u8(all, '\0');
}

/* --- Facts. --- */

void
fact_key_put(enum fact_kind kind, const void *request, struct buf *out)
{
	buf_put_u8(out, kind);
	type_encode(fact_rows[kind].request, request, out);
}

/* Set a text of a request, if its type has that field and it is empty. */
static void
request_fill(
    enum fact_kind kind, char *request, const char *name, struct slice text)
{
	size_t at = type_offset(fact_rows[kind].request, KIND_STR, name);

	if (at != SIZE_MAX) {
		struct slice *field = (void *)(request + at);

		*field = text_or(*field, text);
	}
}

/* Note that the fact is used, or missing. Returns NULL if it is missing. */
static struct build_fact *
fact_use(struct build *b, enum fact_kind kind, void *request)
{
	const struct build_input *in = b->input;
	struct build_fact *fact;
	struct slice key;

	request_fill(kind, request, "Token", in->token);
	request_fill(kind, request, "Datacenter", in->datacenter);
	buf_reset(&b->scratch);
	fact_key_put(kind, request, &b->scratch);
	key = buf_slice(&b->scratch);
	fact = keys_find(in->facts, in->fact_count, sizeof(*fact), key);
	if (fact != NULL) {
		fact->is_used = true;
		return (fact);
	}
	key = arena_copy(&b->result->arena, key);
	buf_put(&b->missing, &key, sizeof(key));
	return (NULL);
}

static void *
fact_read(struct build *b, enum fact_kind kind, struct slice subject,
    void *request, bool is_needed)
{
	const struct fact_row *row = &fact_rows[kind];
	struct build_fact *fact =
	    build_may_grow(b) ? fact_use(b, kind, request) : NULL;
	struct slice why;

	if (fact == NULL || fact->reply.size + fact->error.size == 0) {
		outcome_worsen(
		    b, is_needed ? BUILD_BLOCKED : BUILD_PARTIAL, SLICE(""));
		return (NULL);
	}
	if (fact->decoded == NULL) {
		void *reply = arena_alloc(&b->arena, row->reply->size);

		if (type_decode_all(
			row->reply, fact->reply, &b->arena, reply) == ERR_OK)
			fact->decoded = reply;
	}
	if (fact->decoded != NULL)
		return (fact->decoded);
	why = text_or(fact->error, SLICE("malformed reply"));
	why = FORMAT(b, "cannot get %s for %.*s: %.*s", row->name,
	    SLICE_ARGS(subject), SLICE_ARGS(why));
	if (is_needed)
		outcome_worsen(b, BUILD_UNAVAILABLE, why);
	else
		build_warn(b, why);
	return (NULL);
}

void *
build_need(
    struct build *b, enum fact_kind kind, struct slice subject, void *request)
{
	return (fact_read(b, kind, subject, request, true));
}

void *
build_want(
    struct build *b, enum fact_kind kind, struct slice subject, void *request)
{
	return (fact_read(b, kind, subject, request, false));
}

void
build_keep(struct build *b, enum fact_kind kind, void *request)
{
	fact_use(b, kind, request);
}

void
build_need_leaf(
    struct build *b, struct slice service, struct slice_list dns_names)
{
	const struct issued_cert *leaf = build_need(
	    b, FACT_LEAF, service, &(struct leaf_query){ service, dns_names });

	if (leaf == NULL)
		return;
	b->leaf = *leaf;
	secrets_emit(b, leaf);
}

/* --- Resources. --- */

/* Encode a resource into b->scratch, or refuse it. */
static bool
resource_encode(struct build *b, enum xds_resource resource,
    const struct tree *t, const char *origin)
{
	struct buf why = { 0 };

	buf_reset(&b->scratch);
	if (encode(resource_rows[b->input->api][resource].type, t, &b->scratch,
		&why) == ERR_OK)
		return (true);
	build_refuse(b, FORMAT(b, "%s: %s", origin, buf_text(&why)));
	buf_deinit(&why);
	return (false);
}

void
build_emit(struct build *b, enum xds_resource resource, const struct tree *t)
{
	const struct tree *name = tree_find(t,
	    resource == XDS_ENDPOINTS ? SLICE("cluster_name") : SLICE("name"));
	struct pair emitted = { 0 };

	if (build_may_grow(b) && b->result->outcome <= BUILD_PARTIAL &&
	    resource_encode(
		b, resource, t, resource_rows[b->input->api][resource].url)) {
		if (name != NULL)
			emitted.key = name->text;
		emitted.value = arena_copy(&b->arena, buf_slice(&b->scratch));
		buf_put(&b->emitted[resource], &emitted, sizeof(emitted));
	}
	arena_reset(&b->trees);
}

static bool
names_type_of_v2(const struct tree *t)
{
	struct slice url = slice_is(t->key, "@type") ? t->text : SLICE("");

	for (const struct tree *c = t->first; c != NULL; c = c->next)
		if (names_type_of_v2(c))
			return (true);
	return ((slice_starts_with(url, SLICE(ENVOY_TYPE_URL "envoy.api.")) ||
		    slice_starts_with(
			url, SLICE(ENVOY_TYPE_URL "envoy.config."))) &&
		memmem(url.data, url.size, ".v2", strlen(".v2")) != NULL);
}

static bool
fits(struct build *b, enum xds_api api, enum xds_resource resource,
    const struct tree *t)
{
	struct buf why = { 0 };
	enum err err;

	buf_reset(&b->scratch);
	err = encode(resource_rows[api][resource].type, t, &b->scratch, &why);
	buf_deinit(&why);
	return (err == ERR_OK);
}

/* Returns why version 3 cannot take a user's resource, or NULL. Deltas replace
 * and remove a resource by its name. */
static const char *
custom_fault(struct build *b, enum xds_resource resource, const struct tree *t)
{
	const struct tree *name = tree_find(t, SLICE("name"));

	if (names_type_of_v2(t) ||
	    (!fits(b, XDS_V3, resource, t) && fits(b, XDS_V2, resource, t)))
		return ("is written for version 2 of Envoy's API, but this "
			"Envoy speaks version 3");
	if (name == NULL || name->text.size == 0)
		return ("must be an object with a name");
	return (NULL);
}

struct tree *
build_custom(struct build *b, enum xds_resource resource,
    const struct json *settings, const char *key)
{
	struct slice text = setting_text(b, setting(settings, key));
	char why[JSON_WHY_MAX];
	const char *fault;
	struct json *json;
	struct tree *t;

	if (text.size == 0 || !build_may_grow(b))
		return (NULL);
	if (json_parse_all(text, &b->arena, &json, why) != ERR_OK) {
		build_refuse(b, FORMAT(b, "%s: %s", key, why));
		return (NULL);
	}
	t = tree_of_json(&b->trees, json);
	if (is_v3(b) && (fault = custom_fault(b, resource, t)) != NULL) {
		build_refuse(b, FORMAT(b, "%s: %s", key, fault));
		return (NULL);
	}
	if (is_v3(b))
		extensions_complete(b, t);
	return (resource_encode(b, resource, t, key) ? t : NULL);
}

static void
any_put(struct buf *out, unsigned number, struct slice url, struct slice value)
{
	size_t start = protobuf_open(out, number);

	protobuf_put_bytes(out, ANY_TYPE_URL, url);
	protobuf_put_bytes(out, ANY_VALUE, value);
	protobuf_close(out, start);
}

/* The version is a hash, so it stays the same when httpd restarts. */
static void
versioned_put(struct buf *out, struct slice url, const struct pair *resource)
{
	size_t start = protobuf_open(out, RESPONSE_RESOURCES);
	size_t version = protobuf_open(out, RESOURCE_VERSION);
	uint8_t hash[BLAKE2B_BYTES];

	blake2b(resource->value, hash);
	for (size_t i = 0; i < XDS_VERSION_BYTES; i++)
		buf_put_u8(out, "0123456789abcdef"[hash[i] & 15]);
	protobuf_close(out, version);
	any_put(out, RESOURCE_CONTENT, url, resource->value);
	protobuf_put_text(out, RESOURCE_NAME, resource->key);
	protobuf_close(out, start);
}

struct pair
resource_name_and_version(struct slice resource)
{
	struct reader rd = reader(resource);
	struct protobuf_field field;
	struct pair is = { 0 };

	while (protobuf_next(&rd, &field))
		if (field.number == RESOURCE_NAME)
			is.key = field.bytes;
		else if (field.number == RESOURCE_VERSION)
			is.value = field.bytes;
	return (is);
}

/* Two upstreams may lead to one cluster. Consul sends it twice, but the
 * protocol allows a name only once in a response. */
static void
resources_finish(struct build *b, enum xds_resource resource)
{
	struct buf *out = &b->result->resources[resource];
	struct pair_list all = { (void *)b->emitted[resource].data,
		b->emitted[resource].size / sizeof(struct pair) };

	MAP_SORT(all);
	EACH(it, all) {
		struct slice url = xds_type_url(b->input->api, resource);

		if (it > all.items && (it->key.size > 0 || is_v3(b)) &&
		    slice_equal(it->key, it[-1].key))
			continue;
		if (is_v3(b))
			versioned_put(out, url, it);
		else
			any_put(out, RESPONSE_RESOURCES, url, it->value);
	}
	buf_deinit(&b->emitted[resource]);
}

/* --- The build. --- */

static void
roots_need(struct build *b)
{
	const struct indexed_ca_roots *reply = build_need(b, FACT_ROOTS,
	    b->input->datacenter, &(struct dc_specific_request){ 0 });

	b->trust_domain = SLICE("");
	if (reply == NULL)
		return;
	if (reply->roots.count == 0)
		outcome_worsen(b, BUILD_BLOCKED, SLICE(""));
	buf_reset(&b->scratch);
	EACH(root, reply->roots) {
		buf_put_slice(&b->scratch, root->root_cert);
		if (!slice_ends_with(root->root_cert, SLICE("\n")))
			buf_put_u8(&b->scratch, '\n');
	}
	b->roots = arena_copy(&b->arena, buf_slice(&b->scratch));
	b->trust_domain = reply->trust_domain;
}

/* catalogd gives the registration only to a token that may act as the proxy. No
 * other fact is asked for before. */
static void
proxy_build(struct build *b)
{
	struct agent_services_request request = { .id = b->input->proxy_id,
		.is_for_proxy = true };
	const struct agent_services *reply =
	    build_need(b, FACT_PROXY, request.id, &request);

	if (reply == NULL)
		return;
	b->service = reply->services.count > 0 ? reply->services.items : NULL;
	for (size_t i = 0; i < sizeof(kinds) / sizeof(*kinds); i++) {
		if (b->service == NULL || b->service->proxy == NULL ||
		    !slice_is(b->service->kind, kinds[i].name))
			continue;
		b->settings = settings_read(b, &b->service->proxy->config);
		settings_warn(b);
		roots_need(b);
		kinds[i].build(b);
		return;
	}
	build_warn(b, SLICE("no proxy or gateway with this ID is registered on "
			    "this agent"));
	outcome_worsen(b, BUILD_BLOCKED, SLICE(""));
}

void
build_run(const struct build_input *input, struct build_result *result)
{
	struct build b = { .input = input, .result = result };
	struct slice_list *missing = &result->missing;

	*result = (struct build_result){ 0 };
	keys_sort(input->facts, input->fact_count, sizeof(*input->facts));
	for (size_t i = 0; i < input->fact_count; i++)
		input->facts[i].decoded = NULL;
	proxy_build(&b);
	for (enum xds_resource r = 0; r < XDS_RESOURCE_COUNT; r++)
		resources_finish(&b, r);
	if (b.missing.size > 0) {
		missing->items =
		    memcpy(arena_alloc(&result->arena, b.missing.size),
			b.missing.data, b.missing.size);
		missing->count = b.missing.size / sizeof(struct slice);
		slices_sort_unique(missing->items, &missing->count);
	}
	buf_deinit(&b.missing);
	buf_deinit(&b.scratch);
	arena_deinit(&b.trees);
	arena_deinit(&b.arena);
}

void
build_result_deinit(struct build_result *result)
{
	for (enum xds_resource r = 0; r < XDS_RESOURCE_COUNT; r++)
		buf_deinit(&result->resources[r]);
	buf_deinit(&result->warnings);
	arena_deinit(&result->arena);
}
