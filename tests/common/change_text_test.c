/* The text of a stream of changes, and where a client may resume it. */
#include "common/data/change_text.h"
#include "tests/lib/tap.h"

static bool is_ready;

static bool
gives(enum change_format format, const struct changes_reply *reply,
    const char *wanted)
{
	struct buf text = { 0 };
	bool is_equal;

	change_text_reply(&text, format, reply, &is_ready);
	is_equal = slice_is(buf_slice(&text), wanted);
	buf_deinit(&text);
	return (is_equal);
}

static void
test_ready_comes_once(void)
{
	struct changes_reply reply = { .meta.index = 7 };

	is_ready = false;
	CHECK(gives(CHANGE_LINES, &reply, ""));
	reply.is_current = true;
	CHECK(
	    gives(CHANGE_LINES, &reply, "{\"Kind\":\"ready\",\"Index\":7}\n"));
	CHECK(gives(CHANGE_LINES, &reply, ""));
}

static void
test_id_ends_a_write(void)
{
	struct change_line line = {
		.index = 7, .kind = SLICE("kv"), .json = SLICE("{}")
	};
	struct changes_reply reply = { .lines = { &line, 1 } };

	CHECK(gives(CHANGE_LINES, &reply, "{}\n"));
	CHECK(gives(CHANGE_EVENTS, &reply, "id: 7\nevent: kv\ndata: {}\n\n"));
	line.has_more = true;
	CHECK(gives(CHANGE_EVENTS, &reply, "event: kv\ndata: {}\n\n"));
}

static void
test_reset_lasts_until_ready(void)
{
	struct change_line line = {
		.index = 7, .kind = SLICE("kv"), .json = SLICE("{}")
	};
	struct changes_reply first = { .reset = SLICE("a\nb"),
		.is_initial = true,
		.is_partial = true,
		.meta.index = 7 };
	struct changes_reply last = {
		.lines = { &line, 1 }, .is_initial = true, .meta.index = 7
	};

	is_ready = true;
	CHECK(gives(CHANGE_EVENTS, &first,
	    "id: 0\nevent: reset\n"
	    "data: {\"Kind\":\"reset\",\"Index\":7,\"Reason\":\"a\\nb\"}\n\n"));
	CHECK(gives(CHANGE_EVENTS, &last,
	    "id: 0\nevent: kv\ndata: {}\n\n"
	    "id: 7\nevent: ready\ndata: {\"Kind\":\"ready\",\"Index\":7}\n\n"));
}

int
main(void)
{
	RUN(test_ready_comes_once);
	RUN(test_id_ends_a_write);
	RUN(test_reset_lasts_until_ready);
	return (tap_done());
}
