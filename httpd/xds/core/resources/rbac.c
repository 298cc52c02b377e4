/*
 * The sources in the rules of Envoy's RBAC filters; see rbac.h.
 *
 * Tests  tests/httpd/rbac_test.c, tests/fuzz/xds_fuzz.c
 */
#include <stdlib.h>

#include "common/model/mesh/spiffe.h"
#include "rbac.h"

#define NAMESPACE SLICE("default")
#define WILDCARD  SLICE("*")

/* The ID of a service as spiffe_uri() spells it. Consul's CA signs others too,
 * such as svc/w%65b, which would escape a denial of web. */
#define SEGMENT "[!-.0-~]+"
#define ESCAPE	"%(?:[0189A-F][0-9A-F]|2[0-35789A]|3[CEF]|5[B-E]|60|7[B-DF])"
#define PLAIN_ID                                      \
	"spiffe://" SEGMENT "/ns/default/dc/" SEGMENT \
	"/svc/(?:[\\w.~$&+,:;=@-]|" ESCAPE ")+"

/* Where Envoy notes the verdict of shadow rules in a request's metadata. */
#define VERDICT_FILTER "envoy.filters.http.rbac"
#define VERDICT_KEY    "shadow_engine_result"

/* The intentions that can decide. */
struct sources {
	const struct intention **named; /* one for each name, sorted */
	size_t count;
	const struct intention *others; /* the first wildcard, or NULL */
};

static int
source_compare(const void *left, const void *right)
{
	const struct intention *a = *(const struct intention *const *)left;
	const struct intention *b = *(const struct intention *const *)right;
	int order = slice_compare(a->source_name, b->source_name);

	return (order != 0 ? order : (a > b) - (a < b));
}

/* No certificate has a name with a slash. */
static bool
can_apply(const struct intention *it)
{
	return (slice_find(it->source_name, '/', 0) == SIZE_MAX &&
		intention_covers(
		    it, (struct intention_end){ NAMESPACE, it->source_name }));
}

static struct sources
sources_find(const struct rbac *r, struct arena *arena)
{
	struct sources s = { arena_array(arena, r->count, sizeof(void *)) };
	size_t found = 0;

	for (size_t i = 0; i < r->count && s.others == NULL; i++) {
		const struct intention *it = &r->intentions[i];

		if (!can_apply(it))
			continue;
		if (slice_equal(it->source_name, WILDCARD))
			s.others = it;
		else
			s.named[found++] = it;
	}
	if (found > 1)
		qsort(s.named, found, sizeof(void *), source_compare);
	for (size_t i = 0; i < found; i++)
		if (i == 0 || !slice_equal(s.named[i]->source_name,
				  s.named[s.count - 1]->source_name))
			s.named[s.count++] = s.named[i];
	return (s);
}

static struct tree *
id_matcher(struct tree *t)
{
	return (tree_at(t, "authenticated.principal_name"));
}

/* Match a service in any datacenter. */
static void
name_put(struct tree *t, struct slice name)
{
	const struct spiffe_id id = { SPIFFE_SERVICE, .name = name };

	tree_text(id_matcher(t), "suffix",
	    slice_tail(spiffe_uri(&id, t->arena),
		SLICE("spiffe:///ns/default/dc/").size));
}

static bool
judges_requests(const struct rbac *r, const struct intention *it)
{
	return (r->is_http && it != NULL && it->permissions.count > 0);
}

static void
requests_put(struct rbac *r, struct tree *t, const struct intention *it)
{
	if (!permissions_put(t, it, r))
		r->unreadable = it;
}

static void
named_put(struct rbac *r, struct tree *passes, const struct intention *it)
{
	struct tree *t;

	if (judges_requests(r, it)) {
		t = RBAC_ANY(passes);
		name_put(RBAC_ALL(t), it->source_name);
		requests_put(r, RBAC_ALL(t), it);
	} else if (intention_allows(it)) {
		name_put(RBAC_ANY(passes), it->source_name);
	}
}

