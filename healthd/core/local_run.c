/*
 * Due checks, expired TTLs, and the results of runs; see local.h.
 *
 * Tests  tests/healthd/local_test.c
 */
#include <assert.h>

#include "absence.h"
#include "common/log/log.h"
#include "deferral.h"
#include "local.h"

#define LOG_NAME       "agent"
#define SUSPECT_LOSSES 2
#define SUSPECT_WAIT   MILLISECONDS(100) /* while another suspect runs */
#define STARVED_WAIT   SECONDS(2)	 /* at most, before the next try */
/* Without a new result, the last one is kept for the longer of these. */
#define KEEP_INTERVALS 3
#define KEEP_MIN       SECONDS(30)
/* Lets the failures of overdue runs reach the catalog before healthd ends. */
#define HANG_WAIT SECONDS(3)

static bool
is_suspect(const struct local_check *c)
{
	return (c->losses >= SUSPECT_LOSSES);
}

/* During a run, the check's timer is the latest time at which the run may
 * end. */
static void
run_start(struct local *l, struct local_check *c, struct instant now)
{
	struct duration latest = check_timeout(&c->type);

	assert(check_is_probe(c->kind));
	assert(c->run == 0);
	assert(!is_suspect(c) || l->suspect_run == 0);
	c->run = ++l->runs;
	c->run_began = now;
	if (is_suspect(c))
		l->suspect_run = c->run;
	latest.ns += RUN_GRACE.ns;
	agenda_set(&l->agenda, &c->timer, instant_add(now, latest));
	local_effect(l, EFFECT_RUN, c->row.id, c->run);
}

static void
ttl_expire(struct local *l, struct local_check *c, struct instant now)
{
	struct buf text = {};

	log_consul_warn(LOG_NAME, "Check missed TTL, is now critical",
	    "check=%.*s", SLICE_ARGS(c->row.id));
	check_expired_text(buf_slice(&c->last_note), &text);
	local_set_status(l, c, CHECK_CRITICAL, buf_slice(&text), now);
	buf_deinit(&text);
}

/* Whether the service of this check has been critical for too long. */
static bool
is_to_reap(const struct local_check *c, struct instant now)
{
	struct instant since = instant_min(c->critical_since, c->taken_since);

	return (!c->mark.is_deleted && c->deregister_after.ns > 0 &&
		c->check.service_id.size > 0 && since.ns != INSTANT_NEVER.ns &&
		instant_before(instant_add(since, c->deregister_after), now));
}

/* Returns the first such check of a service, or NULL. */
static const struct local_check *
reap_cause(const struct local *l, struct slice service_id, struct instant now)
{
	const struct local_check *c;

	for (size_t i = 0; (c = local_check_of(l, service_id, i)) != NULL; i++)
		if (is_to_reap(c, now))
			break;
	return (c);
}

void
local_reap(
    struct local *l, struct slice id, struct slice hold, struct instant now)
{
	const struct local_check *c = reap_cause(l, id, now);
	struct local_service *s = local_service_find(l, id);

	if (c == NULL || s == NULL)
		return;
	if (hold.size == 0) {
		log_consul_info(LOG_NAME,
		    "Check for service has been critical for too long; "
		    "deregistered service",
		    "service=%.*s check=%.*s", SLICE_ARGS(id),
		    SLICE_ARGS(c->row.id));
		local_deregister_service(l, id);
	} else if (!s->is_reap_held) {
		s->is_reap_held = true;
		log_warn(LOG_NAME,
		    "Check for service has been critical for too long, but the "
		    "service is not deregistered",
		    "service=%.*s check=%.*s reason=\"%.*s\"", SLICE_ARGS(id),
		    SLICE_ARGS(c->row.id), SLICE_ARGS(hold));
	}
}

static void
reap(struct local *l, struct instant now)
{
	bool has_more = false;

	for (size_t i = 0; i < l->services.count; i++) {
		struct local_service *s = (void *)l->services.rows[i];

		if (reap_cause(l, s->row.id, now) != NULL)
			local_effect(l, EFFECT_REAP, s->row.id, 0);
		else
			s->is_reap_held = false;
	}
	for (size_t i = 0; i < l->checks.count; i++) {
		const struct local_check *c = (void *)l->checks.rows[i];

		has_more |= !c->mark.is_deleted && c->deregister_after.ns > 0;
	}
	if (has_more)
		agenda_set(&l->agenda, &l->reap_timer,
		    instant_add(now, CHECK_REAP_INTERVAL));
}

