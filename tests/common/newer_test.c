/* The table of what is newer than Consul 1.8.7, and newer fields of structs. */
#include <string.h>
#include <time.h>

#include "common/codec/newer.h"
#include "common/model/rpc_types.h"
#include "tests/lib/tap.h"

/* clang-format off */
#define INNER(F) F(STR, _, old, "Old", 0, 0) F(INT, _, young, "Young", 0, WIRE_NEWER)
#define OUTER(F) F(LIST, inner, all, "All", 0, 0) F(STR, _, shown, "Shown", 0, WIRE_OMITEMPTY)
#define LATEST(F) F(PTR, inner, part, "Part", 0, WIRE_ENVOY)
struct inner { INNER(TYPE_MEMBER) };
struct outer { OUTER(TYPE_MEMBER) };
struct latest { LATEST(TYPE_MEMBER) };
TYPE_DEFINE(inner, INNER, "Inner")
TYPE_DEFINE(outer, OUTER, "Outer")
TYPE_DEFINE(latest, LATEST, "Latest")
/* clang-format on */

static void
each_name_has_one_row_and_a_reason(void)
{
	const struct newer *row;

	for (size_t i = 0; (row = newer_row(i)) != NULL; i++) {
		CHECK(newer_find(row->area, row->owner,
			  slice_of_text(row->name)) == row);
		CHECK(row->fate == NEWER_BUILT || row->note[0] != '\0');
	}
}

/* Returns the CPU time for 2,000 lookups of an unknown key. */
static clock_t
lookup_time(bool tries_all_rows)
{
	const struct slice key = SLICE("Unknown");
	const struct newer *row;
	clock_t start = clock();

	for (int i = 0; i < 2000; i++) {
		CHECK(newer_find(NEWER_FIELD, "Session", key) == nullptr);
		for (size_t k = 0;
		    tries_all_rows && (row = newer_row(k)) != nullptr; k++)
			CHECK(row->area != NEWER_FIELD ||
			      !newer_is_spelling(key, row->name));
	}
	return (clock() - start);
}

static void
a_key_is_not_compared_with_the_rows_of_other_owners(void)
{
	clock_t slow = lookup_time(true);
	bool is_fast = false;

	for (int i = 0; i < 3 && !is_fast; i++)
		is_fast = 4 * lookup_time(false) < slow;
	CHECK(is_fast);
}

/*
 * All that is accepted without effect. A name belongs here only if no request
 * is allowed, and no secret shown, that Consul would refuse or hide because of
 * it. Otherwise its row must be REFUSED.
 */
static const struct {
	enum newer_area area;
	const char *owner, *name;
} harmless[] = {
	{ NEWER_KEY, "", "cloud" },
	{ NEWER_KEY, "", "enable_xds_load_balancing" },
	{ NEWER_KEY, "", "experiments" },
	{ NEWER_KEY, "", "license_path" },
	{ NEWER_KEY, "", "locality" },
	{ NEWER_KEY, "", "peering" },
	{ NEWER_KEY, "", "raft_boltdb" },
	{ NEWER_KEY, "", "raft_logstore" },
	{ NEWER_KEY, "", "read_replica" },
	{ NEWER_KEY, "", "reporting" },
	{ NEWER_KEY, "", "rpc" },
	{ NEWER_KEY, "", "server_rejoin_age_max" },
	{ NEWER_KEY, "", "use_streaming_backend" },
	{ NEWER_KEY, "", "xds" },
	{ NEWER_KEY, "http_config", "idle_timeout" },
	{ NEWER_KEY, "http_config", "max_header_bytes" },
	{ NEWER_KEY, "http_config", "read_header_timeout" },
	{ NEWER_KEY, "http_config", "read_timeout" },
	{ NEWER_KEY, "http_config", "write_timeout" },
	{ NEWER_KEY, "limits", "rpc_client_timeout" },
	{ NEWER_KEY, "performance", "enable_xds_load_balancing" },
	{ NEWER_KEY, "performance", "grpc_keepalive_interval" },
	{ NEWER_KEY, "performance", "grpc_keepalive_timeout" },
	{ NEWER_KEY, "telemetry", "certificate" },
	{ NEWER_KEY, "telemetry", "disable_compat_1.9" },
	{ NEWER_KEY, "telemetry", "disable_per_tenancy_usage_metrics" },
	{ NEWER_KEY, "telemetry", "enable_host_metrics" },
	{ NEWER_KEY, "telemetry", "retry_failed_connection" },
	{ NEWER_KEY, "ui_config", "dashboard_url_templates" },
	{ NEWER_KEY, "ui_config", "hcp_enabled" },
	{ NEWER_KEY, "ui_config", "metrics_provider" },
	{ NEWER_KEY, "ui_config", "metrics_provider_files" },
	{ NEWER_KEY, "ui_config", "metrics_provider_options_json" },
	{ NEWER_KEY, "ui_config", "metrics_proxy" },
	{ NEWER_KEY, "tls.https", "verify_outgoing" },
	{ NEWER_FIELD, "Node", "Locality" },
	{ NEWER_FIELD, "NodeService", "ContentHash" },
	{ NEWER_FIELD, "NodeService", "Datacenter" },
	{ NEWER_FIELD, "RegisterRequest", "Locality" },
	{ NEWER_HEADER, "", "X-Consul-KV-Warning" },
	{ NEWER_FIELD, "ACLReplicationStatus", "LastErrorMessage" },
	{ NEWER_FIELD, "ACLTemplatedPolicy", "TemplateID" },
	{ NEWER_RULE, "", "identity" },
	{ NEWER_RULE, "", "identity_prefix" },
};

