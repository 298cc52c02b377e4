/*
 * Names the statistics of listeners. Dashboards and alerts select by these
 * names, which Consul changed after 1.8, so a proxy can have either kind.
 *
 * A name is a part of its listener, and Envoy drains a listener that changes.
 *
 * Source  docs/mesh/envoy-metrics.md
 * Tests   tests/envoy/statistics_test.py
 */
#include "common/model/mesh/envoy_stats.h"
#include "parts.h"

/* clang-format off */
static const struct {
	const char *older, *newer;
} prefixes[] = {
	[STAT_INBOUND]     = { "",                     "" },
	[STAT_UPSTREAM]    = { "upstream_",            "upstream." },
	[STAT_INGRESS]     = { "ingress_upstream_",    "ingress_upstream_" },
	[STAT_TERMINATING] = { "terminating_gateway_", "upstream." },
	[STAT_MESH_LOCAL]  = { "mesh_gateway_local_",  "mesh_gateway_local." },
	[STAT_MESH_REMOTE] = { "mesh_gateway_remote_", "mesh_gateway_remote." },
};
/* clang-format on */

bool
statistics_choose_newer(struct build *b, bool is_agentless)
{
	const struct json *chosen = setting(b->settings, ENVOY_STATS_NAMES);
	struct slice word = setting_word(b, chosen);

	if (slice_is(word, ENVOY_STATS_NEWER))
		return (setting_newer(b, chosen) != NULL);
	if (slice_is(word, ENVOY_STATS_OLDER))
		return (false);
	if (word.size > 0)
		build_warn(b, SLICE(ENVOY_STATS_NAMES
				  " is ignored: it must be " ENVOY_STATS_OLDER
				  " or " ENVOY_STATS_NEWER));
	return (is_agentless && is_v3(b));
}

/* In statsd's lines, a colon would end the name. */
static const char *
without_colons(struct build *b, struct slice text)
{
	char *name = arena_text(&b->arena, text);

	for (char *c = name; *c != '\0'; c++)
		if (*c == ':')
			*c = '_';
	return (name);
}

static struct slice
older_name(struct build *b, const struct forward *f)
{
	const struct stat_subject *s = &f->stats;
	const char *prefix = prefixes[s->kind].older;
	const char *name = without_colons(b, f->name), *protocol = "tcp";

	if (protocol_is_http(f->protocol))
		protocol = slice_is(f->protocol, "grpc") ? "grpc" : "http";
	if (s->kind == STAT_TERMINATING)
		return (FORMAT(b, "%sdefault_%.*s_%s_%s", prefix,
		    SLICE_ARGS(s->service), name, protocol));
	if (s->kind == STAT_MESH_REMOTE)
		return (FORMAT(b, "%s%s_%s_%s", prefix, name,
		    without_colons(b, s->datacenter), protocol));
	return (FORMAT(b, "%s%s_%s", prefix, name, protocol));
}

/* The two defaults are the namespace and the partition. */
static struct slice
newer_name(struct build *b, const struct forward *f)
{
	const struct stat_subject *s = &f->stats;
	struct slice datacenter = slice_or(s->datacenter, b->input->datacenter);
	struct slice name = f->name;

	if (s->service.size > 0)
		name = FORMAT(b, "%.*s.default.default.%.*s",
		    SLICE_ARGS(s->service), SLICE_ARGS(datacenter));
	else if (s->kind == STAT_MESH_REMOTE)
		name = FORMAT(
		    b, "%.*s.%.*s", SLICE_ARGS(name), SLICE_ARGS(datacenter));
	return (FORMAT(
	    b, "%s%s", prefixes[s->kind].newer, without_colons(b, name)));
}

void
statistics_put_prefix(
    struct build *b, struct tree *config, const struct forward *f)
{
	tree_text(config, "stat_prefix",
	    b->has_newer_stats ? newer_name(b, f) : older_name(b, f));
}

/*
 * Unlike Consul, this counts by method only on request, because Envoy keeps
 * counters for every name of a method that a caller makes up.
 *
 * schema.def lacks the filter's type, so it travels as a TypedStruct. Adding it
 * would change the bytes of users' own listeners that have this filter.
 */
void
statistics_put_grpc(struct build *b, struct tree *manager)
{
	bool is_by_method = setting_flag(
	    b, setting_newer(b, setting(b->settings, ENVOY_STATS_BY_METHOD)));
	struct tree *config;

	if (!b->has_newer_stats && !is_by_method)
		return;
	config = extension_begin(
	    b, tree_at(manager, "http_filters[]"), EXTENSION_GRPC_STATS);
	if (is_by_method)
		tree_bool(config, "stats_for_all_methods", true);
}
