/*
 * `watch`: prints the agent's answer to one request or, with a program, runs
 * that program now and each time the answer changes.
 *
 * Source  hashicorp/consul/api/watch, as observed: types and their parameters,
 *         retries, and what counts as a change
 */
#include "changes.h"
#include "common/ipc/pace.h"
#include "common/model/api_types.h"
#include "proconsul/lib/client_servers.h"
#include "proconsul/lib/command.h"
#include "proconsul/lib/handler.h"
#include "proconsul/lib/signals.h"
#include "watch.h"

static const struct pace_rules rules = PACE_OF_WATCHES;

/* clang-format off */
OPTIONS_FLAGS(watch_options, WATCH_OPTIONS, CLIENT_FLAGS, SERVER_FLAGS)
/* clang-format on */

struct watch {
	struct run *run;
	const struct watch_options *options;
	const struct watch_type *type;
	struct arena arena; /* of one round */
	struct buf last;    /* JSON of the last answer shown */
	bool has_last;
	struct pace pace;
	struct instant next; /* no query begins before */
	int signals;
	bool is_stopped; /* asked to end by a signal */
};

/* Wait until a call is done, time is up, or a signal asks us to stop. */
static void
watch_wait(struct watch *w, const struct call *call, struct instant until)
{
	struct duration left;
	int timeout_ms;

	while (!w->is_stopped && (call == NULL || !call_is_done(call)) &&
	       instant_before(instant_now(), until)) {
		left = instant_since(until, instant_now());
		timeout_ms = left.ns < SECONDS(1).ns
				 ? (int)(left.ns / 1000000) + 1
				 : 1000;
		client_wait(w->run->client, w->signals, timeout_ms);
		w->is_stopped = signals_came(w->signals);
	}
}

static bool
has_ordered_index(const struct watch *w)
{
	return (w->pace.index != 0 && !w->type->is_unordered);
}

/* Get one answer; blocks until the index changes. ERR_TIMEOUT if a signal
 * came. */
static enum err
watch_ask(struct watch *w, struct response *response)
{
	struct request request;
	struct call *call;
	enum err err;

	watch_wait(w, NULL, w->next);
	if (w->is_stopped)
		return (ERR_TIMEOUT);
	w->pace.asked_at = instant_now();
	arena_reset(&w->arena);
	err = watch_request(
	    w->type, w->options, &w->arena, &request, &w->run->why);
	if (err != ERR_OK)
		return (err);
	request_param_unless_empty(&request, "filter", w->options->filter);
	if (w->options->client.is_stale)
		request_param(&request, "stale", "");
	if (w->pace.index != 0)
		request_param_uint(&request, "index", w->pace.index);
	request.may_repeat = !has_ordered_index(w);
	call = client_start(w->run->client, &request, NULL, NULL);
	watch_wait(w, call, INSTANT_NEVER);
	if (w->is_stopped) {
		call_cancel(call);
		return (ERR_TIMEOUT);
	}
	err = call_finish(call, &w->arena, response, &w->run->why);
	if (err == ERR_OK && response->status != 200 &&
	    !(response->status == 404 && w->type->has_none)) {
		if (w->type->has_none) /* Consul's kv.Get omits the body */
			response_why_short(response, &w->run->why);
		else
			response_why(response, &w->run->why);
		err = ERR_REFUSED;
	}
	return (err);
}

/* The answer as the client library prints it. */
static enum err
watch_print(struct watch *w, const struct response *response, struct buf *json)
{
	char why[JSON_WHY_MAX];
	struct json *tree;
	enum err err;

	if (response->status == 404) {
		buf_put_text(json, "null");
		return (ERR_OK);
	}
	err = json_parse(response->body, &w->arena, &tree, NULL, why);
	if (err == ERR_OK)
		err = watch_render(
		    w->type, tree, w->pace.index, &w->arena, json, why);
	if (err != ERR_OK)
		buf_put_text(&w->run->why, why);
	return (err);
}

/* Say what went wrong, and put off the next try. */
static void
watch_fail(struct watch *w)
{
	struct duration pause = pace_fail(&w->pace, &rules, 0);
	struct buf text = {};

	duration_print(pause, &text);
	say_log("ERROR", "watch.watch",
	    "Watch errored: type=%s error=\"%s\" retry=%s", w->type->name,
	    buf_text(&w->run->why), buf_text(&text));
	buf_deinit(&text);
	buf_reset(&w->run->why);
	w->next = instant_add(instant_now(), pause);
}

/* Run the program and wait for it. Prints an error and returns false if it
 * fails. */
