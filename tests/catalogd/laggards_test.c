/* Which servers lag, by their gossip tags, and what is refused for them. */
#include "catalogd/cluster/acl_mode.h"
#include "catalogd/cluster/laggards.h"
#include "common/model/member_status.h"
#include "common/model/mesh/entry_types.h"
#include "common/model/serf_types.h"
#include "common/model/withdrawal_types.h"
#include "tests/lib/tap.h"

#define T(text) slice_of_text(text)

static struct laggards all;

/* `level` is the value of the tag, or NULL for a member that has none. */
static void
report_level(const char *name, const char *role, const char *dc,
    const char *build, const char *level, enum member_status status)
{
	struct pair tags[] = { { T("role"), T(role) }, { T("dc"), T(dc) },
		{ T("build"), T(build) },
		{ T("level"), T(level != NULL ? level : "") } };
	struct serf_member m = { .name = T(name),
		.tags = { tags, level != NULL ? 4 : 3 },
		.status = status };

	laggards_member(&all, &m, slice_find(m.name, '.', 0) != SIZE_MAX);
}

static void
report(const char *name, const char *role, const char *dc, const char *build,
    enum member_status status)
{
	report_level(name, role, dc, build, NULL, status);
}

static bool
are_before(enum level level, const char *datacenter, const char *names)
{
	struct slice dc = T(datacenter);
	struct buf out = { 0 };
	bool has_any =
	    laggards_name(&all, level, dc.size > 0 ? &dc : NULL, &out);
	bool is_right =
	    slice_is(buf_slice(&out), names) && has_any == (out.size > 0);

	buf_deinit(&out);
	return (is_right);
}

static bool
are(const char *datacenter, const char *names)
{
	return (are_before(LEVEL_NEWER, datacenter, names));
}

static void
a_server_lags_until_it_is_upgraded_or_has_left(void)
{
	report("client", "node", "dc1", "1.8.7:", MEMBER_ALIVE);
	report("new", "consul", "dc1", "1.8.7:1.8.7+10", MEMBER_ALIVE);
	CHECK(are("", ""));
	report("a", "consul", "dc1", "1.8.7:f2b7", MEMBER_ALIVE);
	report("a.dc1", "consul", "dc1", "1.8.7:f2b7", MEMBER_ALIVE);
	report("b", "consul", "dc1", "1.8.7:1.8.7+8", MEMBER_FAILED);
	report("c.dc2", "consul", "dc2", "1.8.7:", MEMBER_ALIVE);
	CHECK(are("dc1", "b, a"));
	CHECK(are("dc2", "c.dc2"));
	CHECK(are("", "c.dc2, b, a"));
	report("a", "consul", "dc1", "1.8.7:1.8.7+9", MEMBER_ALIVE);
	report("a.dc1", "consul", "dc1", "1.8.7:1.8.7+9", MEMBER_ALIVE);
	report("b", "consul", "dc1", "1.8.7:1.8.7+8", MEMBER_LEFT);
	report("c.dc2", "consul", "dc2", "1.8.7:", MEMBER_NONE);
	CHECK(are("", ""));
	CHECK(are_before(LEVEL_WITHDRAWALS, "dc1", "a"));
	CHECK(are_before(LEVEL_ENVOY, "dc1", "a, new"));
	CHECK(are_before(LEVEL_ANY, "", ""));
	report("a", "consul", "dc1", "1.8.7:1.8.7+12.0.0", MEMBER_ALIVE);
	CHECK(are_before(LEVEL_ENVOY, "dc1", "new"));
	report("a", "consul", "dc1", "1.8.7:1.8.7+101", MEMBER_ALIVE);
	report("a.dc1", "consul", "dc1", "1.8.7:1.8.7+101", MEMBER_ALIVE);
	CHECK(are_before(LEVEL_WITHDRAWALS, "", ""));
}

/* Returns whether a user's request for dc1 gets this refusal; "" for none. */
static bool
gets(enum method method, const void *request, const char *expected)
{
	struct buf why = { 0 };
	bool is_refused = laggards_refuse_request(
	    &all, method, request, true, T("dc1"), &why);
	bool is_right =
	    slice_is(buf_slice(&why), expected) && is_refused == (why.size > 0);

	if (!is_right)
		printf("# refused with: %s\n", buf_text(&why));
	buf_deinit(&why);
	return (is_right);
}

