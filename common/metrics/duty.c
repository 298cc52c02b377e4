/*
 * Follows the duties of this daemon; see duty.h.
 *
 * Like the conditions, the state is global, so that any code can report.
 */
#include <assert.h>
#include <stdarg.h>
#include <stdio.h>

#include "common/model/status_types.h"
#include "condition.h"
#include "duty.h"

#define NOT_YET ((struct instant){ 0 })

static const struct duty_row {
	const char *words;
	int patience_s;
	bool retries;
	const char *advice;
} rows[DUTY_COUNT] = {
#define X(id, ...) { __VA_ARGS__ },
	DUTIES(X)
#undef X
};

/* What has happened since the last success. A time is NOT_YET if it has not. */
static struct record {
	struct instant awaited_at; /* the oldest work without a result */
	struct instant first_failure, last_failure;
	bool is_hopeless; /* see duty_lose_patience() */
	bool is_raised;
	bool has_news; /* the condition has another cause than this one */
	char cause[STATUS_TEXT_MAX + 1]; /* or what is awaited */
} records[DUTY_COUNT];

void
duty_await(enum duty duty, const char *what)
{
	struct record *r = &records[duty];

	assert(duty < DUTY_COUNT);
	if (r->awaited_at.ns != 0)
		return;
	r->awaited_at = instant_now();
	if (r->first_failure.ns != 0)
		return;
	r->cause[0] = '\0';
	if (what != NULL)
		snprintf(r->cause, sizeof(r->cause), "%s", what);
}

void
duty_succeed(enum duty duty)
{
	struct record *r = &records[duty];

	assert(duty < DUTY_COUNT);
	r->awaited_at = r->first_failure = r->last_failure = NOT_YET;
	r->is_hopeless = false;
}

/* Work that hangs and then fails has been failing since it began. */
void
duty_fail(enum duty duty, const char *cause, ...)
{
	struct record *r = &records[duty];
	va_list args;

	assert(duty < DUTY_COUNT);
	r->last_failure = instant_now();
	if (r->first_failure.ns == 0)
		r->first_failure =
		    r->awaited_at.ns != 0 ? r->awaited_at : r->last_failure;
	r->awaited_at = NOT_YET;
	r->has_news = true;
	va_start(args, cause);
	vsnprintf(r->cause, sizeof(r->cause), cause, args);
	va_end(args);
}

void
duty_lose_patience(enum duty duty)
{
	assert(duty < DUTY_COUNT);
	assert(rows[duty].retries);
	assert(records[duty].first_failure.ns != 0);
	records[duty].is_hopeless = true;
}

static bool
has_lasted(struct instant from, struct instant to, struct duration time)
{
	return (from.ns != 0 && instant_since(to, from).ns >= time.ns);
}

static bool
is_at_fault(
    const struct duty_row *row, const struct record *r, struct instant now)
{
	struct duration patience = SECONDS(row->patience_s);

	return (r->is_hopeless || has_lasted(r->awaited_at, now, patience) ||
		has_lasted(r->first_failure,
		    row->retries ? now : r->last_failure, patience));
}

static void
fault_raise(const struct duty_row *row, struct record *r)
{
	if (r->first_failure.ns != 0)
		condition_raise_part(
		    FAULT_DUTY_FAILS, row->words, "%s", r->cause);
	else
		condition_raise_part(FAULT_DUTY_FAILS, row->words,
		    "no progress for more than %d s%s%s", row->patience_s,
		    r->cause[0] != '\0' ? ", waiting for " : "", r->cause);
	condition_advise(FAULT_DUTY_FAILS, row->words, row->advice);
	r->has_news = false;
}

static void
review(const struct duty_row *row, struct record *r, struct instant now)
{
	bool is_fault;

	if (!row->retries && has_lasted(r->last_failure, now, DUTY_LAPSE)) {
		r->first_failure = r->last_failure = NOT_YET;
		r->cause[0] = '\0';
	}
	is_fault = is_at_fault(row, r, now);
	if (is_fault && (!r->is_raised || r->has_news))
		fault_raise(row, r);
	else if (!is_fault && r->is_raised)
		condition_clear_part(FAULT_DUTY_FAILS, row->words);
	r->is_raised = is_fault;
}

void
duties_review(struct instant now)
{
	for (enum duty duty = 0; duty < DUTY_COUNT; duty++)
		review(&rows[duty], &records[duty], now);
}

bool
duty_needs_leader(struct slice cause)
{
	static const enum duty needy[] = { DUTY_FORWARD, DUTY_RESOLVE,
		DUTY_ANSWER_DNS };

	for (size_t i = 0; i < COUNT_OF(needy); i++)
		if (slice_starts_with(
			cause, slice_of_text(rows[needy[i]].words)))
			return (true);
	return (false);
}
