/* Which servers lag, by their gossip tags, and what is refused for them. */
#include "catalogd/catalogd.h"
#include "catalogd/cluster/acl_mode.h"
#include "catalogd/cluster/older_servers.h"
#include "catalogd/core/sharing/shared_rows.h"
#include "common/model/member_status.h"
#include "common/model/mesh/entry_types.h"
#include "common/model/serf_types.h"
#include "common/model/traffic_mark_types.h"
#include "tests/lib/tap.h"

#define T(text) slice_of_text(text)
#define CONSUL	"1.8.7:f2b7"
#define OLD	"1.8.7:1.8.7+19.3.0"

static struct older_servers all;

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

	older_servers_member(
	    &all, &m, slice_find(m.name, '.', 0) != SIZE_MAX, "dc1");
}

static void
report(const char *name, const char *role, const char *dc, const char *build,
    enum member_status status)
{
	report_level(name, role, dc, build, NULL, status);
}

static void
report_ours(const char *name, const char *dc)
{
	report_level(
	    name, "consul", dc, "1.8.7:1.8.7+19.4.0", "23", MEMBER_ALIVE);
}

static bool
are(const char *datacenter, const char *names)
{
	struct slice dc = T(datacenter);
	struct buf out = {};
	bool has_any = older_servers_name(
	    &all, LEVEL_BASE, dc.size > 0 ? &dc : NULL, &out);
	bool is_right =
	    slice_is(buf_slice(&out), names) && has_any == (out.size > 0);

	buf_deinit(&out);
	return (is_right);
}

static void
a_server_lags_until_it_is_upgraded_or_has_left(void)
{
	report("client", "node", "dc1", "1.8.7:", MEMBER_ALIVE);
	report_ours("new", "dc1");
	report_level("future", "consul", "dc1", "1.8.7:1.8.7+30.0.0", "25",
	    MEMBER_ALIVE);
	CHECK(are("", ""));
	report("a", "consul", "dc1", CONSUL, MEMBER_ALIVE);
	report("a.dc1", "consul", "dc1", CONSUL, MEMBER_ALIVE);
	report("b", "consul", "dc1", CONSUL, MEMBER_FAILED);
	report("c.dc2", "consul", "dc2", "1.8.7:", MEMBER_ALIVE);
	CHECK(are("dc1", "b, a"));
	CHECK(are("dc2", "c.dc2"));
	CHECK(are("", "c.dc2, b, a"));
	report_ours("a", "dc1");
	report_ours("a.dc1", "dc1");
	report("b", "consul", "dc1", CONSUL, MEMBER_LEFT);
	report("c.dc2", "consul", "dc2", "1.8.7:", MEMBER_NONE);
	CHECK(are("", ""));
}

static void
a_server_that_is_too_old_lags_only_in_another_datacenter(void)
{
	struct arena arena = {};
	struct pair_list found;

	report_level("old", "consul", "dc1", OLD, "22", MEMBER_ALIVE);
	report_level("old.dc1", "consul", "dc1", OLD, "22", MEMBER_ALIVE);
	report("untagged", "consul", "dc1", "1.8.7:1.8.7+11", MEMBER_ALIVE);
	CHECK(are("", ""));
	report_level("old.dc2", "consul", "dc2", OLD, "22", MEMBER_ALIVE);
	CHECK(are("", "old.dc2"));
	found = older_servers_too_old(&all, &arena);
	CHECK(found.count == 1 && slice_is(found.items[0].key, "old.dc2") &&
	      slice_is(found.items[0].value, "19.3.0"));
	report_level("old.dc2", "consul", "dc2", OLD, "22", MEMBER_FAILED);
	CHECK(are("", "old.dc2"));
	CHECK_EQ(older_servers_too_old(&all, &arena).count, 0);
	report_ours("old.dc2", "dc2");
	CHECK(are("", ""));
	arena_deinit(&arena);
}

/* Returns whether a user's request for dc1 gets this refusal; "" for none. */
static bool
gets(enum method method, const void *request, const char *expected)
{
	struct buf why = {};
	bool is_refused = older_servers_refuse_request(
	    &all, method, request, true, T("dc1"), &why);
	bool is_right =
	    slice_is(buf_slice(&why), expected) && is_refused == (why.size > 0);

	if (!is_right)
		printf("# refused with: %s\n", buf_text(&why));
	buf_deinit(&why);
	return (is_right);
}

#define NEEDS(names) " needs proconsul on all servers; upgrade " names

