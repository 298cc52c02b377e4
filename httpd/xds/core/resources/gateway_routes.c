/*
 * Makes the route table for one port of an API gateway.
 *
 * A match gets a route for each branch of each of its services. Envoy's
 * weighted clusters cannot differ in their rewrites, retries or routers. So the
 * routes of a service have a threshold instead, and take a request only if the
 * one random number of that request is below it.
 *
 * Tests  tests/envoy/api_gateway_test.py, tests/envoy/api_model_test.py
 */
#include <ctype.h>
#include <sys/param.h>

#include "common/model/mesh/entry.h"
#include "gateway_parts.h"

#define ALL_SHARES 1000000 /* the range of the random number */
/* The limit on a rule's matches times the routes of its services' routers. */
#define PRODUCT_MAX 1024
#define ROUTES_MAX  65536 /* of one table, under all its hosts */

/* What one route demands of a request. */
struct condition {
	struct service_route_http_match match;
	bool is_by_segments;
	uint64_t threshold; /* ALL_SHARES lets all requests pass */
};

struct table {
	const struct bound_port *port;
	const struct gateway_backend_list *backends;
	struct patterns *patterns;
	struct tree *host; /* that is being filled */
	/* struct condition: widened ones whose routes have no place yet. */
	struct buf postponed;
	size_t route_count;
};

/* One service of a rule. */
struct share {
	const struct gateway_rule *rule;
	const struct gateway_http_service *service;
	const struct gateway_backend *backend;
};

/* --- Conditions. --- */

/* In a router, an empty text asks only for presence. */
static struct route_header
header_of(const struct gateway_header_match *h)
{
	struct route_header out = { .name = h->name, .invert = h->invert };

	if (slice_is(h->match, "regex"))
		out.regex = h->value;
	else if (slice_is(h->match, "prefix"))
		out.prefix = h->value;
	else if (slice_is(h->match, "suffix"))
		out.suffix = h->value;
	else if (slice_is(h->match, "exact") && h->value.size == 0)
		out.regex = SLICE("^$");
	else if (slice_is(h->match, "exact"))
		out.exact = h->value;
	return (out);
}

static struct route_query_param
parameter_of(const struct gateway_query_match *q)
{
	struct route_query_param out = { .name = q->name };

	if (slice_is(q->match, "regex"))
		out.regex = q->value;
	else if (slice_is(q->match, "exact") && q->value.size == 0)
		out.regex = SLICE("^$");
	else if (slice_is(q->match, "exact"))
		out.exact = q->value;
	return (out);
}

static struct route_header
method_of(struct build *b, struct slice method)
{
	char *upper = arena_text(&b->trees, method);

	for (char *c = upper; *c != '\0'; c++)
		*c = (char)toupper((unsigned char)*c);
	return ((struct route_header){
	    SLICE(":method"), .exact = slice_of_text(upper) });
}

/* Join the conditions of a rule's match and of a router, apart from their
 * paths, to a path that stands for both. */
static struct condition
condition_of(struct build *b, const struct gateway_match *own,
    const struct service_route_http_match *router,
    const struct route_path *path, uint64_t threshold)
{
	struct condition c = { path->match, path->is_by_segments, threshold };
	struct service_route_http_match *m = &c.match;

	m->methods = router->methods;
	m->header.items = arena_array(&b->trees,
	    own->headers.count + router->header.count + 2,
	    sizeof(*m->header.items));
	if (own->method.size > 0)
		m->header.items[m->header.count++] = method_of(b, own->method);
	if (path->condition.name.size > 0)
		m->header.items[m->header.count++] = path->condition;
	EACH(it, own->headers)
		m->header.items[m->header.count++] = header_of(it);
	EACH(it, router->header)
		m->header.items[m->header.count++] = *it;
	m->query_param.items =
	    arena_array(&b->trees, own->query.count + router->query_param.count,
		sizeof(*m->query_param.items));
	EACH(it, own->query)
		m->query_param.items[m->query_param.count++] = parameter_of(it);
	EACH(it, router->query_param)
		m->query_param.items[m->query_param.count++] = *it;
	return (c);
}

/* Replace each regular expression that Envoy must not get by a condition that
 * takes at least the same requests. Returns whether there was any. */
