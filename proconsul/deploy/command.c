/* The flags of `deploy`, its loop over the states, and its result; see deploy.h. */
#include <errno.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include "deploy.h"
#include "proconsul/lib/format.h"
#include "proconsul/lib/handler.h"
#include "proconsul/lib/other_agent.h"
#include "proconsul/lib/outcome.h"
#include "proconsul/lib/signals.h"

/* clang-format off */
#define DEPLOY_OPTIONS(F)                                                      \
	F(DURATION, drain, "drain", "duration", SECONDS(37),                   \
	    "The longest time that a caller keeps a list of instances. "       \
	    "Callers that have not let go by then are named, and not awaited " \
	    "any longer. The default is 37s.")                                 \
	F(DURATION, fixed_wait, "fixed-wait", "duration", {},                  \
	    "Wait this long after the command. Required if an instance has "   \
	    "no check, or if the agent runs Consul.")                          \
	FORMAT_OPTION(F)                                                       \
	F(DURATION, grace, "grace", "duration", SECONDS(3),                    \
	    "Time for requests that are under way, after the callers have "    \
	    "let go. The default is 3s.")                                      \
	F(TEXT, id, "id", "string", NULL,                                      \
	    "Deploy only the instance with this ID. A shared instance may be " \
	    "named as ID@ADDRESS.")                                            \
	F(UINT, min_instances, "min-instances", "uint", 1,                     \
	    "Number of other instances of each service that must stay in "     \
	    "traffic. The default is 1.")                                      \
	F(UINT, parallel, "parallel", "uint", 1,                               \
	    "Number of machines that may deploy a service at the same time. "  \
	    "The default is 1.")                                               \
	F(LIST, services, "service", "name", {},                               \
	    "The service whose instances on this machine the command "         \
	    "restarts. May be repeated.")                                      \
	F(DURATION, timeout, "timeout", "duration", SECONDS(300),              \
	    "How long to wait for the checks to pass after the command. The "  \
	    "default is 5m.")                                                  \
	F(DURATION, wait, "wait", "duration", SECONDS(900),                    \
	    "How long to wait for the turn while no other machine begins or "  \
	    "ends its deployment. The default is 15m.")
OPTIONS(deploy_options, DEPLOY_OPTIONS, CLIENT_FLAGS)
/* clang-format on */

void
deploy_tell_wait(struct deploy *x, const char *what)
{
	if (strcmp(what, buf_text(&x->told)) == 0)
		return;
	buf_reset(&x->told);
	buf_put_text(&x->told, what);
	printf("Waiting%s: %s\n",
	    x->core.state == DEPLOY_DRAINING ? " for callers" : "", what);
}

/* Make run->why the news. */
static void
error_tell(struct deploy *x, const char *what)
{
	buf_printf(
	    deployment_news(&x->core), "%s: %s", what, buf_text(&x->run->why));
	buf_reset(&x->run->why);
}

static void
end_by_signal(struct deploy *x, enum deploy_result result)
{
	buf_put_text(deployment_news(&x->core), "Interrupted by a signal");
	deployment_end(&x->core, result);
}

/* Remove the marks that this run has set, or end it as unfinished. */
static void
marks_undo(struct deploy *x)
{
	if (x->core.earlier == nullptr || deploy_put_back(x, true))
		return;
	buf_printf(&x->core.news, ". Could not put the instances back: %s",
	    buf_text(&x->run->why));
	buf_reset(&x->run->why);
	deployment_end(&x->core, RESULT_UNFINISHED);
}

/* End a deployment whose command has not run. The news say why. */
static void
end_unchanged(struct deploy *x)
{
	deployment_end(&x->core, RESULT_ERROR);
	marks_undo(x);
}

/* --- The states. --- */

/* The turn is judged without the locks first, so waiting writes nothing. */
static bool
turn_try(struct deploy *x)
{
	struct deployment *d = &x->core;

	if (!deploy_survey(x))
		return (false);
	if (d->machines.count == 0) {
		const struct slice_list here = deploy_find_here(x);

		deployment_choose(d, x->surveys, &here);
		if (d->state == DEPLOY_ENDED)
			return (true);
		/* Only now is it known whose results are needed. */
		if (!deploy_survey(x))
			return (false);
	}
	turn_judge(d, x->surveys, instant_now());
	return (d->state != DEPLOY_MARKING || deploy_take_turn(x));
}

