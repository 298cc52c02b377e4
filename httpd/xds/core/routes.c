/*
 * Makes Envoy's routes from the routers and splitters of a discovery chain.
 *
 * Tests  tests/cluster/xds_compare_test.py, tests/fuzz/xds_fuzz.c
 */
#include "common/model/entry.h"
#include "parts.h"

/* --- Matches. --- */

/* Envoy before 1.11.2 knows only the field `old`. */
static void
regex_put(const struct build *b, struct tree *t, const char *safe,
    const char *old, struct slice regex)
{
	if (is_v3(b) || b->input->has_safe_regex) {
		t = tree_at(t, safe);
		if (!is_v3(b))
			tree_at(t, "google_re2");
		tree_text(t, "regex", regex);
	} else
		tree_text(t, old, regex);
}

static void
header_put(
    const struct build *b, struct tree *match, const struct route_header *h)
{
	static const struct {
		const char *exact, *regex, *prefix, *suffix;
	} by_api[] = {
		{ "exact_match", "safe_regex_match", "prefix_match",
		    "suffix_match" },
		{ "string_match.exact", "string_match.safe_regex",
		    "string_match.prefix", "string_match.suffix" },
	};
	__auto_type field = &by_api[b->input->api];
	struct tree *t = tree_at(match, "headers[]");

	tree_text(t, "name", h->name);
	tree_bool(t, "invert_match", h->invert);
	if (h->exact.size > 0)
		tree_text(t, field->exact, h->exact);
	else if (h->regex.size > 0)
		regex_put(b, t, field->regex, "regex_match", h->regex);
	else if (h->prefix.size > 0)
		tree_text(t, field->prefix, h->prefix);
	else if (h->suffix.size > 0)
		tree_text(t, field->suffix, h->suffix);
	else
		tree_bool(t, "present_match", true);
}

static void
methods_put(struct build *b, struct tree *match, struct slice_list methods)
{
	struct route_header header = { .name = SLICE(":method") };

	buf_reset(&b->scratch);
	EACH(it, methods) {
		if (it > methods.items)
			buf_put_u8(&b->scratch, '|');
		buf_put_slice(&b->scratch, *it);
	}
	header.regex = arena_copy(&b->arena, buf_slice(&b->scratch));
	header_put(b, match, &header);
}

static void
parameter_put(const struct build *b, struct tree *match,
    const struct route_query_param *p)
{
	struct tree *t = tree_at(match, "query_parameters[]");
	bool is_old = !is_v3(b) && !b->input->has_safe_regex;

	tree_text(t, "name", p->name);
	if (p->exact.size > 0)
		tree_text(t, is_old ? "value" : "string_match.exact", p->exact);
	else if (p->regex.size > 0) {
		regex_put(b, t, "string_match.safe_regex", "value", p->regex);
		if (is_old)
			tree_bool(t, "regex", true);
	} else if (!is_old)
		tree_bool(t, "present_match", true);
}

static void
match_put(struct build *b, struct tree *t, const struct service_route_match *m)
{
	static const struct service_route_http_match any;
	const struct service_route_http_match *http =
	    m != NULL && m->http != NULL ? m->http : &any;

	if (http->path_exact.size > 0)
		tree_text(t, "path", http->path_exact);
	else if (http->path_regex.size > 0)
		regex_put(b, t, "safe_regex", "regex", http->path_regex);
	else
		tree_text(t, "prefix", text_or(http->path_prefix, SLICE("/")));
	EACH(it, http->header)
		header_put(b, t, it);
	if (http->methods.count > 0)
		methods_put(b, t, http->methods);
	EACH(it, http->query_param)
		parameter_put(b, t, it);
}

/* --- Actions. --- */

/* Version 2 demands that the weights add up to total_weight. Consul cuts off
 * their fractions and always says 10000, which fails for a weight like 8.19. */
static void
splits_put(struct build *b, struct tree *t, const struct chain *c,
    const struct chain_node *node)
{
	int64_t total = 0;

	EACH(it, node->splits) {
		struct tree *split = tree_at(t, "clusters[]");
		int64_t weight = entry_hundredths(it->weight);

		tree_text(split, "name",
		    chain_cluster(
			b, c, chain_node(c, it->next_node)->resolver));
		tree_number(split, "weight", weight);
		total += weight;
	}
	if (!is_v3(b))
		tree_number(t, "total_weight", total);
}

static void
options_put(struct tree *t, const struct service_route_destination *d)
{
	static const char *const conditions[2][2] = {
		{ NULL, "retriable-status-codes" },
		{ "connect-failure", "connect-failure,retriable-status-codes" },
	};
	const char *condition = conditions[d->retry_on_connect_failure]
					  [d->retry_on_status_codes.count > 0];

	tree_text(t, "prefix_rewrite", d->prefix_rewrite);
	if (d->request_timeout.ns > 0)
		tree_duration(t, "timeout", d->request_timeout);
	if (d->num_retries > 0)
		tree_number(t, "retry_policy.num_retries", d->num_retries);
	if (condition != NULL)
		tree_word(t, "retry_policy.retry_on", condition);
	EACH(code, d->retry_on_status_codes)
		tree_number(t, "retry_policy.retriable_status_codes[]", *code);
}

static void
route_put(struct build *b, struct tree *host, const struct chain *c,
    const struct chain_route *route)
{
	const struct chain_node *next = chain_node(c, route->next_node);
	struct tree *t = tree_at(host, "routes[]");

	match_put(b, tree_at(t, "match"), route->definition->match);
	if (next->resolver != NULL)
		tree_text(
		    t, "route.cluster", chain_cluster(b, c, next->resolver));
	else
		splits_put(b, tree_at(t, "route.weighted_clusters"), c, next);
	if (route->definition->destination != NULL)
		options_put(
		    tree_at(t, "route"), route->definition->destination);
}

/* With validate_clusters, Envoy keeps its old routes rather than take one that
 * leads to a cluster which it lacks. */
struct tree *
route_table_new(struct build *b, struct slice name)
{
	struct tree *t = tree_new(&b->trees);

	tree_text(t, "name", name);
	tree_bool(t, "validate_clusters", true);
	return (t);
}

struct tree *
route_table_put_host(struct build *b, struct tree *routes, struct slice name,
    const struct chain *c)
{
	const struct chain_node *start = chain_node(c, c->start_node);
	struct tree *host = tree_at(routes, "virtual_hosts[]");
	struct service_route all = { 0 };

	tree_text(host, "name", name);
	EACH(it, start->routes)
		if (build_may_grow(b))
			route_put(b, host, c, it);
	if (start->routes.count == 0)
		route_put(
		    b, host, c, &(struct chain_route){ &all, c->start_node });
	return (host);
}