static void
names_and_oidc_wait_only_for_the_servers_that_store_them(void)
{
	const struct acl_write global = { .object.token.name = T("ann") };
	const struct acl_write local = { .object.token = { .name = T("ann"),
					     .local = true } };
	const struct acl_write format = {
		.object.auth_method.token_name_format = T("x")
	};
	const struct acl_write oidc = { .object.auth_method.type = T("oidc") };
	const struct acl_write jwt = { .object.auth_method.type = T("jwt") };

	report("old", "consul", "dc3", CONSUL, MEMBER_ALIVE);
	CHECK(gets(
	    METHOD_ACL_TokenSet, &global, "a token with a Name" NEEDS("old")));
	CHECK(gets(METHOD_ACL_TokenSet, &local, ""));
	CHECK(gets(METHOD_ACL_AuthMethodSet, &format, ""));
	CHECK(gets(METHOD_ACL_AuthMethodSet, &oidc, ""));
	report("old", "consul", "dc1", CONSUL, MEMBER_ALIVE);
	CHECK(gets(
	    METHOD_ACL_TokenSet, &local, "a token with a Name" NEEDS("old")));
	CHECK(gets(
	    METHOD_ACL_AuthMethodSet, &format, "TokenNameFormat" NEEDS("old")));
	CHECK(gets(METHOD_ACL_AuthMethodSet, &oidc,
	    "an auth method of type oidc" NEEDS("old")));
	CHECK(gets(METHOD_ACL_AuthMethodSet, &jwt, ""));
	report_level("old", "consul", "dc1", "1.22.0:", NULL, MEMBER_ALIVE);
	CHECK(gets(METHOD_ACL_TokenSet, &global, ""));
	CHECK(gets(METHOD_ACL_AuthMethodSet, &format, ""));
	CHECK(gets(METHOD_ACL_AuthMethodSet, &oidc,
	    "an auth method of type oidc is not supported by Consul 1.22.0, "
	    "which old runs"));
	report("old", "consul", "dc1", CONSUL, MEMBER_LEFT);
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
	const struct traffic_mark_request out = { .is_enabled = true };

	report("c.dc2", "consul", "dc2", CONSUL, MEMBER_ALIVE);
	CHECK(gets(METHOD_ConfigEntry_Apply, &mesh, "mesh" NEEDS("c.dc2")));
	CHECK(gets(METHOD_Intention_Apply, &exact,
	    "writing to intentions/exact" NEEDS("c.dc2")));
	CHECK(gets(
	    METHOD_ACL_PolicySet, &policy, "The rule mesh" NEEDS("c.dc2")));
	CHECK(gets(METHOD_ACL_PolicySet, &old, ""));
	CHECK(gets(METHOD_ConfigEntry_Get, &read, ""));
	CHECK(gets(METHOD_Catalog_Withdraw, &out, ""));
	report_ours("c.dc2", "dc2");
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
	struct traffic_mark_request mark = { .is_enabled = true };
	struct buf why = {};

	CHECK(gets(METHOD_Txn_Read, &txn, ""));
	report("a", "consul", "dc1", CONSUL, MEMBER_ALIVE);
	CHECK(gets(METHOD_Catalog_Withdraw, &mark,
	    "taking an instance out of traffic" NEEDS("a")));
	mark.is_enabled = false;
	CHECK(gets(METHOD_Catalog_Withdraw, &mark, ""));
	CHECK(gets(METHOD_Txn_Read, &txn, "get-or-empty" NEEDS("a")));
	CHECK(gets(METHOD_Catalog_Register, &socket, "SocketPath" NEEDS("a")));
	CHECK(!older_servers_refuse_request(
	    &all, METHOD_Catalog_Register, &socket, false, T("dc1"), &why));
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
	const struct traffic_mark_request out = { .is_enabled = true };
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
	struct buf why = {};

	report("a", "consul", "dc1", CONSUL, MEMBER_ALIVE);
	CHECK(older_servers_refuse_request(
	    &all, METHOD_Catalog_Register, &r, false, T("dc1"), &why));
	CHECK(slice_is(buf_slice(&why), "SessionName" NEEDS("a")));
	report_ours("a", "dc1");
	CHECK(gets(METHOD_Catalog_Register, &r, ""));
	report("later", "consul", "dc1", "1.14.3:bd257019", MEMBER_ALIVE);
	CHECK(gets(METHOD_Catalog_Register, &r, "SessionName" LACKS));
	buf_deinit(&why);
}

static void
the_previous_release_may_join_until_machines_get_nodes(void)
{
	struct pair tags[] = { { T("role"), T("consul") },
		{ T("build"), T("1.8.7:1.8.7+19.4.0") },
		{ T("level"), T("23") } };
	const struct serf_member m = { .name = T("a"),
		.tags = { tags, COUNT_OF(tags) },
		.status = MEMBER_ALIVE };
	struct shared_record record = { .kind = SHARED_OF_NODE,
		.has_replicas = true };
	static struct catalogd c;
	struct buf why = {};
	struct state state;

	state_init(&state);
	c.state = &state;
	sharing_record_put(&state, &record);
	sharing_record_put(
	    &state, &(struct shared_record){ .kind = SHARED_OF_SERVICE,
			.id = T("w@10.0.0.1"),
			.server = T("a"),
			.given_id = T("w"),
			.owner = T("10.0.0.1") });
	CHECK(!older_servers_refuse_server(&c, &m, &why));
	record.has_nodes = true;
	sharing_record_put(&state, &record);
	CHECK(older_servers_refuse_server(&c, &m, &why));
	CHECK(slice_is(buf_slice(&why),
	    "the cluster's data contains a node for each machine of shared "
	    "services, which needs this release of proconsul; upgrade a"));
	buf_deinit(&why);
	state_deinit(&state);
	c.state = nullptr;
}

int
main(void)
{
	RUN(names_and_oidc_wait_only_for_the_servers_that_store_them);
	RUN(a_server_lags_until_it_is_upgraded_or_has_left);
	RUN(a_server_that_is_too_old_lags_only_in_another_datacenter);
	RUN(only_replicated_writes_wait_for_other_datacenters);
	RUN(a_request_needs_the_level_of_its_row);
	RUN(a_newer_consul_lags_only_in_what_it_lacks);
	RUN(a_newer_consul_without_the_tag_may_have_acls);
	RUN(session_name_is_refused_from_any_caller);
	RUN(the_previous_release_may_join_until_machines_get_nodes);
	return (tap_done());
}
