/* ACL rules and the rights that they give; tests/compat/acl_rules.py compares
 * more with Consul. */
#include "common/acl/rights.h"
#include "tests/lib/tap.h"

static struct rights *
compile(
    const char *text, enum rights_origin origin, enum rights_default fallback)
{
	struct rights_source source = { origin, .text = slice_of_text(text) };
	struct rights *rights = NULL;
	struct buf why = {};

	CHECK_EQ(rights_new(&source, 1, fallback, &rights, &why), ERR_OK);
	return (rights);
}

static void
test_answers(void)
{
	/* clang-format off */
	static const struct {
		const char *rules, *resource, *name, *access;
		bool under_deny, under_allow;
	} rows[] = {
		{ "", "key", "a", "write", false, true },
		{ "", "acl", "", "read", false, false },
		{ "acl = \"write\"", "acl", "any", "read", true, true },
		{ "acl = \"WRITE\"", "acl", "", "read", false, false },
		{ "operator = \"deny\" operator = \"read\"", "operator", "", "read", true, true },
		{ "operator = \"read\"", "operator", "", "write", false, false },
		{ "operator = \"read\"", "peering", "", "read", true, true },
		{ "operator = \"read\"", "mesh", "", "write", false, false },
		{ "operator = \"write\" mesh = \"deny\"", "mesh", "", "read", false, false },
		{ "mesh = \"write\"", "operator", "", "read", false, true },
		{ "operator = \"write\" mesh = \"zz\"", "mesh", "", "write", true, true },
		{ "peering { a = 1 } namespace a { peering = \"write\" }", "peering", "", "read", false, true },
		{ "key a { policy = \"READ\" }", "key", "a", "read", true, true },
		{ "key a { policy = \"read\" }", "key", "a", "list", false, false },
		{ "key a { policy = \"read\" }", "key", "A", "read", false, true },
		{ "key a { policy = \"write\" }", "key", "a", "write-prefix", false, true },
		{ "{\"key\":[{\"a\":{\"policy\":\"list\",}}]", "key", "a", "list", true, true },
		{ "service a { policy = \"write\" }", "intention", "a", "read", true, true },
		{ "service a { policy = \"write\" }", "intention", "a", "write", false, false },
		{ "service a { policy = \"read\" }", "intention", "*", "read", true, true },
		{ "service a { policy = \"deny\" }", "intention", "*", "read", false, true },
		{ "service a { policy = \"read\" }", "intention", "*", "write", false, false },
		{ "service_prefix \"\" { policy = \"deny\" intentions = \"write\" }", "intention", "*", "write", true, true },
		{ "key \"a\" { policy = \"deny\" }", "key", "A", "read", false, true },
		{ "event \"a\" { policy = \"deny\" }", "event", "A", "read", false, true },
		{ "service \"a\" { policy = \"write\" }", "service", "A", "write", false, true },
		{ "service \"a\" { policy = \"deny\" }", "service", "A", "read", false, false },
		{ "service \"a\" { policy = \"write\" }", "intention", "A", "write", false, false },
		{ "node \"A\" { policy = \"read\" }", "node", "a", "write", false, false },
		{ "node \"A\" { policy = \"read\" }", "node", "a", "read", false, true },
		{ "node \"shared-services\" { policy = \"read\" }", "node", "shared-services.10.0.0.1", "read", true, true },
		{ "node \"shared-services\" { policy = \"read\" }", "node", "shared-services2", "read", false, true },
		{ "node_prefix \"\" { policy = \"read\" } node \"shared-services\" { policy = \"deny\" }", "node", "Shared-Services.a", "read", false, false },
		{ "session \"shared-services\" { policy = \"write\" }", "session", "shared-services.a", "write", true, true },
		{ "node \"shared-services.a\" { policy = \"write\" }", "node", "shared-services.a", "write", true, true },
		{ "node_prefix \"shared-services.\" { policy = \"deny\" } node \"shared-services\" { policy = \"read\" }", "node", "shared-services.a", "read", false, false },
		{ "session_prefix \"aB\" { policy = \"deny\" }", "session", "Abc", "read", false, false },
		{ "query_prefix \"\" { policy = \"write\" } query \"a\" { policy = \"read\" }", "query", "A", "write", false, false },
		{ "node \"a\" { policy = \"write\" } node \"A\" { policy = \"deny\" }", "node", "a", "write", true, true },
		{ "node_prefix \"a\" { policy = \"write\" } node_prefix \"A\" { policy = \"deny\" }", "node", "ab", "write", true, true },
		{ "node_prefix \"a\" { policy = \"write\" } node \"A\" { policy = \"deny\" }", "node", "a", "write", false, false },
		{ "node \"Ab\" { policy = \"write\" } node \"ab\" { policy = \"deny\" }", "node", "AB", "read", false, false },
		{ "node_prefix \"a\" { policy = \"deny\" } node \"ab\" { policy = \"write\" }", "node", "AB", "write", false, true },
		{ "node_prefix \"a\" { policy = \"deny\" } node \"Ab\" { policy = \"write\" } node \"B\" { policy = \"write\" }", "node", "AC", "read", false, false },
	};
	/* clang-format on */

	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		struct rights *deny =
		    compile(rows[i].rules, RIGHTS_POLICY, RIGHTS_DENY);
		struct rights *allow =
		    compile(rows[i].rules, RIGHTS_POLICY, RIGHTS_ALLOW);
		enum resource resource =
		    resource_of_word(slice_of_text(rows[i].resource));
		enum access access =
		    access_of_word(slice_of_text(rows[i].access));
		struct slice name = slice_of_text(rows[i].name);

		CHECK(access_applies(access, resource));
		CHECK_EQ(rights_allow(deny, resource, name, access),
		    rows[i].under_deny);
		CHECK_EQ(rights_allow(allow, resource, name, access),
		    rows[i].under_allow);
		rights_release(deny);
		rights_release(allow);
	}
}