static bool
condition_widen(struct build *b, struct table *t, struct condition *c)
{
	struct service_route_http_match *m = &c->match;
	bool is_wider = !patterns_allow(b, t->patterns, m->path_regex);

	if (is_wider) {
		m->path_prefix = pattern_literal(m->path_regex);
		m->path_regex = SLICE("");
	}
	EACH(it, m->header) {
		if (patterns_allow(b, t->patterns, it->regex))
			continue;
		*it = (struct route_header){ .name = it->name };
		is_wider = true;
	}
	EACH(it, m->query_param) {
		if (patterns_allow(b, t->patterns, it->regex))
			continue;
		it->regex = SLICE("");
		is_wider = true;
	}
	return (is_wider);
}

/* --- Single routes. --- */

static struct tree *
route_new(struct build *b, struct table *t, const struct condition *c)
{
	struct tree *route = tree_at(t->host, "routes[]");
	struct tree *match = tree_at(route, "match");

	t->route_count++;
	route_match_put(b, match, &c->match);
	if (c->is_by_segments)
		tree_find(match, SLICE("prefix"))->key =
		    SLICE("path_separated_prefix");
	if (c->threshold < ALL_SHARES) {
		match = tree_at(match, "runtime_fraction.default_value");
		tree_number(match, "numerator", (int64_t)c->threshold);
		tree_word(match, "denominator", "MILLION");
	}
	return (route);
}

static void
failure_put(struct tree *route)
{
	tree_number(route, "direct_response.status", 500);
}

/* Returns the beginning of the paths that a route takes, without a last "/". */
static struct slice
stem_of(const struct service_route_http_match *m)
{
	struct slice stem = m->path_regex.size > 0
				? pattern_literal(m->path_regex)
				: slice_or(m->path_exact, m->path_prefix);

	return (
	    slice_head(stem, stem.size - slice_ends_with(stem, SLICE("/"))));
}

/* Returns whether a widened condition must come before a later route, because
 * that route would get its requests. It stays behind a route that it would
 * leave no requests. */
static bool
must_precede(const struct condition *wide, const struct condition *later)
{
	const struct service_route_http_match *m = &wide->match;
	struct slice own = stem_of(m), other = stem_of(&later->match);

	if (!slice_starts_with(own, other))
		return (false);
	if (own.size > other.size)
		return (later->match.path_exact.size == 0);
	return (m->header.count + m->query_param.count + m->methods.count > 0 ||
		(m->path_exact.size > 0 && later->match.path_exact.size == 0));
}

/* Put in the postponed routes that must precede this one, or all if it is NULL.
 */
static void
postponed_put(struct build *b, struct table *t, const struct condition *next)
{
	struct condition *all = (void *)t->postponed.data;
	size_t kept = 0;

	for (size_t i = 0; i < t->postponed.size / sizeof(*all); i++)
		if (next == NULL || must_precede(&all[i], next))
			failure_put(route_new(b, t, &all[i]));
		else
			all[kept++] = all[i];
	t->postponed.size = kept * sizeof(*all);
}

/* Returns a new route without an action. If Envoy must not get one of its
 * regular expressions, this returns NULL, and a wider route will answer 500. */
static struct tree *
route_add(struct build *b, struct table *t, struct condition c)
{
	if (condition_widen(b, t, &c)) {
		buf_put(&t->postponed, &c, sizeof(c));
		return (NULL);
	}
	postponed_put(b, t, &c);
	return (route_new(b, t, &c));
}

/* Envoy divides the same random number by the sum of a splitter's weights. The
 * remainder is independent of the thresholds only if that sum has no factor in
 * common with ALL_SHARES. So one weight grows by at most 0.03 %. */
static const struct chain_node *
splits_adjust(struct build *b, const struct chain_node *node)
{
	struct chain_node *copy = arena_alloc(&b->trees, sizeof(*copy));
	struct chain_split *largest;
	int64_t sum = 0;

	*copy = *node;
	largest = copy->splits.items =
	    arena_array(&b->trees, node->splits.count, sizeof(*largest));
	for (size_t i = 0; i < node->splits.count; i++) {
		copy->splits.items[i] = node->splits.items[i];
		sum += entry_hundredths(node->splits.items[i].weight);
		if (node->splits.items[i].weight > largest->weight)
			largest = &copy->splits.items[i];
	}
	for (; sum % 2 == 0 || sum % 5 == 0; sum++)
		largest->weight += 0.01;
	return (copy);
}