/* Log how the run ended. */
static void
run_log(const struct local_check *c, enum run_end end, struct slice output)
{
	struct buf timeout = {};

	switch (end) {
	case RUN_NOT_STARTED:
	case RUN_EXHAUSTED:
		log_consul_error(LOG_NAME, "Check failed to invoke",
		    "check=%.*s error=\"%.*s\"", SLICE_ARGS(c->row.id),
		    SLICE_ARGS(output));
		break;
	case RUN_NOT_CONNECTED:
		log_consul_warn(LOG_NAME, "Check socket connection failed",
		    "check=%.*s error=\"%.*s\"", SLICE_ARGS(c->row.id),
		    SLICE_ARGS(output));
		break;
	case RUN_TIMED_OUT:
		duration_print(check_timeout(&c->type), &timeout);
		log_consul_warn(LOG_NAME, "Timed out running check",
		    "check=%.*s timeout=%s", SLICE_ARGS(c->row.id),
		    buf_text(&timeout));
		break;
	case RUN_DONE:
	case RUN_GONE:
	case RUN_OUTPUT:
	case RUN_AGAIN:
	case RUN_STARVED:
		break;
	}
	buf_deinit(&timeout);
}

static void
count_log(const struct local_check *c, enum check_status status, bool counts)
{
	bool is_good = status != CHECK_CRITICAL;

	if (counts && is_good)
		log_consul_debug(LOG_NAME, "Check status updated",
		    "check=%.*s status=%s", SLICE_ARGS(c->row.id),
		    check_status_text(status));
	else if (counts)
		log_consul_warn(LOG_NAME, "Check is now critical", "check=%.*s",
		    SLICE_ARGS(c->row.id));
	else
		log_consul_warn(LOG_NAME,
		    is_good ? "Check passed but has not reached success "
			      "threshold"
			    : "Check failed but has not reached failure "
			      "threshold",
		    is_good ? "check=%.*s status=%s success_count=%lld "
			      "success_threshold=%lld"
			    : "check=%.*s status=%s failure_count=%lld "
			      "failure_threshold=%lld",
		    SLICE_ARGS(c->row.id), check_status_text(status),
		    (long long)(is_good ? c->counts.successes
					: c->counts.failures),
		    (long long)(is_good ? c->counts.success_threshold
					: c->counts.failure_threshold));
}

/* Count a result, and show it once its threshold is reached. */
static void
result_count(struct local *l, struct local_check *c, enum check_status status,
    struct slice output, struct instant now)
{
	bool counts = check_counts_add(&c->counts, status);

	c->is_unproven = false;
	absence_note(c, output);
	count_log(c, status, counts);
	if (counts)
		local_set_status(l, c, status, output, now);
	else if (check_counts_warn(&c->counts, &c->type))
		local_set_status(l, c, CHECK_WARNING, output, now);
}

static struct instant
keep_end(const struct local_check *c, struct instant now)
{
	struct instant end = now, earliest = instant_add(now, KEEP_MIN);

	for (int i = 0; i < KEEP_INTERVALS; i++)
		end = instant_add(end, check_interval(&c->type));
	return (instant_before(end, earliest) ? earliest : end);
}

/* Note that a check has got no result, and fail it if that has lasted too long.
 * Tries may be much more frequent than runs, so only one failure counts in each
 * interval. */
static void
result_miss(struct local *l, struct local_check *c, struct slice cause,
    struct instant now)
{
	if (l->is_shared)
		return;
	if (c->kept_until.ns == INSTANT_NEVER.ns)
		c->kept_until = keep_end(c, now);
	if (instant_before(now, c->kept_until))
		return;
	c->kept_until = instant_add(now, check_interval(&c->type));
	result_count(l, c, CHECK_CRITICAL, cause, now);
}

static void
run_repeat(struct local *l, struct local_check *c, struct slice cause,
    struct instant now)
{
	result_miss(l, c, cause, now);
	local_run_forget(l, c);
	agenda_set(&l->agenda, &c->timer, now);
}

static void
run_postpone(struct local *l, struct local_check *c, struct slice cause,
    struct instant now)
{
	result_miss(l, c, cause, now);
	local_run_forget(l, c);
	agenda_set(&l->agenda, &c->timer,
	    instant_min(instant_add(now, check_interval(&c->type)),
		instant_add(now, STARVED_WAIT)));
}

/* A script that timed out must not run again before it has exited (RUN_GONE).
 * On a hanging mount it never does, so the timer is set to when the next run
 * would have timed out too. */
static void
exit_await(struct local *l, struct local_check *c, struct instant now)
{
	c->stage = STAGE_KILLED;
	agenda_set(&l->agenda, &c->timer,
	    instant_add(instant_add(now, check_interval(&c->type)),
		check_timeout(&c->type)));
}

void
local_run_ended(struct local *l, struct slice check_id, uint64_t run,
    enum run_end end, enum check_status status, struct slice output,
    struct instant now)
{
	struct local_check *c = local_check_find(l, check_id);