static void
on_waiting(struct deploy *x)
{
	struct deployment *d = &x->core;

	if (!turn_try(x) && d->state == DEPLOY_WAITING) {
		error_tell(x, "Could not take the turn");
		if (deploy_is_refused(x) ||
		    !instant_before(
			instant_now(), instant_add(d->since, d->plan.wait)))
			deployment_end(d, RESULT_ERROR);
	}
	buf_reset(&x->run->why);
	if (d->state != DEPLOY_WAITING)
		return;
	if (!x->lock.is_stopped) {
		deploy_tell_wait(x, buf_text(&d->news));
		deploy_await_others(x);
	}
	if (x->lock.is_stopped)
		end_by_signal(x, RESULT_ERROR);
}

/* The end of the session lets the other machines have the turn. */
static void
turn_yield(struct deploy *x)
{
	puts("Too few other instances are still in traffic, so the turn is "
	     "given back");
	marks_undo(x);
	lock_session_destroy(&x->lock);
	buf_reset(&x->run->why);
	buf_reset(&x->late);
	buf_reset(&x->told);
}

/* During the wait, other machines' instances may fail. An operator may put one of
 * ours back, or another one may register. */
static void
on_draining(struct deploy *x)
{
	struct deployment *d = &x->core;
	bool is_counted;

	deploy_drain(x);
	is_counted = !x->lock.is_stopped && deploy_recount(x);
	if (x->lock.is_stopped) {
		buf_reset(&x->run->why);
		end_by_signal(x, RESULT_ERROR);
		end_unchanged(x);
	} else if (!is_counted) {
		error_tell(
		    x, "Could not count the instances before the command");
		end_unchanged(x);
	} else if (!deployment_is_out(d, x->surveys)) {
		buf_put_text(deployment_news(d),
		    "An instance came into traffic again, so the command was "
		    "not run");
		end_unchanged(x);
	} else {
		turn_confirm(d, x->surveys, instant_now());
		if (d->state != DEPLOY_RUNNING)
			turn_yield(x);
	}
}

/* The command gets no guard as in handler.h, because it must outlive us. Returns
 * 0 or an errno. */
