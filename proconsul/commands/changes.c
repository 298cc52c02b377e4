/*
 * `changes`: prints the stream of changes, or runs a program for each change.
 * Nothing is read while the program runs, so the backlog stays on the servers.
 */
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <unistd.h>

#include "changes.h"
#include "common/model/api_types.h"
#include "common/model/change_input.h"
#include "proconsul/kv/kv.h"
#include "proconsul/lib/client_servers.h"
#include "proconsul/lib/files.h"
#include "proconsul/lib/handler.h"
#include "proconsul/lib/signals.h"
#include "proconsul/lib/terminal.h"

#define RETRY_FIRST_MS 100 /* doubles with each failure in a row */
#define RETRY_MAX_MS   3200
#define SILENCE_MAX    SECONDS(45) /* three heartbeats */

/* clang-format off */
OPTIONS_FLAGS(changes_options, CHANGES_OPTIONS, CLIENT_FLAGS, SERVER_FLAGS)
/* clang-format on */

struct follower {
	struct run *run;		       /* lent */
	const struct changes_options *options; /* lent */
	struct changes_reader reader;
	struct arena arena; /* of one run of the program, or one response */
	int signals;
	int retry_ms;
	bool is_over;
	int status; /* the exit status */
};

static void
fail(struct follower *f, const char *what)
{
	f->status = run_fail(f->run, "%s", what);
	f->is_over = true;
}

/* --- Passing changes on. --- */

/* Write without ever blocking, so that a full pipe does not delay a signal. */
static void
lines_print(struct follower *f, struct slice lines)
{
	struct pollfd fds[] = {
		{ .fd = STDOUT_FILENO, .events = POLLOUT },
		{ .fd = f->signals, .events = POLLIN },
	};
	ssize_t size;

	if (terminal_is_stdout()) {
		if (fwrite(lines.data, 1, lines.size, stdout) != lines.size)
			f->is_over = true;
		return;
	}
	while (lines.size > 0 && !f->is_over) {
		if (poll(fds, 2, -1) < 0 || fds[0].revents == 0) {
			f->is_over = signals_came(f->signals);
			continue;
		}
		size = write(STDOUT_FILENO, lines.data,
		    lines.size < PIPE_BUF ? lines.size : PIPE_BUF);
		if (size >= 0) {
			lines = slice_tail(lines, (size_t)size);
		} else if (errno == EPIPE) {
			f->is_over = true;
		} else if (errno != EAGAIN) {
			errno_put(&f->run->why, errno);
			fail(f, "Error printing changes");
		}
	}
}

/* Report a failed run, with the index that would tell its first line again. */
static void
handler_failed(struct follower *f, struct slice lines)
{
	struct slice line = slice_head(lines, slice_find(lines, '\n', 0));
	struct api_change first = {};
	uint64_t index = 0;

	if (run_parse_type(f->run, line, &api_change_type, &first) == ERR_OK &&
	    first.action.size > 0 && !first.is_initial)
		index = first.index - 1;
	fail(
	    f, run_printf(f->run,
		   "Error running the command (resume with -index=%" PRIu64 ")",
		   index));
}

static void
lines_handle(struct follower *f, struct slice lines)
{
	struct run *run = f->run;
	struct handler_plan plan = {
		.argc = run->argc,
		.argv = run->argv,
		.uses_shell = f->options->uses_shell,
	};

	while (lines.size > 0 && !f->is_over) {
		struct change_input input =
		    change_input_next(lines, f->options->is_batch, &f->arena);

		plan.variables = input.variables;
		if (handler_run(&plan, input.lines, f->signals, &f->is_over,
			&run->why) != ERR_OK)
			handler_failed(f, input.lines);
		lines = slice_tail(lines, input.lines.size);
		arena_reset(&f->arena);
	}
}

static void
lines_pass(struct follower *f)
{
	struct changes_reader *r = &f->reader;

	if (f->options->is_batch && r->is_in_state)
		return;
	if (f->run->argc == 0)
		lines_print(f, buf_slice(&r->lines));
	else
		lines_handle(f, buf_slice(&r->lines));
	buf_deinit(&r->lines);
}

/* --- One connection. --- */

static void
on_bytes(void *arg, struct slice bytes)
{
	buf_put_slice(arg, bytes);
}

