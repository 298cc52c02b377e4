/*
 * The Permissions of an intention in the rules of Envoy's RBAC filter for HTTP;
 * see rbac.h.
 *
 * Tests  tests/envoy/rbac_test.py, tests/fuzz/xds_fuzz.c
 */
#include <ctype.h>
#include <string.h>

#include "common/match/pattern.h"
#include "rbac.h"

#define PRINT(t, ...) arena_printf((t)->arena, __VA_ARGS__)

/* Envoy has resolved the plain dot segments. Some services also merge slashes,
 * decode them, or drop parameters, and so reach another path than Envoy sees.
 * LEAVING paths may then lie outside of their own prefix. */
#define SLASH	  "/|%2f|%5c"
#define AMBIGUOUS "(?i)\\C*(?://|;|%2f|%3b|%5c)\\C*"
#define LEAVING \
	"(?i)\\C*(?:" SLASH ")(?:\\.|%2e){2}(?:(?:" SLASH "|;|%3b)\\C*)?"

static bool
is_denial(const struct intention_permission *p)
{
	return (!slice_is(p->action, "allow"));
}

static bool
has(struct slice text, const char *part)
{
	return (text.size > 0 &&
		memmem(text.data, text.size, part, strlen(part)) != NULL);
}

static bool
is_pattern(struct slice text)
{
	struct buf why = { 0 };
	enum err err = pattern_check(text, &why);

	buf_deinit(&why);
	return (err == ERR_OK);
}

/* Fill in a StringMatcher. `way` is one of its fields. */
static void
match_put(struct tree *t, const char *way, struct slice text, bool any_case)
{
	tree_text(t, way, text);
	if (any_case)
		tree_bool(t, "ignore_case", true);
}

/* --- Paths. --- */

static void
path_match(struct tree *t, const char *way, struct slice text, bool any_case)
{
	match_put(tree_at(t, "url_path.path"), way, text, any_case);
}

static void
path_regex(struct tree *t, struct slice regex)
{
	path_match(t, "safe_regex.regex", regex, false);
}

static void
allowed_path_put(struct tree *t, const struct permission_http *m)
{
	if (m->path_exact.size > 0) {
		path_match(t, "exact", m->path_exact, false);
		return;
	}
	if (m->path_prefix.size > 0)
		path_match(RBAC_ALL(t), "prefix", m->path_prefix, false);
	else
		path_regex(RBAC_ALL(t), m->path_regex);
	path_regex(RBAC_NOT(RBAC_ALL(t)), SLICE(LEAVING));
}

static bool
is_plain(uint8_t c)
{
	return (isalnum(c) || slice_find(SLICE("/-._~"), c, 0) != SIZE_MAX);
}

/* Envoy decodes only what RFC 3986 calls unreserved. If the denied path has
 * another character, match all escapes behind the part before it. */
static void
escapes_put(struct tree *any, struct slice path)
{
	size_t plain = 0;
	struct tree *t;

	while (plain < path.size && is_plain(path.data[plain]))
		plain++;
	if (plain == 0 || plain == path.size)
		return;
	t = RBAC_ANY(any);
	path_match(RBAC_ALL(t), "prefix", slice_head(path, plain), true);
	path_match(RBAC_ALL(t), "contains", SLICE("%"), false);
}

static void
denied_path_put(struct tree *t, const struct permission_http *m)
{
	bool is_exact = m->path_exact.size > 0;
	struct slice path = is_exact ? m->path_exact : m->path_prefix;

	if (path.size > 0) {
		path_match(
		    RBAC_ANY(t), is_exact ? "exact" : "prefix", path, true);
		escapes_put(t, path);
	} else {
		/* Without regard to case, [^a] matches less. */
		path_regex(RBAC_ANY(t), m->path_regex);
		path_regex(RBAC_ANY(t),
		    PRINT(t, "(?i)%.*s", SLICE_ARGS(m->path_regex)));
	}
	path_regex(RBAC_ANY(t), SLICE(AMBIGUOUS));
}

/* --- Headers. --- */

static struct tree *
header_begin(struct tree *t, const struct permission_header *h)
{
	bool is_host = slice_equal_fold(h->name, SLICE("host"));

	tree_text(t, "header.name", is_host ? SLICE(":authority") : h->name);
	return (tree_at(t, "header"));
}

static void
header_match(struct tree *t, const struct permission_header *h, const char *way,
    struct slice text)
{
	match_put(tree_at(header_begin(t, h), "string_match"), way, text,
	    h->ignore_case);
}

static void
value_put(struct tree *t, const struct permission_header *h)
{
	if (h->exact.size > 0)
		header_match(t, h, "exact", h->exact);
	else if (h->prefix.size > 0)
		header_match(t, h, "prefix", h->prefix);
	else if (h->suffix.size > 0)
		header_match(t, h, "suffix", h->suffix);
	else if (h->contains.size > 0)
		header_match(t, h, "contains", h->contains);
	else if (h->regex.size > 0)
		header_match(t, h, "safe_regex.regex", h->regex);
	else
		tree_bool(header_begin(t, h), "present_match", true);
}

static bool
has_anchor(struct slice regex)
{
	for (size_t i = 0; i < regex.size; i++)
		if (regex.data[i] == '^' &&
		    (i == 0 || regex.data[i - 1] != '['))
			return (true);
	return (has(regex, "$") || has(regex, "\\A") || has(regex, "\\z"));
}

/* A pattern with anchors inside cannot be applied to the elements of a list, so
 * it matches each list. */
