/* The table of what is newer than Consul 1.8.7, and newer fields of structs. */
#include <string.h>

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

static enum err
register_read(const char *body, char why[JSON_WHY_MAX])
{
	struct register_request request = { 0 };
	struct arena arena = { 0 };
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
	struct inner one = { 0 };
	struct outer all = { .all = { &one, 1 } }, back;
	struct arena arena = { 0 };
	struct buf out = { 0 };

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
	struct inner one = { 0 };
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
	RUN(a_field_that_asks_for_nothing_is_accepted);
	RUN(an_inert_row_is_told_once);
	RUN(an_empty_newer_field_does_not_travel);
	RUN(an_empty_struct_needs_no_release);
	return (tap_done());
}