/* In a substitution, a backslash begins the number of a group. */
static void
substitution_put(struct build *b, struct tree *t, const struct route_path *path)
{
	struct buf text = { 0 };

	for (size_t i = 0; i < path->rewrite.size; i++) {
		if (path->rewrite.data[i] == '\\')
			buf_put_u8(&text, '\\');
		buf_put_u8(&text, path->rewrite.data[i]);
	}
	tree_text(t, "pattern.regex", path->replaced);
	tree_text(t, "substitution", arena_take(&b->trees, &text));
}

static void
action_put(struct build *b, struct tree *route, const struct share *s,
    const struct branch *branch, const struct route_path *path)
{
	struct service_route_destination d =
	    gateway_filters_settings(s->rule, s->service, branch->settings);
	struct tree *action = tree_at(route, "route");
	const struct chain_node *next = branch->next;

	if (path->replaced.size > 0)
		substitution_put(b, tree_at(action, "regex_rewrite"), path);
	else
		d.prefix_rewrite = path->rewrite;
	if (s->rule->services.count > 1 && next->splits.count > 1)
		next = splits_adjust(b, next);
	route_action_put(b, action, s->backend->to.chain, next, &d);
	gateway_filters_put_headers(b, route, s->rule, s->service, &d.headers);
}

/* --- The routes of a match. --- */

struct slice
gateway_fault_text(
    struct build *b, enum gateway_fault fault, struct slice service)
{
	static const char *const texts[] = {
		[GATEWAY_FAULT_CHAIN] = "has no valid discovery chain",
		[GATEWAY_FAULT_NOT_HTTP] =
		    "does not use an HTTP-based protocol",
		[GATEWAY_FAULT_ROUTED] =
		    "has a service-router or service-splitter",
	};

	if (fault == GATEWAY_FAULT_NO_SERVICE)
		return (SLICE("the rule names no service"));
	return (FORMAT(
	    b, "the service %.*s %s", SLICE_ARGS(service), texts[fault]));
}

static void
rule_warn(struct build *b, const struct bound_rule *rule, struct slice why)
{
	build_warn(b,
	    FORMAT(b,
		"requests that match Rules[%zu] of the http-route %.*s get "
		"HTTP status 500, because %.*s",
		rule->index, SLICE_ARGS(rule->route->name), SLICE_ARGS(why)));
}

static struct share
share_at(const struct table *t, const struct bound_rule *rule, size_t index)
{
	const struct gateway_http_service *s = rule->backends[index].service;

	return ((struct share){ rule->written, s,
	    gateway_backend_find(t->backends, s->name, s->limits) });
}

/* Returns whether all services of a rule can get their routes, and says why if
 * they cannot. A backend that could not be built has been reported. */
static bool
rule_is_usable(
    struct build *b, const struct table *t, const struct bound_rule *rule)
{
	struct slice why = SLICE("");
	size_t routed = 0;

	if (rule->fault != GATEWAY_FAULT_NONE)
		why = gateway_fault_text(b, rule->fault, rule->culprit);
	for (size_t i = 0; i < rule->backend_count && why.size == 0; i++) {
		struct share s = share_at(t, rule, i);

		if (s.backend->to.chain == NULL)
			return (false);
		if (s.backend->branches.count > 1)
			routed += s.backend->branches.count - 1;
		why = gateway_filters_mistake(
		    b, s.rule, s.service, s.backend->branches);
	}
	if (MAX(rule->written->matches.count, 1) * routed > PRODUCT_MAX)
		why = FORMAT(b,
		    "the rule would create more than %d routes (one for each "
		    "combination of a match and a service-router route)",
		    PRODUCT_MAX);
	if (why.size > 0)
		rule_warn(b, rule, why);
	return (why.size == 0);
}

static void
share_put(struct build *b, struct table *t, const struct bound_match *m,
    const struct share *s, uint64_t threshold)
{
	const struct chain *c = s->backend->to.chain;
	struct path_pieces pieces =
	    path_pieces_of(b, m, gateway_filters_rewrite(s->rule, s->service),
		chain_node(c, c->start_node)->routes.count > 0);

	EACH(branch, s->backend->branches) {
		EACH(piece, pieces) {
			struct route_path path;
			enum path_overlap overlap =
			    path_narrow(b, *piece, branch, &path);
			struct tree *route;

			if (overlap == PATHS_DISJOINT ||
			    (route = route_add(b, t,
				 condition_of(b, m->written, branch->match,
				     &path, threshold))) == NULL)
				continue;
			if (overlap == PATHS_OVERLAP) {
				action_put(b, route, s, branch, &path);
				continue;
			}
			failure_put(route);
			rule_warn(b, m->rule,
			    FORMAT(b,
				"the rule's path cannot be combined with a "
				"PathRegex in the service-router of the "
				"service %.*s",
				SLICE_ARGS(s->service->name)));
		}
	}
}

