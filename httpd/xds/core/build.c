/*
 * Runs a build; see build.h.
 *
 * Tests  tests/cluster/xds_compare_test.py, tests/fuzz/xds_fuzz.c
 */
#include <assert.h>
#include <string.h>

#include "parts.h"

static const struct proxy_kind {
	const char *name;
	void (*build)(struct build *);
	void (*secure)(struct build *); /* NULL if it ends no TLS */
} kinds[] = {
	{ "connect-proxy", sidecar_build, sidecar_secure },
	{ "mesh-gateway", mesh_gateway_build, NULL },
	{ "terminating-gateway", terminating_gateway_build,
	    terminating_gateway_secure },
	{ "ingress-gateway", ingress_gateway_build, ingress_gateway_secure },
};

static void
roots_need(struct build *b)
{
	const struct indexed_ca_roots *reply = build_need(b, FACT_ROOTS,
	    b->input->datacenter, &(struct dc_specific_request){ 0 });

	b->trust_domain = SLICE("");
	if (reply == NULL)
		return;
	if (reply->roots.count == 0)
		build_worsen(b, BUILD_BLOCKED, SLICE(""));
	buf_reset(&b->scratch);
	EACH(root, reply->roots) {
		buf_put_slice(&b->scratch, root->root_cert);
		if (!slice_ends_with(root->root_cert, SLICE("\n")))
			buf_put_u8(&b->scratch, '\n');
	}
	b->roots = arena_copy(&b->arena, buf_slice(&b->scratch));
	b->trust_domain = reply->trust_domain;
}

/* The rules and certificates do not depend on the proxy's settings. */
static void
scope_build(struct build *b, const struct proxy_kind *kind)
{
	roots_need(b);
	if (b->input->scope == SCOPE_TRAFFIC) {
		b->settings = settings_read(b, &b->service->proxy->config);
		settings_warn(b);
		kind->build(b);
		guards_finish(b);
	} else if (kind->secure != NULL) {
		roots_emit(b);
		kind->secure(b);
	}
}

/* catalogd gives the registration only to a token that may act as the proxy. No
 * fact is asked for before. */
static void
proxy_build(struct build *b)
{
	const struct build_input *in = b->input;
	struct proxy_found *reply = arena_alloc(&b->arena, sizeof(*reply));

	if (type_decode_all(&proxy_found_type, in->registration, &b->arena,
		reply) != ERR_OK) {
		build_worsen(
		    b, BUILD_UNAVAILABLE, SLICE("malformed registration"));
		return;
	}
	if (in->registration_error.size > 0 && in->scope == SCOPE_TRAFFIC)
		build_warn(b,
		    FORMAT(b, "cannot refresh the registration for %.*s: %.*s",
			SLICE_ARGS(in->proxy_id),
			SLICE_ARGS(in->registration_error)));
	b->service = reply->services.count > 0 ? reply->services.items : NULL;
	for (size_t i = 0; i < COUNT_OF(kinds); i++) {
		if (b->service == NULL || b->service->proxy == NULL ||
		    !slice_is(b->service->kind, kinds[i].name))
			continue;
		b->result->service = arena_copy(&b->result->arena,
		    slice_or(b->service->proxy->destination_service_name,
			b->service->service));
		scope_build(b, &kinds[i]);
		return;
	}
	if (b->input->scope == SCOPE_TRAFFIC)
		build_remark(b, SLICE("no proxy or gateway with this ID is "
				      "registered on this agent"));
	build_worsen(b, BUILD_BLOCKED, SLICE(""));
}

void
build_run(const struct build_input *input, struct build_result *result)
{
	struct build b = { .input = input, .result = result };
	struct slice_list *missing = &result->missing;

	assert(input->api == XDS_V3 || input->scope == SCOPE_TRAFFIC);
	*result = (struct build_result){ .scope = input->scope,
		.is_early = input->is_early };
	keys_sort(input->facts, input->fact_count, sizeof(*input->facts));
	for (size_t i = 0; i < input->fact_count; i++)
		input->facts[i].decoded = NULL;
	proxy_build(&b);
	assert(b.forms.size == 0); /* whatever was offered has been emitted */
	assert((result->outcome > BUILD_BLOCKED) == (result->error.size > 0));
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
	buf_deinit(&b.forms);
	buf_deinit(&b.aliases);
	buf_deinit(&b.http_services);
	idmap_deinit(&b.claims);
	arena_deinit(&b.trees);
	arena_deinit(&b.arena);
	parts_deinit(&b);
}

void
build_result_deinit(struct build_result *result)
{
	for (enum xds_resource r = 0; r < XDS_RESOURCE_COUNT; r++)
		buf_deinit(&result->resources[r]);
	buf_deinit(&result->warnings);
	buf_deinit(&result->omissions);
	buf_deinit(&result->failures);
	buf_deinit(&result->kept_listeners);
	buf_deinit(&result->retired_rules);
	arena_deinit(&result->arena);
}