#define NEEDS(names) \
	" needs proconsul 1.8.7+11 or later on all servers; upgrade " names

#define GATEWAY_NEEDS                                                 \
	"builtin/api-gateway needs proconsul 19.3.0 or later on all " \
	"servers; upgrade old"

static void
the_template_of_gateways_needs_its_level(void)
{
	const char *build = "1.8.7:1.8.7+19.2.0";
	struct acl_templated one = { .name = T("builtin/api-gateway") };
	const struct acl_write token = { .object.token.templated = {
					     &one, 1 } };
	const struct acl_write role = { .object.role.templated = { &one, 1 } };
	struct acl_write rule = { 0 };

	rule.object.binding_rule.bind_type = T("templated-policy");
	rule.object.binding_rule.bind_name = one.name;
	report_level("old", "consul", "dc3", build, "21", MEMBER_ALIVE);
	CHECK(gets(METHOD_ACL_TokenSet, &token, GATEWAY_NEEDS));
	CHECK(gets(METHOD_ACL_RoleSet, &role, GATEWAY_NEEDS));
	CHECK(gets(METHOD_ACL_BindingRuleSet, &rule, GATEWAY_NEEDS));
	rule.object.binding_rule.bind_name = one.name = T("builtin/dns");
	CHECK(gets(METHOD_ACL_TokenSet, &token, ""));
	CHECK(gets(METHOD_ACL_BindingRuleSet, &rule, ""));
	report_level("old", "consul", "dc3", build, "21", MEMBER_LEFT);
}

#define NAMES_NEED \
	" needs proconsul 19.4.0 or later on all servers; upgrade old"

static void
names_and_oidc_wait_only_for_the_servers_that_store_them(void)
{
	const char *build = "1.8.7:1.8.7+19.3.0";
	const struct acl_write global = { .object.token.name = T("ann") };
	const struct acl_write local = { .object.token = { .name = T("ann"),
					     .local = true } };
	const struct acl_write format = {
		.object.auth_method.token_name_format = T("x")
	};
	const struct acl_write oidc = { .object.auth_method.type = T("oidc") };
	const struct acl_write jwt = { .object.auth_method.type = T("jwt") };

	report_level("old", "consul", "dc3", build, "22", MEMBER_ALIVE);
	CHECK(gets(
	    METHOD_ACL_TokenSet, &global, "a token with a Name" NAMES_NEED));
	CHECK(gets(METHOD_ACL_TokenSet, &local, ""));
	CHECK(gets(METHOD_ACL_AuthMethodSet, &format, ""));
	CHECK(gets(METHOD_ACL_AuthMethodSet, &oidc, ""));
	report_level("old", "consul", "dc1", build, "22", MEMBER_ALIVE);
	CHECK(gets(
	    METHOD_ACL_TokenSet, &local, "a token with a Name" NAMES_NEED));
	CHECK(gets(
	    METHOD_ACL_AuthMethodSet, &format, "TokenNameFormat" NAMES_NEED));
	CHECK(gets(METHOD_ACL_AuthMethodSet, &oidc,
	    "an auth method of type oidc" NAMES_NEED));
	CHECK(gets(METHOD_ACL_AuthMethodSet, &jwt, ""));
	report_level("old", "consul", "dc1", "1.22.0:", NULL, MEMBER_ALIVE);
	CHECK(gets(METHOD_ACL_TokenSet, &global, ""));
	CHECK(gets(METHOD_ACL_AuthMethodSet, &format, ""));
	CHECK(gets(METHOD_ACL_AuthMethodSet, &oidc,
	    "an auth method of type oidc is not supported by Consul 1.22.0, "
	    "which old runs"));
	report_level("old", "consul", "dc1", build, "22", MEMBER_LEFT);
}