static void
bytes_take(struct follower *f)
{
	struct buf why = {};
	struct buf *stall = &f->reader.stall;
	struct buf *withheld = &f->reader.withheld;
	bool was_stalled = stall->size > 0, was_withheld = withheld->size > 0;
	enum err err = changes_reader_read(&f->reader, &why);

	if (!was_stalled && stall->size > 0)
		say_log("WARN", "changes", "Stalled: %s", buf_text(stall));
	else if (was_stalled && stall->size == 0)
		say_log("INFO", "changes", "The stream of changes has resumed");
	if (!was_withheld && withheld->size > 0)
		say_log("WARN", "changes",
		    "Values that were replaced before this connection are "
		    "left out: %s",
		    buf_text(withheld));
	if (f->reader.kept_since.size > 0)
		say_log("WARN", "changes",
		    "The servers keep no changes from before %s",
		    buf_text(&f->reader.kept_since));
	buf_reset(&f->reader.kept_since);
	lines_pass(f);
	f->is_over |= f->reader.has_ended;
	if (err != ERR_OK) {
		buf_put_slice(&f->run->why, buf_slice(&why));
		fail(f, "Error following changes");
	}
	buf_deinit(&why);
}

/* Put the reason for the end of a call into run->why. Returns true if another
 * call may succeed. */
static bool
connection_end(struct follower *f, struct call *call)
{
	struct buf *why = &f->run->why;
	struct response response;
	enum err err;

	arena_reset(&f->arena);
	call_leave_server(call);
	if ((err = call_finish(call, &f->arena, &response, why)) != ERR_OK)
		return (err == ERR_IO);
	if (response.status == 200)
		buf_put_text(why, "the agent ended the stream");
	else if (response.status == 404)
		buf_put_text(why,
		    "the agent does not serve /v1/changes, because it "
		    "runs Consul");
	else
		response_why(&response, why);
	return (response.status == 200 || response.status == 429 ||
		response.status >= 500);
}

/* Give up a call that is still open. Returns true, since another may succeed.
 */
static bool
connection_leave(struct follower *f, struct call *call, const char *why)
{
	call_leave_server(call);
	call_cancel(call);
	buf_put_text(&f->run->why, why);
	return (true);
}

/* Follow one connection to its end, or until it stalls at a place from which
 * the stream can resume. Returns as connection_end() does. */
static bool
connection_follow(struct follower *f, const struct request *request)
{
	struct buf *received = &f->reader.received;
	struct client *client = f->run->client;
	struct call *call = client_start(client, request, on_bytes, received);
	struct instant until = instant_add(instant_now(), SILENCE_MAX);

	while (!f->is_over && instant_before(instant_now(), until)) {
		size_t before = received->size;

		if (call_is_done(call))
			return (connection_end(f, call));
		client_wait(client, f->signals, 1000);
		f->is_over = signals_came(f->signals);
		if (received->size == before)
			continue;
		bytes_take(f);
		if (f->reader.has_stalled && f->reader.last_id.size > 0)
			return (connection_leave(
			    f, call, "the stream has stalled"));
		if (f->reader.stall.size == 0)
			f->retry_ms = RETRY_FIRST_MS;
		until = instant_add(instant_now(), SILENCE_MAX);
	}
	return (connection_leave(
	    f, call, "timed out waiting for data from the agent"));
}

/* --- The command. --- */

/* Pause before the next connection. One warning serves a whole outage. */
static void
retry_wait(struct follower *f)
{
	struct pollfd signals = { .fd = f->signals, .events = POLLIN };

	if (f->retry_ms == RETRY_FIRST_MS)
		say_log("WARN", "changes", "Reconnecting: %s",
		    buf_text(&f->run->why));
	buf_reset(&f->run->why);
	poll(&signals, 1, f->retry_ms);
	f->is_over = signals_came(f->signals);
	if (f->retry_ms < RETRY_MAX_MS)
		f->retry_ms *= 2;
}

