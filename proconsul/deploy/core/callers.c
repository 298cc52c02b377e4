/*
 * Decides whether a caller may still use the instances; see deployment.h.
 *
 * Tests  tests/proconsul/deploy_test.c
 */
#include "common/model/readers_types.h"
#include "deployment.h"

/* A reader that does not watch is taken to keep an answer for the plan's `drain`
 * at most. Some routes show no index by which to judge it, but it has also let go
 * if it has read since the marks were set. Times are in whole seconds, so ages
 * may be wrong by one. */
bool
caller_has_let_go(const struct deployment *d, const struct readers_answer *a,
    const struct reader_shown *one, struct instant asked)
{
	double age_s = (double)a->now.seconds - (double)one->last_read.seconds;

	if (slice_is(one->verdict, READER_NEWEST))
		return (true);
	if (one->row.is_watcher || one->row.waiting > 0)
		return (false);
	if (age_s - 1 >= duration_seconds(d->plan.drain))
		return (true);
	return (slice_is(one->verdict, READER_UNKNOWN) &&
		age_s + 1 < duration_seconds(instant_since(asked, d->since)));
}