static void
only_replicated_writes_wait_for_other_datacenters(void)
{
	const struct config_entry_request mesh = { .entry.kind = T("mesh") };
	const struct config_entry_query read = { .kind = T("mesh") };
	const struct intention_request exact = { .op = T("upsert") };
	const struct acl_write policy = { .object.policy.rules =
					      T("mesh = \"read\"") };
	const struct acl_write old = { .object.policy.rules =
					   T("acl = \"read\"") };
	const struct withdraw_request out = { .is_enabled = true };

	report("new", "consul", "dc1", "1.8.7:1.8.7+13.0.0", MEMBER_ALIVE);
	report("c.dc2", "consul", "dc2", "1.8.7:1.8.7+8", MEMBER_ALIVE);
	CHECK(gets(METHOD_ConfigEntry_Apply, &mesh, "mesh" NEEDS("c.dc2")));
	CHECK(gets(METHOD_Intention_Apply, &exact,
	    "writing to intentions/exact" NEEDS("c.dc2")));
	CHECK(gets(
	    METHOD_ACL_PolicySet, &policy, "The rule mesh" NEEDS("c.dc2")));
	CHECK(gets(METHOD_ACL_PolicySet, &old, ""));
	CHECK(gets(METHOD_ConfigEntry_Get, &read, ""));
	CHECK(gets(METHOD_Catalog_Withdraw, &out, ""));
	report("c.dc2", "consul", "dc2", "1.8.7:1.8.7+9", MEMBER_ALIVE);
	CHECK(gets(METHOD_ConfigEntry_Apply, &mesh, ""));
}

static void
a_request_needs_the_level_of_its_row(void)
{
	struct txn_kv_op kv = { .verb = T("get-or-empty") };
	struct txn_op op = { .kv = &kv };
	const struct txn_read_request txn = { .ops = { &op, 1 } };
	struct node_service service = { .newer.socket_path = T("/s") };
	const struct register_request socket = { .service = &service };
	struct withdraw_request withdraw = { .is_enabled = true };
	struct buf why = { 0 };

	report("a", "consul", "dc1", "1.8.7:1.8.7+9", MEMBER_ALIVE);
	CHECK(gets(METHOD_Txn_Read, &txn, ""));
	CHECK(gets(METHOD_Catalog_Withdraw, &withdraw,
	    "taking an instance out of traffic" NEEDS("a")));
	withdraw.is_enabled = false;
	CHECK(gets(METHOD_Catalog_Withdraw, &withdraw, ""));
	report("a", "consul", "dc1", "1.8.7:f2b7", MEMBER_ALIVE);
	CHECK(gets(METHOD_Txn_Read, &txn, "get-or-empty" NEEDS("a")));
	CHECK(gets(METHOD_Catalog_Register, &socket, "SocketPath" NEEDS("a")));
	CHECK(!laggards_refuse_request(
	    &all, METHOD_Catalog_Register, &socket, false, T("dc1"), &why));
}

static void
the_tag_tells_builds_of_one_version_apart(void)
{
	const char *same = "1.8.7:1.8.7+18.0.0", *next = "1.8.7:1.8.7+18.1.0";

	report("a", "consul", "dc1", "1.8.7:", MEMBER_LEFT);
	report("old", "consul", "dc3", same, MEMBER_ALIVE);
	report("client", "node", "dc3", same, MEMBER_ALIVE);
	report_level("same", "consul", "dc3", same, "19", MEMBER_ALIVE);
	report_level("next", "consul", "dc3", next, "19", MEMBER_ALIVE);
	report_level("future", "consul", "dc3", next, "25", MEMBER_ALIVE);
	CHECK(are_before(LEVEL_ENROLL, "dc3", "old"));
	CHECK(are_before(LEVEL_UNTAGGED, "dc3", ""));
	report_level("old", "consul", "dc3", same, "19", MEMBER_ALIVE);
	CHECK(are_before(LEVEL_ENROLL, "dc3", ""));
	report("next", "consul", "dc3", same, MEMBER_FAILED); /* a downgrade */
	CHECK(are_before(LEVEL_ENROLL, "dc3", "next"));
	report("next", "consul", "dc3", same, MEMBER_LEFT);
	CHECK(are_before(LEVEL_ENROLL, "dc3", ""));
}

#define LACKS " is not supported by Consul 1.14.3, which later runs"

