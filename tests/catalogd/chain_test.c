/*
 * Circles and limits of discovery chains. tests/compat/chain.py compares the
 * rest with Consul.
 */
#include "catalogd/core/mesh/chain.h"
#include "catalogd/core/mesh/entries.h"
#include "common/model/mesh/entry.h"
#include "tests/lib/tap.h"

static struct state state;
static struct arena arena;

/* Write an entry, given as JSON with single quotes. Returns the error, or "".
 */
static const char *
put(struct slice quoted)
{
	struct config_entry_request r = { .op = SLICE("upsert") };
	char *text = arena_text(&arena, quoted), why[JSON_WHY_MAX];
	struct json *tree;
	bool is_done;

	for (char *at = text; (at = strchr(at, '\'')) != NULL;)
		*at = '"';
	state_begin(&state, state.index + 1);
	if (json_parse_all(slice_of_text(text), &arena, &tree, why) != ERR_OK ||
	    entry_from_json(tree, &arena, &r.entry, &state.why) != ERR_OK)
		abort();
	return (entries_apply(&state, &r, &is_done) == ERR_OK
		    ? ""
		    : buf_text(&state.why));
}

static const char *
split(int name, int left, int right)
{
	return (put(arena_printf(&arena,
	    "{'Kind':'service-splitter','Name':'s%d','Splits':["
	    "{'Weight':50,'Service':'s%d'},{'Weight':50,'Service':'s%d'}]}",
	    name, left, right)));
}

static const char *
redirect(int name, int to)
{
	return (put(arena_printf(&arena,
	    "{'Kind':'service-resolver','Name':'r%d',"
	    "'Redirect':{'Service':'r%d'}}",
	    name, to)));
}

static void
test_splitters_need_http(void)
{
	CHECK(strstr(split(1, 1, 2), "does not permit advanced routing"));
	CHECK(*put(SLICE("{'Kind':'proxy-defaults','Name':'global',"
			 "'Config':{'protocol':'http'}}")) == '\0');
	CHECK(*split(1, 1, 2) == '\0');
}

static void
test_circles_are_named(void)
{
	CHECK(*split(3, 3, 4) == '\0');
	CHECK(strstr(split(4, 4, 3),
	    "[splitter:s4.default -> splitter:s3.default -> "
	    "splitter:s4.default]"));
	CHECK(*redirect(1, 2) == '\0');
	CHECK(strstr(redirect(2, 1),
	    "[r2.default.dc1 -> r1.default.dc1 -> r2.default.dc1]"));
}

static void
test_depth_is_limited(void)
{
	int n = 100;

	for (; n < 100 + CHAIN_DEPTH_MAX; n++)
		CHECK(*split(n, n, n - 1) == '\0');
	CHECK(strstr(split(n, n, n - 1), "too many nested splitters"));
}

/* The splits of these splitters grow like Fibonacci's numbers. */
static void
test_size_is_limited(void)
{
	int n = 200;

	while (n < 230 && *split(n, n - 1, n - 2) == '\0')
		n++;
	CHECK(n > 215);
	CHECK(strstr(buf_text(&state.why), "too many routes, splits"));
}

static void
test_large_chain_leaves_the_event_loop(void)
{
	const struct chain_source source = { .state = &state };
	const struct chain_request q = { .name = SLICE("s215") };
	struct chain chain;
	size_t budget = 1024;

	CHECK_EQ(
	    chain_compile(&source, &q, &arena, &chain, &state.why), ERR_OK);
	state.budget = &budget;
	CHECK(chain_compile(&source, &q, &arena, &chain, &state.why) != ERR_OK);
	CHECK(state_is_over_budget(&state));
	state.budget = NULL;
}

int
main(void)
{
	state_init(&state);
	arena_init(&arena);
	RUN(test_splitters_need_http);
	RUN(test_circles_are_named);
	RUN(test_depth_is_limited);
	RUN(test_size_is_limited);
	RUN(test_large_chain_leaves_the_event_loop);
	arena_deinit(&arena);
	state_deinit(&state);
	return (tap_done());
}
