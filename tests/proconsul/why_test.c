/* `why` judges facts that are hard to bring about in a cluster. */
#include "proconsul/why/core/report.h"
#include "tests/lib/tap.h"

static struct arena arena;
static struct facts facts;
static struct node node;
static struct node_service service;
static struct check_service_node row;

/* An agent without ACLs, and one healthy instance of web on its node. */
static void
begin(const char *name, uint16_t type)
{
	arena_reset(&arena);
	node =
	    (struct node){ .node = SLICE("n1"), .address = SLICE("127.0.0.1") };
	service =
	    (struct node_service){ .id = SLICE("w1"), .service = SLICE("web") };
	row = (struct check_service_node){ .node = &node, .service = &service };
	facts = (struct facts){
		.now = { 100 },
		.agent = { .node = SLICE("n1"),
		    .datacenter = SLICE("dc1"),
		    .domain = SLICE("consul."),
		    .has_port = true,
		    .sees_agent = true },
		.argument = slice_of_text(name),
		.lookup = LOOKUP_DONE,
		.service = SLICE("web"),
		.rows = &row,
		.row_count = 1,
	};
	facts_set_name(&facts, &arena, type);
}

static void
acls_add(void)
{
	facts.agent.has_acls = facts.has_rights = true;
	facts.rights.sees_all_nodes = facts.rights.sees_all_services = true;
}

/* `cause` is that of the only finding, or NULL if there is none. */
static bool
tells(const char *verdict, const char *cause)
{
	struct report r = report_of(&facts, &arena);

	return (slice_is(r.verdict, verdict) &&
		r.findings.count == (cause != NULL) &&
		(cause == NULL || slice_is(r.findings.items[0].cause, cause)));
}

static void
test_an_agent_without_dns(void)
{
	begin("web", 0);
	CHECK(tells(VERDICT_FOUND, NULL));
	facts.agent.has_port = false;
	CHECK(tells(VERDICT_NOT_FOUND, "dns-off"));
}

static void
test_a_service_that_waits_for_the_servers(void)
{
	struct why_unsynced u = { .service_id = SLICE("w1"),
		.service = SLICE("Web") };

	begin("web", 0);
	facts.sync = (struct why_sync){ { &u, 1 } };
	CHECK(tells(VERDICT_FOUND, NULL));
	u.error = SLICE("No cluster leader");
	u.age = 40;
	CHECK(tells(VERDICT_FOUND, "sync-pending"));
	facts.row_count = 0;
	CHECK(tells(VERDICT_NOT_FOUND, "sync-pending"));
	CHECK(slice_is(report_of(&facts, &arena).findings.items[0].since,
	    "1970-01-01T00:01:00Z"));
	facts.lookup = LOOKUP_FAILED;
	CHECK(tells(VERDICT_UNKNOWN, "sync-pending"));
}

static void
test_rights_that_are_not_known(void)
{
	begin("web", 0);
	facts.agent.has_acls = true;
	CHECK(tells(VERDICT_UNKNOWN, NULL));
	acls_add();
	facts.rights.names_datacenters = true;
	CHECK(tells(VERDICT_FOUND, NULL));
	facts.question.datacenter = SLICE("dc2");
	CHECK(tells(VERDICT_UNKNOWN, NULL));
}

static void
test_rights_go_by_the_spelling_of_an_instance(void)
{
	struct slice denied = SLICE("web");

	begin("web", 0);
	acls_add();
	facts.rights.denied.services = (struct slice_list){ &denied, 1 };
	CHECK(tells(VERDICT_NOT_FOUND, "dns-token-service"));
	service.service = SLICE("Web");
	CHECK(tells(VERDICT_FOUND, NULL));
}

static void
test_hidden_nodes_may_have_instances(void)
{
	begin("web", 0);
	acls_add();
	facts.row_count = 0;
	CHECK(tells(VERDICT_NOT_FOUND, "not-registered"));
	facts.rights.sees_all_nodes = false;
	CHECK(tells(VERDICT_UNKNOWN, NULL));
}

static void
test_srv_needs_the_name_of_the_node(void)
{
	begin("_web._tcp.consul", 0);
	node.node = SLICE("n..1");
	CHECK(tells(VERDICT_NOT_FOUND, "name-unfit"));
	service.address = SLICE("127.0.0.2");
	CHECK(tells(VERDICT_FOUND, NULL));
}

static void
answer_set(const char *code, uint64_t records, uint64_t addresses)
{
	facts.dns = DNS_HAS_ANSWERED;
	facts.answer = (struct why_answer){ .code = slice_of_text(code),
		.records = records,
		.addresses = addresses };
}