static void
test_legacy_names_are_prefixes(void)
{
	struct rights *rights =
	    compile("acl = \"write\" key a { policy = \"read\" } node_prefix "
		    "\"\" { policy = \"read\" }",
		RIGHTS_LEGACY, RIGHTS_DENY);

	CHECK(rights_allow(rights, RESOURCE_KEY, SLICE("ab"), ACCESS_READ));
	CHECK(rights_rule_at(rights, 1) == NULL);
	rights_release(rights);
}

static bool
is_explained(const struct rights *rights, enum resource resource,
    const char *name, const char *expected)
{
	const struct rights_rule *found =
	    rights_explain(rights, resource, slice_of_text(name), ACCESS_READ);
	struct buf text = {};
	bool is_same;

	if (found != NULL) {
		rights_source_print(&text, found->source);
		buf_put_text(&text, ": ");
		rule_print(&text, &found->rule);
	}
	is_same = strcmp(buf_text(&text), expected) == 0;
	buf_deinit(&text);
	return (is_same);
}

static void
test_explanations(void)
{
	const struct rights_source sources[] = {
		{ RIGHTS_POLICY, SLICE("p"), SLICE("r"),
		    SLICE("keyring = \"read\" service web { policy = \"read\" "
			  "intentions = \"deny\" }") },
		{ RIGHTS_SERVICE_IDENTITY, SLICE("web") },
		{ RIGHTS_NODE_IDENTITY, SLICE("n") },
	};
	struct rights *r = NULL;
	struct buf why = {};

	CHECK_EQ(rights_new(sources, 3, RIGHTS_DENY, &r, &why), ERR_OK);
	rights_release(rights_hold(r));
	CHECK(is_explained(r, RESOURCE_KEY, "a", ""));
	CHECK(is_explained(r, RESOURCE_KEYRING, "",
	    "policy \"p\" of role \"r\": keyring = \"read\""));
	CHECK(is_explained(r, RESOURCE_INTENTION, "web",
	    "policy \"p\" of role \"r\": service \"web\" { policy = \"read\", "
	    "intentions = \"deny\" }"));
	CHECK(is_explained(r, RESOURCE_SERVICE, "web",
	    "service identity \"web\": service \"web\" { policy = \"write\" "
	    "}"));
	CHECK(is_explained(r, RESOURCE_NODE, "m",
	    "service identity \"web\": node_prefix \"\" { policy = \"read\" "
	    "}"));
	CHECK(is_explained(r, RESOURCE_NODE, "n",
	    "node identity \"n\": node \"n\" { policy = \"write\" }"));
	CHECK(rights_allow(
	    r, RESOURCE_SERVICE, SLICE("web-sidecar-proxy"), ACCESS_WRITE));
	rights_release(r);
}

static void
test_one_bad_policy_gives_no_rights(void)
{
	const struct rights_source sources[] = {
		{ RIGHTS_POLICY, .text = SLICE("acl = \"list\"") },
		{ RIGHTS_NODE_IDENTITY, SLICE("n") },
	};
	struct rights *rights = NULL;
	struct buf why = {};

	CHECK_EQ(
	    rights_new(sources, 2, RIGHTS_DENY, &rights, &why), ERR_INVALID);
	CHECK(rights == NULL);
	CHECK(slice_is(buf_slice(&why), "Invalid acl policy: \"list\""));
	buf_deinit(&why);
}