static void
a_newer_consul_lags_only_in_what_it_lacks(void)
{
	struct given_number five = { 5 };
	struct passive_check check = { .enforcing_5xx = &five };
	struct upstream_config config = { .passive_check = &check };
	struct upstream_configs configs = { .defaults = &config };
	const struct config_entry_request entry = {
		.entry = { .kind = T("service-defaults"),
		    .upstreams = &configs }
	};
	const struct config_entry_request mesh = { .entry.kind = T("mesh") };
	const struct config_entry_query list = { .options.filter = T("a") };
	const struct dc_specific_request services = { .options = list.options };
	const struct withdraw_request out = { .is_enabled = true };
	const struct acl_bootstrap_request first = { .secret = T("s") };

	report("a", "consul", "dc1", "1.8.7:", MEMBER_LEFT);
	report("c.dc2", "consul", "dc2", "1.8.7:", MEMBER_LEFT);
	report("later", "consul", "dc1", "1.14.3:bd257019", MEMBER_ALIVE);
	CHECK(gets(METHOD_ConfigEntry_Apply, &mesh, ""));
	CHECK(gets(METHOD_ConfigEntry_Apply, &entry, ""));
	check.max_ejection_percent = &five;
	CHECK(
	    gets(METHOD_ConfigEntry_Apply, &entry, "MaxEjectionPercent" LACKS));
	CHECK(gets(METHOD_Catalog_ListServices, &services, ""));
	CHECK(gets(
	    METHOD_ConfigEntry_List, &list, "filtering config entries" LACKS));
	CHECK(
	    gets(METHOD_ACL_BootstrapTokens, &first, "BootstrapSecret" LACKS));
	CHECK(gets(METHOD_Catalog_Withdraw, &out,
	    "taking an instance out of traffic" LACKS));
	report("later", "consul", "dc1", "1.22.0:", MEMBER_ALIVE);
	CHECK(gets(METHOD_ConfigEntry_Apply, &entry, ""));
	CHECK(gets(METHOD_ConfigEntry_List, &list, ""));
	report("later", "consul", "dc1", "1.22.0:", MEMBER_LEFT);
}

static void
a_newer_consul_without_the_tag_may_have_acls(void)
{
	struct pair tags[] = { { T("build"), T("1.8.7:") },
		{ T("acls"), T("0") } };
	struct serf_member m = { .tags = { tags, 1 } };

	CHECK_EQ(acl_mode_of(&m), ACL_MODE_OFF);
	tags[0].value = T("1.15.0:");
	CHECK_EQ(acl_mode_of(&m), ACL_MODE_ON);
	m.tags.count = 2;
	CHECK_EQ(acl_mode_of(&m), ACL_MODE_OFF);
}

/* The leader cannot drop this field, as it does others of an agent's own. */
static void
session_name_is_refused_from_any_caller(void)
{
	struct health_check check = { .definition.session_name = T("esm") };
	const struct register_request r = { .check = &check };
	struct buf why = { 0 };

	report("a", "consul", "dc1", "1.8.7:1.8.7+15.0.0", MEMBER_ALIVE);
	report("new", "consul", "dc1", "1.8.7:1.8.7+16.0.0", MEMBER_ALIVE);
	CHECK(laggards_refuse_request(
	    &all, METHOD_Catalog_Register, &r, false, T("dc1"), &why));
	CHECK(slice_is(buf_slice(&why), "SessionName needs proconsul 18.0.0 or "
					"later on all servers; upgrade a"));
	report("a", "consul", "dc1", "1.8.7:1.8.7+16.0.0", MEMBER_ALIVE);
	CHECK(gets(METHOD_Catalog_Register, &r, ""));
	report("later", "consul", "dc1", "1.14.3:bd257019", MEMBER_ALIVE);
	CHECK(gets(METHOD_Catalog_Register, &r, "SessionName" LACKS));
	buf_deinit(&why);
}

int
main(void)
{
	RUN(the_template_of_gateways_needs_its_level);
	RUN(names_and_oidc_wait_only_for_the_servers_that_store_them);
	RUN(a_server_lags_until_it_is_upgraded_or_has_left);
	RUN(only_replicated_writes_wait_for_other_datacenters);
	RUN(a_request_needs_the_level_of_its_row);
	RUN(the_tag_tells_builds_of_one_version_apart);
	RUN(a_newer_consul_lags_only_in_what_it_lacks);
	RUN(a_newer_consul_without_the_tag_may_have_acls);
	RUN(session_name_is_refused_from_any_caller);
	return (tap_done());
}