static void
test_dns_has_the_last_word(void)
{
	begin("web", 0);
	answer_set("SERVFAIL", 0, 0);
	CHECK(tells(VERDICT_NOT_FOUND, "dns-fails"));
	answer_set("NXDOMAIN", 0, 0);
	CHECK(tells(VERDICT_NOT_FOUND, "dns-differs"));
	answer_set("NOERROR", 1, 1);
	CHECK(tells(VERDICT_FOUND, NULL));
	facts.row_count = 0;
	CHECK(slice_is(report_of(&facts, &arena).verdict, VERDICT_FOUND));
	CHECK(!report_of(&facts, &arena).findings.items[1].keeps_out);
	facts.lookup = LOOKUP_FAILED;
	facts.answer.is_stale = true;
	CHECK(tells(VERDICT_FOUND, "dns-stale"));
}

static void
test_what_only_dns_can_tell(void)
{
	begin("web", 0);
	facts.lacks_leader = true;
	CHECK(tells(VERDICT_UNKNOWN, "dns-stale"));
	begin("web", 0);
	facts.dns = DNS_IS_SILENT;
	CHECK(tells(VERDICT_UNKNOWN, NULL));
	begin("web", 0);
	service.address = SLICE("db.service.consul");
	CHECK(tells(VERDICT_UNKNOWN, "address-is-name"));
}

static void
test_aliases_outside_are_up_to_the_recursors(void)
{
	struct alias alias = { SLICE("db.example"),
		{ .code = SLICE("REFUSED") } };

	begin("web", 0);
	service.address = alias.name;
	facts.aliases = &alias;
	facts.alias_count = 1;
	answer_set("NOERROR", 1, 0);
	CHECK(tells(VERDICT_FOUND, "address-is-name"));
	alias.answer = (struct why_answer){ .code = SLICE("NXDOMAIN"),
		.has_recursors = true };
	CHECK(tells(VERDICT_NOT_FOUND, "address-unresolved"));
}

static void
test_conditions_of_proxies_that_name_the_service(void)
{
	struct slice texts[] = { SLICE("webshop-1 of webshop is left out"),
		SLICE("Envoy rejects db; for Web-sidecar-proxy") };

	begin("web", 0);
	facts.agent.omissions = (struct slice_list){ texts, 1 };
	CHECK(tells(VERDICT_FOUND, NULL));
	facts.agent.rejections = (struct slice_list){ texts, 2 };
	CHECK(tells(VERDICT_FOUND, "proxy-rejects"));
}

static void
test_near_names(void)
{
	struct slice all[] = { SLICE("billing-api"), SLICE("biling"),
		SLICE("Billing"), SLICE("db"), SLICE("iblilng"),
		SLICE("shipping"), SLICE("old-billing") };
	const struct slice_list list = { all, sizeof(all) / sizeof(*all) };
	struct slice_list near = names_near(&list, SLICE("billing"), &arena);

	CHECK(near.count == 3 && slice_is(near.items[0], "biling") &&
	      slice_is(near.items[1], "iblilng") &&
	      slice_is(near.items[2], "billing-api"));
	CHECK_EQ(names_near(&list, SLICE("mq"), &arena).count, 0);
}

static void
test_checks_that_nobody_runs(void)
{
	struct health_check checks[2] = {
		{ .check_id = SLICE("ping"), .status = SLICE("passing") },
		{ .check_id = SLICE("serfHealth"), .status = SLICE("passing") },
	};
	struct pair external = { SLICE("external-node"), SLICE("true") };

	begin("web", 0);
	row.checks.items = checks;
	row.checks.count = 1;
	checks[0].type = SLICE("session");
	checks[0].definition.session_name = SLICE("leader");
	CHECK(tells(VERDICT_FOUND, NULL));
	checks[0].type = SLICE("");
	checks[0].definition.tcp = SLICE("db:1");
	CHECK(tells(VERDICT_FOUND, "check-not-run"));
	row.checks.count = 2;
	CHECK(tells(VERDICT_FOUND, NULL));
	checks[1].check_id = SLICE("clusterHealth");
	CHECK(tells(VERDICT_FOUND, "check-not-run"));
	node.node = SLICE("shared-services");
	CHECK(tells(VERDICT_FOUND, NULL));
	node.node = SLICE("shared-services.192.0.2.7");
	CHECK(tells(VERDICT_FOUND, NULL));
	row.checks.count = 1;
	node.meta = (struct pair_list){ &external, 1 };
	CHECK(tells(VERDICT_FOUND, "check-not-run"));
	checks[0].output = SLICE("TCP connect db:1: Success");
	CHECK(tells(VERDICT_FOUND, NULL));
}