static void
only_harmless_names_are_ignored(void)
{
	const size_t count = sizeof(harmless) / sizeof(harmless[0]);
	const struct newer *row;
	size_t ignored = 0;

	for (size_t i = 0; (row = newer_row(i)) != NULL; i++) {
		bool is_listed = false;

		for (size_t h = 0; h < count; h++)
			is_listed |=
			    harmless[h].area == row->area &&
			    strcmp(harmless[h].owner, row->owner) == 0 &&
			    strcmp(harmless[h].name, row->name) == 0;
		if (is_listed != (row->fate == NEWER_INERT))
			printf("# %s of \"%s\"\n", row->name, row->owner);
		CHECK(is_listed == (row->fate == NEWER_INERT));
		ignored += is_listed;
	}
	CHECK_EQ(ignored, count);
}

/* Without its JWT, the permission would allow more than its author meant. */
static void
a_permission_with_a_jwt_is_refused(void)
{
	const char *body = "{\"Permissions\":[{\"Action\":\"allow\","
			   "\"JWT\":{\"Providers\":[{\"Name\":\"a\"}]}}]}";
	struct intention intention = {};
	struct arena arena = {};
	char why[JSON_WHY_MAX] = "";
	struct json *tree;

	CHECK_EQ(
	    json_parse_all(slice_of_text(body), &arena, &tree, why), ERR_OK);
	CHECK_EQ(json_to_type(tree, JSON_API_LAX, &intention_type, &arena,
		     &intention, why),
	    ERR_INVALID);
	CHECK(strstr(why, "JWT (Consul 1.16) is not supported") != NULL);
	arena_deinit(&arena);
}

static enum err
register_read(const char *body, char why[JSON_WHY_MAX])
{
	struct register_request request = {};
	struct arena arena = {};
	struct json *tree;
	enum err err = json_parse_all(slice_of_text(body), &arena, &tree, why);

	if (err == ERR_OK)
		err = json_to_type(tree, JSON_API, &register_request_type,
		    &arena, &request, why);
	arena_deinit(&arena);
	return (err);
}

static void
a_field_that_asks_for_nothing_is_accepted(void)
{
	char why[JSON_WHY_MAX];

	CHECK_EQ(register_read("{\"partition\":\"\"}", why), ERR_OK);
	CHECK_EQ(register_read("{\"Partition\":\"default\"}", why), ERR_OK);
	CHECK_EQ(
	    register_read("{\"Partition\":{\"a\":[null,0]}}", why), ERR_OK);
	CHECK_EQ(register_read("{\"Partition\":\"x\"}", why), ERR_INVALID);
	CHECK(strstr(why, "Partition (Consul 1.11) is not supported") == why);
	CHECK_EQ(register_read("{\"Partitions\":\"\"}", why), ERR_INVALID);
	CHECK(strstr(why, "unknown field") != NULL);
}

static void
an_inert_row_is_told_once(void)
{
	const struct newer *row = newer_find(NEWER_KEY, "", SLICE("peering"));
	const struct json on = { .kind = JSON_BOOL, .boolean = true };

	CHECK(newer_next_ignored() == NULL);
	CHECK(newer_accept(row, &on, NULL));
	CHECK(newer_next_ignored() == row);
	CHECK(newer_accept(row, &on, NULL));
	CHECK(newer_next_ignored() == NULL);
}

static void
an_empty_newer_field_does_not_travel(void)
{
	struct inner one = {};
	struct outer all = { .all = { &one, 1 } }, back;
	struct arena arena = {};
	struct buf out = {};

	type_encode(&outer_type, &all, &out);
	CHECK(slice_is(buf_slice(&out), "\x81\xa3"
					"All"
					"\x91\x81\xa3"
					"Old"
					"\xa0"));
	all.shown = SLICE("x");
	CHECK_EQ(type_find_newer(&outer_type, &all, WIRE_NEWER).size, 0);
	one.young = 7;
	CHECK(
	    slice_is(type_find_newer(&outer_type, &all, WIRE_NEWER), "Young"));
	CHECK_EQ(type_find_newer(&outer_type, &all, WIRE_ENVOY).size, 0);
	buf_reset(&out);
	type_encode(&outer_type, &all, &out);
	CHECK_EQ(type_decode_all(&outer_type, buf_slice(&out), &arena, &back),
	    ERR_OK);
	CHECK(type_equal(&outer_type, &all, &back));
	buf_deinit(&out);
	arena_deinit(&arena);
}

static void
an_empty_struct_needs_no_release(void)
{
	struct inner one = {};
	const struct latest all = { &one };

	CHECK_EQ(type_find_newer(&latest_type, &all, WIRE_NEWER).size, 0);
	one.old = SLICE("x");
	CHECK(
	    slice_is(type_find_newer(&latest_type, &all, WIRE_NEWER), "Part"));
	CHECK(
	    slice_is(type_find_newer(&latest_type, &all, WIRE_ENVOY), "Part"));
}

int
main(void)
{
	RUN(each_name_has_one_row_and_a_reason);
	RUN(a_key_is_not_compared_with_the_rows_of_other_owners);
	RUN(only_harmless_names_are_ignored);
	RUN(a_permission_with_a_jwt_is_refused);
	RUN(a_field_that_asks_for_nothing_is_accepted);
	RUN(an_inert_row_is_told_once);
	RUN(an_empty_newer_field_does_not_travel);
	RUN(an_empty_struct_needs_no_release);
	return (tap_done());
}