static void
others_put(struct rbac *r, struct tree *t, const struct sources *s)
{
	for (size_t i = 0; i < s->count; i++)
		name_put(RBAC_NOT(RBAC_ALL(t)), s->named[i]->source_name);
	if (judges_requests(r, s->others))
		requests_put(r, RBAC_ALL(t), s->others);
	else
		tree_bool(RBAC_ALL(t), "any", true);
}

static struct tree *
policy_new(const struct rbac *r, struct tree *rules)
{
	struct slice name = SLICE("intentions");

	if (r->salt != 0)
		name = arena_printf(rules->arena, "intentions-%08x", r->salt);
	return (tree_member(tree_at(rules, "policies"), name));
}

/* Match a WebSocket's handshake with another method than GET. Envoy would pass
 * it on, and over HTTP/2 the service cannot even see the method. So a caller
 * that may only POST would get a WebSocket. */
static void
false_handshake_put(struct tree *t)
{
	struct tree *upgrade = tree_at(RBAC_ALL(t), "header");
	struct tree *method = tree_at(RBAC_NOT(RBAC_ALL(t)), "header");

	tree_word(upgrade, "name", "upgrade");
	tree_word(upgrade, "string_match.contains", "websocket");
	tree_bool(upgrade, "string_match.ignore_case", true);
	tree_word(method, "name", ":method");
	tree_word(method, "string_match.exact", "GET");
}

/* The action of the rules is ALLOW, so what they do not match is denied. */
void
rbac_put(struct rbac *r, struct tree *rules)
{
	const struct sources s = sources_find(r, rules->arena);
	struct tree *policy = policy_new(r, rules);
	struct tree *t = tree_at(policy, "principals[]");
	struct tree *domain = id_matcher(RBAC_ALL(t)), *passes;

	tree_bool(policy, "permissions[].any", true);
	tree_text(domain, "prefix",
	    arena_printf(
		t->arena, "spiffe://%.*s/", SLICE_ARGS(r->trust_domain)));
	tree_bool(domain, "ignore_case", true);
	tree_word(id_matcher(RBAC_ALL(t)), "safe_regex.regex", PLAIN_ID);
	if (r->is_http)
		false_handshake_put(RBAC_NOT(RBAC_ALL(t)));
	passes = RBAC_ALL(t);
	for (size_t i = 0; i < s.count; i++)
		named_put(r, passes, s.named[i]);
	if (s.others == NULL
		? r->allows_by_default
		: judges_requests(r, s.others) || intention_allows(s.others))
		others_put(r, RBAC_ANY(passes), &s);
	if (passes->first == NULL)
		tree_bool(RBAC_NOT(passes), "any", true);
}

/* Begin an expression for the member of a map, and return that for the map. */
static struct tree *
member_put(struct tree *t, const char *key)
{
	struct tree *map = tree_at(t, "call_expr.args[]");

	tree_word(t, "call_expr.args[].const_expr.string_value", key);
	tree_word(t, "call_expr.function", "_[_]");
	return (map);
}

/*
 * The condition is this expression of CEL, which fails without a verdict:
 *
 *	metadata.filter_metadata[FILTER][KEY] == "allowed"
 *
 * Of the two matchers for metadata, today's Envoys deprecate one, and earlier
 * ones lack the other.
 */
void
rbac_put_enforcement(struct tree *rules)
{
	struct tree *policy = tree_at(rules, "policies.intentions");
	struct tree *equal = tree_at(policy, "condition.call_expr");
	struct tree *t = tree_at(equal, "args[]");

	tree_word(equal, "function", "_==_");
	tree_word(equal, "args[].const_expr.string_value", "allowed");
	t = member_put(member_put(t, VERDICT_KEY), VERDICT_FILTER);
	tree_word(t, "select_expr.operand.ident_expr.name", "metadata");
	tree_word(t, "select_expr.field", "filter_metadata");
	tree_bool(policy, "permissions[].any", true);
	tree_bool(policy, "principals[].any", true);
}