static void
test_copies_count_only_at_servers(void)
{
	struct node other = { .node = SLICE("n2"), .address = SLICE("::1") };
	struct slice servers[] = { SLICE("n1"), SLICE("n2") };
	struct check_service_node rows[2];

	begin("web", 0);
	rows[0] = rows[1] = row;
	rows[1].node = &other;
	facts.rows = rows;
	facts.row_count = 2;
	facts.unshared_servers = (struct slice_list){ servers, 2 };
	service.address = SLICE("127.0.0.1");
	CHECK(tells(VERDICT_FOUND, NULL));
	service.address = SLICE("192.0.2.7");
	CHECK(tells(VERDICT_FOUND, "instance-copies"));
	facts.unshared_servers.count = 1;
	CHECK(tells(VERDICT_FOUND, NULL));
}

static void
test_the_servers_tell_what_is_not_shared(void)
{
	struct why_unshared told = { .node = SLICE("n1"),
		.service_id = SLICE("w1"),
		.text = SLICE("no address"),
		.advice = SLICE("Give it one.") };
	struct slice silent = SLICE("n2");
	struct finding found;

	begin("web", 0);
	facts.sharing = (struct why_sharing){ { &told, 1 }, { &silent, 1 } };
	CHECK(tells(VERDICT_FOUND, "not-shared"));
	found = report_of(&facts, &arena).findings.items[0];
	CHECK(!found.keeps_out && slice_equal(found.advice, told.advice));
	CHECK(slice_starts_with(found.text, SLICE("w1 on n1: ")));
	CHECK(slice_ends_with(found.text, SLICE("it has no address")));
	CHECK_EQ(report_of(&facts, &arena).unknown.count, 0);
	told.node = silent;
	CHECK(tells(VERDICT_FOUND, NULL));
	silent = node.node;
	CHECK_EQ(report_of(&facts, &arena).unknown.count, 1);
}

/* Returns whether a critical check of an instance at 192.0.2.7 has this cause,
 * and an advice with this end. */
static bool
advises(const char *node_name, const char *id, const char *check_id,
    const char *cause, const char *end)
{
	struct health_check check = { .check_id = slice_of_text(check_id),
		.status = SLICE("critical") };
	struct report r;

	begin("web", 0);
	node.node = slice_of_text(node_name);
	service.id = slice_of_text(id);
	service.address = SLICE("192.0.2.7");
	row.checks.items = &check;
	row.checks.count = 1;
	r = report_of(&facts, &arena);
	row.checks.count = 0;
	return (
	    r.findings.count == 1 &&
	    slice_is(r.findings.items[0].cause, cause) &&
	    slice_ends_with(r.findings.items[0].advice, slice_of_text(end)));
}

static void
test_advice_names_a_shared_instance_for_any_machine(void)
{
	const char *own = "shared-services.192.0.2.7";

	CHECK(advises(
	    own, "w", "_port_taken:w", "port-taken", " -id=w@192.0.2.7"));
	CHECK(advises("n1", "w", "_port_taken:w", "check-critical", ""));
	CHECK(advises(own, "w@blue", "_service_maintenance:w",
	    "service-maintenance", " -service=w@blue@192.0.2.7"));
	CHECK(
	    advises("shared-services", "w@192.0.2.7", "_service_maintenance:w",
		"service-maintenance", " -service=w@192.0.2.7"));
	CHECK(advises("n1", "w", "_service_maintenance:w",
	    "service-maintenance", " -service=w"));
}

int
main(void)
{
	RUN(test_an_agent_without_dns);
	RUN(test_a_service_that_waits_for_the_servers);
	RUN(test_rights_that_are_not_known);
	RUN(test_rights_go_by_the_spelling_of_an_instance);
	RUN(test_hidden_nodes_may_have_instances);
	RUN(test_srv_needs_the_name_of_the_node);
	RUN(test_dns_has_the_last_word);
	RUN(test_what_only_dns_can_tell);
	RUN(test_aliases_outside_are_up_to_the_recursors);
	RUN(test_conditions_of_proxies_that_name_the_service);
	RUN(test_near_names);
	RUN(test_checks_that_nobody_runs);
	RUN(test_copies_count_only_at_servers);
	RUN(test_the_servers_tell_what_is_not_shared);
	RUN(test_advice_names_a_shared_instance_for_any_machine);
	arena_deinit(&arena);
	return (tap_done());
}