static bool
watch_handle(struct watch *w, struct buf *json, uint64_t index)
{
	struct slice variable =
	    arena_printf(&w->arena, "CONSUL_INDEX=%" PRIu64, index);
	struct handler_plan plan = {
		.argc = w->run->argc,
		.argv = w->run->argv,
		.uses_shell = w->options->uses_shell,
		.variables = { .items = &variable, .count = 1 },
	};
	enum err err;

	buf_put_u8(json, '\n');
	err = handler_run(
	    &plan, buf_slice(json), w->signals, &w->is_stopped, &w->run->why);
	if (err != ERR_OK)
		run_fail(w->run, "Error %s handler",
		    err == ERR_IO ? "starting" : "executing");
	return (err == ERR_OK);
}

static void
print_once(const struct buf *json)
{
	struct buf pretty = {};

	json_pretty(buf_slice(json), 4, &pretty);
	puts(buf_text(&pretty));
	buf_deinit(&pretty);
}

/* Handle one answer; true to go on. */
static bool
watch_round(struct watch *w, int *status)
{
	struct response response;
	struct buf json = {};
	bool is_new, goes_on = true;
	enum err err;

	err = watch_ask(w, &response);
	if (err == ERR_NOT_FOUND) {
		*status = run_fail(w->run, "Error querying Consul agent");
		return (false);
	}
	/* A restarted agent may have lower indexes, so do not block. */
	if (err == ERR_IO && has_ordered_index(w)) {
		w->pace.index = 0;
		buf_reset(&w->run->why);
		return (true);
	}
	if (err == ERR_OK)
		err = watch_print(w, &response, &json);
	if (err != ERR_OK) {
		if (!w->is_stopped)
			watch_fail(w);
		buf_deinit(&json);
		return (!w->is_stopped);
	}
	/* After a restore, the same index may come with other data. */
	is_new = !w->has_last ||
		 ((response.index != w->pace.index || !w->type->is_unordered) &&
		     !slice_equal(buf_slice(&json), buf_slice(&w->last)));
	w->next = instant_add(instant_now(),
	    pace_reply(&w->pace, &rules, response.index, instant_now()));
	if (is_new) {
		w->has_last = true;
		buf_reset(&w->last);
		buf_put_slice(&w->last, buf_slice(&json));
		if (w->run->argc == 0) {
			print_once(&json);
			goes_on = false;
		} else if (!watch_handle(w, &json, response.index)) {
			*status = 1;
			goes_on = false;
		}
	}
	buf_deinit(&json);
	return (goes_on && !w->is_stopped);
}

static struct flag_list
selector_of(const char *value, struct arena *arena)
{
	struct flag_list list = {};

	if (*value != '\0')
		flag_list_add(&list, value, arena);
	return (list);
}

static int
watch_changes(struct run *run, const struct watch_options *o)
{
	struct changes_options changes = {
		.client = o->client,
		.services = selector_of(o->service, &run->arena),
		.keys = selector_of(o->key, &run->arena),
		.prefixes = selector_of(o->prefix, &run->arena),
		.uses_shell = o->uses_shell,
		.follows = true,
	};

	return (changes_work(run, &changes));
}

static int
watch_work(struct run *run, const void *options)
{
	const struct watch_options *o = options;
	struct watch w = { .run = run, .options = o };
	struct request self;
	int status = 0;

	if (*o->type == '\0') {
		say_error("Watch type must be specified\n");
		command_usage(stderr, run->spec);
		return (1);
	}
	if (watch_check(o, &w.type, &run->why) != ERR_OK)
		return (say_error("%s", buf_text(&run->why)));
	if (w.type->answer == &api_change_type)
		return (watch_changes(run, o));
	/* Consul prints the reason alone here. */
	if ((run->client = client_new(&o->client, &run->why)) == NULL)
		return (say_error("%s", buf_text(&run->why)));
	client_allow_others(run->client, &o->client);
	client_count_as_reader(run->client);
	request_init(&self, &run->arena, "GET",
	    run_today(run, TODAY_watch_start) ? "/v1/status/leader"
					      : "/v1/agent/self");
	if (run_get(run, &self) == NULL)
		return (run_fail(run, "Error querying Consul agent"));
	setvbuf(stdout, NULL, _IOLBF, 0); /* children print there too */
	w.signals = signals_open();
	arena_init(&w.arena);
	while (watch_round(&w, &status))
		continue;
	arena_deinit(&w.arena);
	buf_deinit(&w.last);
	return (status);
}

const struct command_spec watch_spec = {
	.usage = "watch [options] [child...]",
	.about =
	    "Queries the agent for keys, services, nodes or checks, and prints "
	    "the result. If a program is given, it is run once at the start "
	    "and again on every change, with the result as JSON on its "
	    "standard input and the index in CONSUL_INDEX. The watch continues "
	    "until the program fails or the command is interrupted.",
	.options = watch_options,
	.work = watch_work,
};