/* However small its weight is, a service gets a share. */
static void
shares_put(struct build *b, struct table *t, const struct bound_match *m)
{
	const struct bound_rule *rule = m->rule;
	uint64_t total = 0, sum = 0, threshold = 0;

	for (size_t i = 0; i < rule->backend_count; i++)
		total += rule->backends[i].weight;
	for (size_t i = 0; i < rule->backend_count; i++) {
		const struct share s = share_at(t, rule, i);
		size_t later = rule->backend_count - 1 - i;

		sum += rule->backends[i].weight;
		threshold = MIN(MAX(threshold + 1, sum * ALL_SHARES / total),
		    ALL_SHARES - later);
		share_put(b, t, m, &s, threshold);
	}
}

static void
match_put(struct build *b, struct table *t, const struct bound_match *m)
{
	static const struct service_route_http_match any;
	struct route_path path;
	struct tree *route;

	if (rule_is_usable(b, t, m->rule)) {
		shares_put(b, t, m);
		return;
	}
	path = path_of_piece(path_pieces_of(b, m, NULL, false).items[0]);
	route = route_add(
	    b, t, condition_of(b, m->written, &any, &path, ALL_SHARES));
	if (route != NULL)
		failure_put(route);
}

/* --- The table. --- */

/* Envoy tries only one virtual host, so each also gets the routes of the wider
 * hosts. Returns false if there is no room for all. */
static bool
matches_put(struct build *b, struct table *t, const struct bound_host *host)
{
	for (const struct bound_host *h = host; h != NULL; h = h->wider)
		for (size_t i = 0; i < h->match_count; i++) {
			if (!build_may_grow(b) || t->route_count >= ROUTES_MAX)
				return (false);
			match_put(b, t, h->matches[i]);
		}
	return (true);
}

static void
host_put(struct build *b, struct table *t, const struct bound_host *host)
{
	bool is_whole;

	tree_text(t->host, "name", host->name);
	tree_text(t->host, "domains[]", host->name);
	is_whole = matches_put(b, t, host);
	postponed_put(b, t, NULL);
	if (is_whole)
		return;
	failure_put(
	    route_new(b, t, &(struct condition){ .threshold = ALL_SHARES }));
	if (t->route_count >= ROUTES_MAX)
		build_warn(
		    b, FORMAT(b,
			   "port %lld needs more than %d routes (each route "
			   "counts once per hostname); requests for the routes "
			   "over that limit get HTTP status 500",
			   (long long)t->port->number, ROUTES_MAX));
}

struct slice
gateway_routes_name(struct build *b, const struct bound_port *port)
{
	return (FORMAT(b, "%lld", (long long)port->number));
}

/* Unlike other tables, this one does not have Envoy validate its clusters, so
 * that a cluster which Envoy rejects fails only its own routes. */
static struct tree *
table_make(struct build *b, struct patterns *patterns, const void *arg)
{
	struct table t = *(const struct table *)arg;
	struct tree *table = tree_new(&b->trees);

	t.patterns = patterns;
	tree_text(table, "name", gateway_routes_name(b, t.port));
	tree_bool(table, "ignore_port_in_host_matching", true);
	for (size_t i = 0; i < t.port->host_count; i++) {
		t.host = tree_at(table, "virtual_hosts[]");
		host_put(b, &t, &t.port->hosts[i]);
	}
	buf_deinit(&t.postponed);
	return (table);
}

void
gateway_routes_emit(struct build *b,
    const struct gateway_backend_list *backends, const struct bound_port *port)
{
	struct slice subject =
	    FORMAT(b, "the route table of port %lld", (long long)port->number);
	struct part part = part_begin(b);

	route_table_emit(b, (struct table_maker){ table_make,
				&(struct table){ port, backends } });
	part_end(b, &part, subject);
}
