/*
 * Extensions of Envoy. In version 2 their configuration travels as untyped
 * JSON, in which Consul leaves out values that are the default.
 *
 * Tests  tests/system/mesh/xds_compare_test.py, tests/envoy/traffic_test.py
 */
#include "httpd/xds/core/encoding/encode.h"
#include "parts.h"

static const struct {
	const char *names[2]; /* by enum xds_api */
	const char *url;
} rows[] = {
#define X(id, v2, v3, type)             \
	{ { "envoy." v2, "envoy." v3 }, \
		ENVOY_TYPE_URL "envoy.extensions." type },
	EXTENSIONS(X)
#undef X
};

struct tree *
extension_begin(struct build *b, struct tree *t, enum extension which)
{
	tree_word(t, "name", rows[which].names[b->input->api]);
	if (!is_v3(b))
		return (tree_at(t, "config"));
	tree_word(t, "typed_config.@type", rows[which].url);
	return (tree_at(t, "typed_config"));
}

void
extension_put(struct build *b, struct tree *t, enum extension which)
{
	if (is_v3(b))
		extension_begin(b, t, which);
	else
		tree_word(t, "name", rows[which].names[XDS_V2]);
}

struct slice
extension_url(enum extension which)
{
	return (slice_of_text(rows[which].url));
}

void
extensions_complete(struct build *b, struct tree *t)
{
	const struct tree *only = t->first == t->last ? t->first : NULL;

	for (struct tree *c = t->first; c != NULL; c = c->next)
		extensions_complete(b, c);
	if (only == NULL || !slice_is(only->key, "name"))
		return;
	for (size_t i = 0; i < COUNT_OF(rows); i++)
		if (slice_is(only->text, rows[i].names[XDS_V3]))
			extension_begin(b, t, i);
}

void
source_put_agent(struct build *b, struct tree *t)
{
	tree_at(t, "ads");
	if (is_v3(b))
		tree_word(t, "resource_api_version", "V3");
}

/* With a timeout of 0, Envoy waits without a limit. */
void
source_put_timed(struct build *b, struct tree *t)
{
	int64_t ms =
	    setting_number(b, setting(b->settings, "xds_fetch_timeout_ms"), -1);

	source_put_agent(b, t);
	if (ms >= 0)
		tree_duration(t, "initial_fetch_timeout", MILLISECONDS(ms));
}