/* Rules use the first half of the names. The second has one below each. */
static const char *const names[] = { "", "a", "aa", "aab", "ab", "b", "ba", "z",
	"az", "aaz", "aabz", "abz", "bz", "baz" };
#define NAME_COUNT (sizeof(names) / sizeof(*names))

/* Decide by looking at every rule. */
static bool
model_allows(
    struct rules rules, bool fallback, struct slice name, enum access access)
{
	enum access grant = fallback ? ACCESS_WRITE : ACCESS_DENY;
	size_t best = 0;

	for (size_t i = 0; i < rules.count; i++) {
		const struct rule *r = &rules.items[i];
		size_t rank = r->name.size + (r->is_prefix ? 1 : 2);

		if (r->is_prefix ? !slice_starts_with(name, r->name)
				 : !slice_equal(name, r->name))
			continue;
		if (rank > best || (rank == best && r->access > grant)) {
			best = rank;
			grant = r->access;
		}
	}
	return (grant != ACCESS_DENY && grant >= access);
}

static bool
model_allows_below(
    struct rules rules, bool fallback, struct slice prefix, enum access access)
{
	for (size_t i = 0; i < NAME_COUNT; i++) {
		struct slice name = slice_of_text(names[i]);

		if (slice_starts_with(name, prefix) &&
		    !model_allows(rules, fallback, name, access))
			return (false);
	}
	return (true);
}

static void
model_compare(struct rules rules, bool fallback)
{
	struct rights_source source = { RIGHTS_LISTED, .rules = rules };
	struct rights *r = NULL;
	struct buf why = {};

	CHECK_EQ(rights_new(&source, 1, fallback ? RIGHTS_ALLOW : RIGHTS_DENY,
		     &r, &why),
	    ERR_OK);
	for (size_t i = 0; i < NAME_COUNT; i++) {
		struct slice name = slice_of_text(names[i]);

		for (enum access a = ACCESS_READ; a <= ACCESS_WRITE; a++)
			CHECK_EQ(rights_allow(r, RESOURCE_KEY, name, a),
			    model_allows(rules, fallback, name, a));
		CHECK_EQ(
		    rights_allow(r, RESOURCE_KEY, name, ACCESS_WRITE_PREFIX),
		    model_allows_below(rules, fallback, name, ACCESS_WRITE));
	}
	for (enum access a = ACCESS_READ; a <= ACCESS_WRITE; a++)
		CHECK_EQ(rights_allow_all(r, RESOURCE_KEY, a),
		    model_allows_below(rules, fallback, SLICE(""), a));
	rights_release(r);
}

static void
test_random_rules_agree_with_the_model(void)
{
	struct rule rules[9];

	srand48(1);
	for (size_t round = 0; round < 5000 && tap_is_ok; round++) {
		for (size_t i = 0; i < 9; i++)
			rules[i] = (struct rule){ RESOURCE_KEY, lrand48() % 2,
				slice_of_text(
				    names[lrand48() % (NAME_COUNT / 2)]),
				ACCESS_READ + lrand48() % 4 };
		model_compare((struct rules){ rules, round % 9 }, round % 2);
	}
}

static void
test_translation_keeps_the_meaning(void)
{
	struct buf out = {}, why = {};

	CHECK_EQ(
	    rules_translate(
		SLICE("# why\nKEY { node { policy = \"deny\" } }"), &out, &why),
	    ERR_OK);
	CHECK(slice_is(buf_slice(&out),
	    "# why\nkey_prefix {\n  node {\n    policy = \"deny\"\n  }\n}"));
	buf_deinit(&out);
}

static void
test_json_cannot_multiply_a_long_name(void)
{
	struct buf text = {}, why = {};

	buf_printf(&text, "{\"key\":{\"%010000d\":[", 0);
	for (size_t i = 0; i < 1000; i++)
		buf_put_text(&text, "{\"policy\":\"read\"},");
	buf_put_text(&text, "]}}");
	CHECK_EQ(
	    rules_check(buf_slice(&text), RULES_CURRENT, &why), ERR_INVALID);
	CHECK(slice_ends_with(buf_slice(&why), SLICE("under long keys")));
	buf_deinit(&text);
	buf_deinit(&why);
}

int
main(void)
{
	RUN(test_answers);
	RUN(test_legacy_names_are_prefixes);
	RUN(test_explanations);
	RUN(test_one_bad_policy_gives_no_rights);
	RUN(test_random_rules_agree_with_the_model);
	RUN(test_translation_keeps_the_meaning);
	RUN(test_json_cannot_multiply_a_long_name);
	return (tap_done());
}