static void
request_make(
    const struct changes_options *o, struct arena *arena, struct request *r)
{
	request_init(r, arena, "GET", "/v1/changes");
	request_param(r, "progress", "");
	for (size_t i = 0; i < o->services.count; i++)
		request_param(r, "service", o->services.items[i]);
	for (size_t i = 0; i < o->nodes.count; i++)
		request_param(r, "node", o->nodes.items[i]);
	for (size_t i = 0; i < o->keys.count; i++)
		request_param(r, "key", kv_key_strip(o->keys.items[i]));
	for (size_t i = 0; i < o->prefixes.count; i++)
		request_param(r, "prefix", kv_key_strip(o->prefixes.items[i]));
	for (size_t i = 0; i < o->kinds.count; i++)
		request_param(r, "kind", o->kinds.items[i]);
	if (o->filter != NULL)
		request_param(r, "filter", o->filter);
	if (o->given.index)
		request_param_uint(r, "index", o->index);
	if (o->wants_initial)
		request_param(r, "initial", "");
	if (o->given.since) {
		request_param(r, "past", "");
		request_param(r, "writers", "");
	}
	if (o->wants_output)
		request_param(r, "output", "");
	if (o->client.is_stale)
		request_param(r, "stale", "");
}

/* Follow a new connection from the reader's place. The history is a parameter,
 * because Last-Event-ID has only the place. */
static bool
follow_once(struct follower *f)
{
	struct changes_reader *r = &f->reader;
	struct request request;
	struct arena arena;
	bool may_retry;

	arena_init(&arena);
	request_make(f->options, &arena, &request);
	if (r->last_id.size > 0)
		request.last_event_id =
		    arena_text(&arena, buf_slice(&r->last_id));
	if (r->history.size > 0)
		request_param(&request, "history", buf_text(&r->history));
	may_retry = connection_follow(f, &request);
	arena_deinit(&arena);
	return (may_retry);
}

static void
follow(struct follower *f)
{
	while (!f->is_over) {
		bool may_retry = follow_once(f);

		if (f->is_over)
			return;
		if (!may_retry || f->reader.last_id.size == 0 ||
		    !f->options->follows) {
			fail(f, "Error following changes");
			return;
		}
		changes_reader_cut(&f->reader);
		retry_wait(f);
	}
}

/* Returns 1 after printing what is wrong. */
static int
options_check(const struct run *run, const struct changes_options *o)
{
	if (o->given.index && o->wants_initial)
		return (say_error("Cannot specify both -index and -initial"));
	if (o->given.since && (o->given.index || o->wants_initial))
		return (
		    say_error("Cannot specify -since with -index or -initial"));
	if (o->given.since && o->since.ns <= 0)
		return (say_error("-since must be positive"));
	if (!o->follows && !o->given.since && !o->given.index &&
	    !o->wants_initial)
		return (say_error(
		    "-follow=false needs -since, -index or -initial"));
	if (o->history != NULL && !o->given.index)
		return (say_error("Cannot specify -history without -index"));
	if (o->is_batch && run->argc == 0)
		return (say_error("Cannot specify -batch without a command"));
	return (0);
}

/* Append the time so long ago in the form of a change's, which sorts as text. */
static void
time_ago_put(struct buf *out, struct duration ago)
{
	struct wall now = wall_now();
	int64_t ns = now.seconds * SECONDS(1).ns + now.ns;

	ns = ns > ago.ns ? ns - ago.ns : 0;
	wall_print((struct wall){ .seconds = ns / SECONDS(1).ns,
		       .ns = (int32_t)(ns % SECONDS(1).ns) },
	    3, out);
}

int
changes_work(struct run *run, const void *options)
{
	const struct changes_options *o = options;
	struct follower f = {
		.run = run,
		.options = o,
		.retry_ms = RETRY_FIRST_MS,
		.reader.is_in_state = o->wants_initial,
		.reader.ends_at_ready = !o->follows,
		.reader.wants_ready = run->argc == 0,
	};

	if (options_check(run, o) != 0 || !run_connect(run, &o->client))
		return (1);
	if (o->follows)
		client_count_as_reader(run->client);
	if (o->given.since)
		time_ago_put(&f.reader.begun, o->since);
	if (o->history != NULL)
		buf_put_text(&f.reader.history, o->history);
	f.signals = signals_open();
	arena_init(&f.arena);
	follow(&f);
	arena_deinit(&f.arena);
	changes_reader_deinit(&f.reader);
	return (f.status);
}

const struct command_spec changes_spec = {
	.usage = "changes [options] [command...]",
	.about =
	    "Prints each change to keys, services, checks and nodes as a line "
	    "of JSON, until it is interrupted. If a command is given, it is "
	    "run for each change and receives that line on its standard input. "
	    "After a lost connection, the stream resumes where it stopped.",
	.options = changes_options,
	.work = changes_work,
};