	if (c == NULL || c->run != run || run == 0)
		return;
	assert(check_is_probe(c->kind));
	if (end == RUN_AGAIN) {
		run_repeat(l, c,
		    SLICE("This check cannot finish, because healthd-prober, "
			  "the process that runs it, keeps restarting"),
		    now);
		return;
	}
	c->is_starved = end == RUN_STARVED || end == RUN_EXHAUSTED;
	if (end == RUN_STARVED) {
		run_postpone(l, c, output, now);
		return;
	}
	if (end != RUN_GONE) {
		c->kept_until = INSTANT_NEVER;
		run_log(c, end, output);
		local_note_result(l, c, status, output, c->run_began);
		result_count(l, c, status, output, now);
	}
	if (end == RUN_TIMED_OUT) {
		exit_await(l, c, now);
		return;
	}
	local_run_forget(l, c);
	c->losses = 0;
	agenda_set(
	    &l->agenda, &c->timer, instant_add(now, check_interval(&c->type)));
}

void
local_run_lost(struct local *l, struct local_check *c, struct slice output,
    struct instant now)
{
	assert(c->run != 0);
	assert(!c->mark.is_deleted); /* deregistering cancels the run */
	if (is_suspect(c)) {
		local_run_ended(l, c->row.id, c->run, RUN_DONE, CHECK_CRITICAL,
		    output, now);
		c->losses = SUSPECT_LOSSES;
		return;
	}
	c->losses++;
	run_repeat(l, c, output, now);
}

/* Returns whether a run has outlasted its timeout, or else RUN_GRACE. */
static bool
is_late(const struct local_check *c, struct instant now)
{
	int64_t left_ns = instant_since(c->timer.due, now).ns;

	return (
	    c->run != 0 && c->stage == STAGE_RUNNING &&
	    (left_ns <= RUN_GRACE.ns || left_ns <= check_timeout(&c->type).ns));
}

/* Fail the checks that have long waited for a helper that hangs. healthd then
 * restarts, which keeps their statuses but forgets their counts and times. If
 * the next helper hung too, they would pass for ever. */
static void
late_runs_fail(struct local *l, bool of_scripts, struct instant now)
{
	struct slice cause =
	    of_scripts
		? SLICE("The process that runs script checks did not return a "
			"result in time")
		: SLICE("The process that runs network checks (healthd-prober) "
			"did not return a result in time");

	for (size_t i = 0; i < l->checks.count; i++) {
		struct local_check *c = (void *)l->checks.rows[i];

		if ((c->kind == CHECK_SCRIPT) != of_scripts || !is_late(c, now))
			continue;
		c->stage = STAGE_OVERDUE;
		c->is_unproven = false;
		count_log(c, CHECK_CRITICAL, true);
		local_set_status(l, c, CHECK_CRITICAL, cause, now);
		agenda_set(&l->agenda, &c->timer, instant_add(now, HANG_WAIT));
	}
}

/* The timer of a check has expired during its run. */
static void
run_due(struct local *l, struct local_check *c, struct instant now)
{
	if (c->stage == STAGE_KILLED) {
		result_count(l, c, CHECK_CRITICAL,
		    SLICE("Timed out running check, and the script has not "
			  "exited since it was killed"),
		    now);
		exit_await(l, c, now);
	} else if (c->stage == STAGE_OVERDUE || l->is_shared)
		local_effect(l, EFFECT_HANGS, c->row.id, c->run);
	else
		late_runs_fail(l, c->kind == CHECK_SCRIPT, now);
}

static void
check_due(struct local *l, struct local_check *c, struct instant now)
{
	assert(!c->mark.is_deleted); /* deregistering clears the timers */
	if (c->kind == CHECK_TTL)
		ttl_expire(l, c, now);
	else if (c->run != 0)
		run_due(l, c, now);
	else if (is_suspect(c) && l->suspect_run != 0) {
		result_miss(l, c,
		    SLICE(
			"The process that runs network checks (healthd-prober) "
			"has died, and this check is waiting to run again"),
		    now);
		agenda_set(
		    &l->agenda, &c->timer, instant_add(now, SUSPECT_WAIT));
	} else
		run_start(l, c, now);
}

static void
hold_end(struct local *l, struct local_check *c, struct instant now)
{
	local_set_status(l, c, c->hold.status, buf_slice(&c->hold.output), now);
}

bool
local_due(struct local *l, struct instant now)
{
	struct agenda_entry *e;
	bool is_sync_due = false;

	while ((e = agenda_next(&l->agenda, now)) != NULL) {
		switch (e->kind) {
		case AGENDA_RUN:
			check_due(l, e->owner, now);
			break;
		case AGENDA_OUTPUT:
			local_check_changed(l, e->owner);
			break;
		case AGENDA_HOLD:
			hold_end(l, e->owner, now);
			break;
		case AGENDA_REAP:
			reap(l, now);
			break;
		case AGENDA_DEFERRAL:
			deferral_end(l, e->owner);
			break;
		case AGENDA_SYNC:
			is_sync_due = true;
			break;
		}
	}
	return (is_sync_due);
}
