/* The names of machines' nodes, IDs with an address, and healthd's keys. */
#include "common/model/shared_node.h"
#include "tests/lib/tap.h"

#define TEXT(text) slice_of_text(text)

static void
a_node_is_named_by_the_usual_spelling(void)
{
	static const char *const cases[][2] = {
		{ "10.0.4.7", "shared-services.10.0.4.7" },
		{ "::ffff:10.0.4.7", "shared-services.10.0.4.7" },
		{ "FD00:0::7", "shared-services.fd00--7" },
		{ "Pod-0.Example", "shared-services.pod-0.example" },
		{ "a/b", "shared-services.a-b" },
	};
	struct arena arena = {};

	for (size_t i = 0; i < COUNT_OF(cases); i++) {
		struct slice node = shared_node_of(&arena, TEXT(cases[i][0]));

		CHECK(slice_is(node, cases[i][1]));
		CHECK(shared_node_is_of_machine(node));
	}
	CHECK(shared_node_is_any(TEXT("Shared-Services")));
	CHECK(!shared_node_is_of_machine(SHARED_NODE));
	CHECK(!shared_node_is_any(TEXT("shared-services2")));
	arena_deinit(&arena);
}

static bool
has(const char *id, const char *address)
{
	return (shared_id_has_address(TEXT(id), TEXT(address)));
}

static void
an_id_has_only_a_whole_address(void)
{
	CHECK(has("web-10.0.4.7", "10.0.4.7") && has("10.0.4.7", "10.0.4.7"));
	CHECK(has("web-10-0-4-7-8080", "10.0.4.7"));
	CHECK(has("web-fd00--7", "fd00::7"));
	CHECK(has("web-a-example-80", "A.example"));
	CHECK(!has("web-10.0.4.77", "10.0.4.7"));
	CHECK(!has("web-110.0.4.7", "10.0.4.7"));
	CHECK(!has("web-8080", "web") && !has("web", ""));
}

static void
a_key_gives_its_node_and_id_back(void)
{
	static const char *const cases[][2] = {
		{ "shared-services", "web" },
		{ "shared-services", "a/b" },
		{ "shared-services", "shared-services.10.0.4.7/web" },
		{ "shared-services", "shared-services/web" },
		{ "shared-services.10.0.4.7", "a/b" },
	};
	struct arena arena = {};

	for (size_t i = 0; i < COUNT_OF(cases); i++) {
		struct slice key =
		    shared_key_of(&arena, TEXT(cases[i][0]), TEXT(cases[i][1]));

		CHECK(slice_is(shared_key_split(&key), cases[i][0]));
		CHECK(slice_is(key, cases[i][1]));
	}
	arena_deinit(&arena);
}

int
main(void)
{
	RUN(a_node_is_named_by_the_usual_spelling);
	RUN(an_id_has_only_a_whole_address);
	RUN(a_key_gives_its_node_and_id_back);
	return (tap_done());
}