static void
element_regex_put(struct tree *t, const struct permission_header *h)
{
	struct slice regex = h->regex;

	if (slice_starts_with(regex, SLICE("^")))
		regex = slice_tail(regex, 1);
	if (slice_ends_with(regex, SLICE("$")) &&
	    !slice_ends_with(regex, SLICE("\\$")))
		regex.size--;
	if (has_anchor(regex) ||
	    !is_pattern(PRINT(t, "(?:%.*s)", SLICE_ARGS(regex))))
		header_match(t, h, "contains", SLICE(","));
	else
		header_match(t, h, "safe_regex.regex",
		    PRINT(t, "(?:\\C*,[ \\t]*)?(?:%.*s)(?:[ \\t]*,\\C*)?",
			SLICE_ARGS(regex)));
}

/* Match the header if one of its values matches. Some Envoys join repeated
 * headers by commas before they compare, and so may the client. */
static void
any_value_put(struct tree *t, const struct permission_header *h)
{
	static const char *const commas[] = { ",", ", " };

	value_put(RBAC_ANY(t), h);
	for (size_t i = 0; i < sizeof(commas) / sizeof(*commas); i++) {
		if (h->exact.size > 0) {
			header_match(RBAC_ANY(t), h, "suffix",
			    PRINT(
				t, "%s%.*s", commas[i], SLICE_ARGS(h->exact)));
			header_match(RBAC_ANY(t), h, "contains",
			    PRINT(
				t, "%s%.*s,", commas[i], SLICE_ARGS(h->exact)));
		} else if (h->prefix.size > 0) {
			header_match(RBAC_ANY(t), h, "contains",
			    PRINT(
				t, "%s%.*s", commas[i], SLICE_ARGS(h->prefix)));
		}
	}
	if (h->exact.size > 0)
		header_match(RBAC_ANY(t), h, "prefix",
		    PRINT(t, "%.*s,", SLICE_ARGS(h->exact)));
	else if (h->suffix.size > 0)
		header_match(RBAC_ANY(t), h, "contains",
		    PRINT(t, "%.*s,", SLICE_ARGS(h->suffix)));
	else if (h->regex.size > 0)
		element_regex_put(RBAC_ANY(t), h);
}

/* An inverted value in a rule that allows is a denial of that value. As in
 * Consul, such a rule needs the header. */
static void
header_put(struct tree *all, const struct permission_header *h, bool denies)
{
	struct tree *t = RBAC_ALL(all);

	if (h->invert)
		t = RBAC_NOT(t);
	if (h->invert != denies)
		any_value_put(t, h);
	else
		value_put(t, h);
	if (h->invert && !denies && !h->present)
		tree_bool(
		    header_begin(RBAC_ALL(all), h), "present_match", true);
}

/* --- Permissions. --- */

static void
methods_put(struct tree *t, struct slice_list methods, bool denies)
{
	const struct permission_header method = { SLICE(":method"),
		.ignore_case = denies };

	for (size_t i = 0; i < methods.count; i++)
		header_match(RBAC_ANY(t), &method, "exact", methods.items[i]);
}

static void
permission_put(struct tree *t, const struct intention_permission *p)
{
	static const struct permission_http all;
	const struct permission_http *m = p->http != NULL ? p->http : &all;
	bool denies = is_denial(p);

	if (m->methods.count > 0)
		methods_put(RBAC_ALL(t), m->methods, denies);
	if (m->path_exact.size + m->path_prefix.size + m->path_regex.size > 0)
		(denies ? denied_path_put : allowed_path_put)(RBAC_ALL(t), m);
	for (size_t i = 0; i < m->header.count; i++)
		header_put(t, &m->header.items[i], denies);
	if (t->first == NULL)
		tree_bool(t, "any", true);
}

/* Match the requests whose first matching permission allows them: those that
 * the first half allows, and those that it does not deny and the second half
 * allows. A chain in place of halves could be nested deeper than Envoy reads.
 */
static void
first_match_put(
    struct tree *t, const struct intention_permission *p, size_t count)
{
	size_t half;
	struct tree *second;

	while (count > 0 && is_denial(&p[count - 1]))
		count--;
	if (count == 0) {
		tree_bool(RBAC_NOT(t), "any", true);
		return;
	}
	if (count == 1) {
		permission_put(t, p);
		return;
	}
	half = count / 2;
	first_match_put(RBAC_ANY(t), p, half);
	second = RBAC_ANY(t);
	for (size_t i = 0; i < half; i++)
		if (is_denial(&p[i]))
			permission_put(RBAC_NOT(RBAC_ALL(second)), &p[i]);
	first_match_put(RBAC_ALL(second), p + half, count - half);
}

/* Envoy would reject the whole update, and so miss all later denials. */
static bool
is_readable(const struct permission_http *m)
{
	if (m == NULL)
		return (true);
	for (size_t i = 0; i < m->header.count; i++) {
		const struct permission_header *h = &m->header.items[i];

		if (h->name.size == 0 || has(h->name, "\r") ||
		    has(h->name, "\n") ||
		    slice_find(h->name, '\0', 0) != SIZE_MAX ||
		    (h->regex.size > 0 && !is_pattern(h->regex)))
			return (false);
	}
	return (m->path_regex.size == 0 || is_pattern(m->path_regex));
}

bool
permissions_put(
    struct tree *t, const struct intention *it, bool allows_by_default)
{
	size_t count = it->permissions.count;
	struct intention_permission *all =
	    arena_array(t->arena, count + 1, sizeof(*all));

	for (size_t i = 0; i < count; i++) {
		all[i] = it->permissions.items[i];
		if (!is_readable(all[i].http)) {
			first_match_put(t, all, 0);
			return (false);
		}
	}
	if (allows_by_default)
		all[count++].action = SLICE("allow");
	first_match_put(t, all, count);
	return (true);
}