static int
command_start(char **argv, pid_t *pid)
{
	posix_spawnattr_t attributes;
	sigset_t none, ignored;
	int error;

	sigemptyset(&none);
	sigemptyset(&ignored);
	sigaddset(&ignored, SIGPIPE);
	posix_spawnattr_init(&attributes);
	posix_spawnattr_setsigmask(&attributes, &none);
	posix_spawnattr_setsigdefault(&attributes, &ignored);
	posix_spawnattr_setflags(
	    &attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
	error = posix_spawnp(pid, argv[0], nullptr, &attributes, argv, environ);
	posix_spawnattr_destroy(&attributes);
	return (error);
}

/* Adds what the checks show at present to the news. */
static void
end_by_command(struct deploy *x, int status)
{
	struct deployment *d = &x->core;
	struct buf news = {};

	buf_put_text(&news, "The command failed: ");
	handler_put_status(&news, status);
	if (deploy_survey(x) && !recovery_is_seen(d, x->surveys))
		buf_printf(&news, ". %s", buf_text(&d->news));
	buf_reset(&x->run->why);
	buf_deinit(&d->news);
	d->news = news;
	deployment_end(d, RESULT_COMMAND_FAILED);
}

static void
on_running(struct deploy *x)
{
	int status = 0, error;
	pid_t pid, ended;

	printf("Running %s\n", x->run->argv[0]);
	fflush(stdout);
	if ((error = command_start(x->run->argv, &pid)) != 0) {
		buf_printf(deployment_news(&x->core), "Could not run %s: %s",
		    x->run->argv[0], strerror(error));
		end_unchanged(x);
		return;
	}
	x->has_run = true;
	while ((ended = waitpid(pid, &status, WNOHANG)) == 0)
		lock_wait(&x->lock, nullptr, INSTANT_NEVER);
	if (ended < 0) {
		buf_printf(deployment_news(&x->core),
		    "Could not wait for the command: %s", strerror(errno));
		deployment_end(&x->core, RESULT_UNFINISHED);
	} else if (status != 0) {
		end_by_command(x, status);
	} else {
		deployment_enter(&x->core, DEPLOY_CHECKING, instant_now());
	}
}

static void
on_checking(struct deploy *x)
{
	struct deployment *d = &x->core;

	if (x->lock.is_stopped) {
		end_by_signal(x, RESULT_UNFINISHED);
	} else if (deploy_survey(x) && deploy_copy_marks(x)) {
		recovery_judge(d, x->surveys, instant_now());
	} else {
		error_tell(x, x->surveys == nullptr
				  ? "Could not read the checks"
				  : "Could not copy an operator's mark");
		if (recovery_is_late(d, instant_now()))
			deployment_end(d, RESULT_UNFINISHED);
	}
	if (d->state != DEPLOY_CHECKING)
		return;
	deploy_tell_wait(x, buf_text(&d->news));
	(void)lock_sleep(&x->lock, DEPLOY_PAUSE);
}

static void
on_returning(struct deploy *x)
{
	if (deploy_put_back(x, false)) {
		deployment_end(&x->core, RESULT_DEPLOYED);
		return;
	}
	error_tell(x, "The checks pass, but the marks could not be removed");
	deployment_end(&x->core, RESULT_UNFINISHED);
}

static void
states_run(struct deploy *x)
{
	static void (*const handlers[DEPLOY_ENDED])(struct deploy *) = {
		[DEPLOY_WAITING] = on_waiting,
		[DEPLOY_DRAINING] = on_draining,
		[DEPLOY_RUNNING] = on_running,
		[DEPLOY_CHECKING] = on_checking,
		[DEPLOY_RETURNING] = on_returning,
	};

	while (x->core.state != DEPLOY_ENDED)
		handlers[x->core.state](x);
}

/* --- The result. --- */

static struct json *
instance_doc(struct run *run, const struct instance *one, bool is_out)
{
	struct json *doc =
	    doc_of_pair(run, "Service", say_text(&run->arena, one->service));

	doc_set_text(run, doc, "Node", say_text(&run->arena, one->node));
	doc_set_text(run, doc, "ID", say_text(&run->arena, one->id));
	doc_set(run, doc, "OutOfTraffic",
	    run_parse(run, is_out ? SLICE("true") : SLICE("false")));
	return (doc);
}

/* Returns our instances, and names those that stay out of traffic. */
static struct json *
instances_report(struct deploy *x)
{
	struct json *list = doc_new(x->run, JSON_ARRAY);
	bool is_back = x->core.result == RESULT_DEPLOYED;

	DEPLOY_EACH(x, one) {
		bool is_left_out = one->mark == MARK_DEPLOYMENT && !is_back;
		struct buf cure = {};

		if (!deployment_owns(&x->core, one) ||
		    (!one->is_registered && is_back))
			continue;
		doc_append(x->run, list,
		    instance_doc(x->run, one,
			is_left_out || one->mark == MARK_OPERATOR));
		if (one->mark == MARK_OPERATOR && is_back)
			printf(
			    "Instance \"%.*s\" stays out of traffic, because "
			    "an operator has taken it out\n",
			    SLICE_ARGS(one->id));
		if (!is_left_out || x->core.result < RESULT_COMMAND_FAILED)
			continue;
		turn_put_cure(&cure, one);
		say_error("The instance %.*s stays out of traffic. %s",
		    SLICE_ARGS(one->name), buf_text(&cure));
		buf_deinit(&cure);
	}
	return (list);
}

static void
result_report(struct deploy *x, struct json *doc)
{
	struct deployment *d = &x->core;
	struct run *run = x->run;

	if (x->has_run && d->result != RESULT_DEPLOYED && !deploy_keep_out(x))
		run_fail(run, "Warning: could not look for new instances to "
			      "keep out of traffic");
	if (d->result != RESULT_DEPLOYED)
		say_error("Error! %s%s%s",
		    d->result == RESULT_CHECKS_FAILED
			? "The checks have not passed in time. "
		    : d->result == RESULT_NO_TURN
			? "This machine gets no turn. "
			: "",
		    buf_text(&d->news), d->output.size > 0 ? ", with:" : "");
	if (d->output.size > 0)
		say_error("%s", say_text(&run->arena, buf_slice(&d->output)));
	doc_set_text(run, doc, "Result", deploy_result_word(d->result));
	doc_set_text(
	    run, doc, "Error", run_printf(run, "%s", buf_text(&d->news)));
	doc_set_text(
	    run, doc, "Output", say_text(&run->arena, buf_slice(&d->output)));
	doc_set_text(
	    run, doc, "Late", run_printf(run, "%s", buf_text(&x->late)));
	doc_set(run, doc, "Instances",
	    x->surveys != nullptr ? instances_report(x)
				  : doc_new(run, JSON_ARRAY));
	if (d->result == RESULT_DEPLOYED)
		puts("Success! The new version passes its checks");
}

/* --- The start. --- */

static int
options_check(const struct run *run, const struct deploy_options *o)
{
	if (o->services.count == 0)
		return (say_error("Name the service with -service"));
	for (size_t i = 0; i < o->services.count; i++)
		if (*o->services.items[i] == '\0')
			return (say_error("-service must not be empty"));
	/* An unset variable of a script must not choose all instances. */
	if (o->id != nullptr && (*o->id == '\0' || o->services.count > 1))
		return (
		    say_error("-id needs a value, and exactly one -service"));
	if (o->parallel == 0)
		return (say_error("-parallel must be at least 1"));
	if (o->drain.ns < 0 || o->fixed_wait.ns < 0 || o->grace.ns < 0 ||
	    o->timeout.ns < 0 || o->wait.ns < 0)
		return (say_error("A duration must not be negative"));
	if (run->argc == 0)
		return (say_error("Give the command after the flags and --"));
	return (run_check_flags_first(run));
}

static void
deploy_init(struct deploy *x, struct run *run, const struct deploy_options *o)
{
	struct slice *names =
	    arena_array(&run->arena, o->services.count, sizeof(*names));
	struct deploy_plan plan = { .service_count = o->services.count,
		.id = slice_of_text(o->id != nullptr ? o->id : ""),
		.parallel = o->parallel,
		.min_instances = o->min_instances,
		.wait = o->wait,
		.drain = o->drain,
		.grace = o->grace,
		.timeout = o->timeout,
		.has_fixed_wait = o->given.fixed_wait,
		.fixed_wait = o->fixed_wait };

	for (size_t i = 0; i < o->services.count; i++)
		names[i] = slice_of_text(o->services.items[i]);
	slices_sort_unique(names, &plan.service_count);
	x->services = (struct slice_list){ names, plan.service_count };
	x->lock = (struct lock){ .run = run,
		.name =
		    run_printf(run, "Deployment of %s", o->services.items[0]),
		.limit = 1,
		.is_fleeting = true,
		.signals = signals_open() };
	deployment_init(&x->core, &plan, &run->arena, instant_now());
}

static void
deploy_deinit(struct deploy *x)
{
	lock_session_destroy(&x->lock);
	arena_deinit(&x->lock.renewal_arena);
	arena_deinit(&x->lock.scratch);
	deployment_deinit(&x->core);
	arena_deinit(&x->arena);
	buf_deinit(&x->late);
	buf_deinit(&x->told);
}

static int
deploy_work(struct run *run, const void *options)
{
	const struct deploy_options *o = options;
	struct deploy x = { .run = run };
	struct outcome outcome;
	struct request self;
	int status;

	if (options_check(run, o) != 0 || format_check(o->format) != 0 ||
	    !run_connect(run, &o->client))
		return (RESULT_ERROR);
	client_set_timeout(run->client, DEPLOY_PATIENCE);
	request_init(&self, &run->arena, "GET", "/v1/agent/self");
	if ((x.self = run_get(run, &self)) == nullptr)
		return (run_fail(run, "Error querying the agent"));
	setvbuf(stdout, nullptr, _IOLBF, 0); /* the command prints there too */
	if (outcome_begin(&outcome, run, o->format) != 0)
		return (RESULT_ERROR);
	deploy_init(&x, run, o);
	states_run(&x);
	result_report(&x, outcome.object);
	deploy_deinit(&x);
	status = outcome_end(&outcome, (int)x.core.result);
	/* command_main() would exit with 1, which says that nothing has run. */
	if (fflush(stdout) != 0 || ferror(stdout)) {
		say_error("Warning: write error on standard output");
		clearerr(stdout);
	}
	return (status);
}

const struct command_spec deploy_spec = {
	.usage = "deploy [options] -- command...",
	.about = "Takes this machine's instances of a service out of traffic, "
		 "waits until their callers have let go, and runs a command "
		 "that restarts them. It puts them back once their checks have "
		 "passed anew. It may run on all machines at once, which then "
		 "take turns. If the command or the checks fail, the instances "
		 "stay out of traffic, and the waiting machines exit.",
	.options = deploy_options,
	.work = deploy_work,
};
