/*
 * Sorts what has happened in the last hour by instance, and finds the checks
 * that flap; see judge.h. catalogd/status/flaps.h has the same rule for them.
 *
 * Tests  tests/system/status/happened_test.py
 */
#include <stdlib.h>

#include "common/base/called.h"
#include "common/model/instance_health.h"
#include "judge.h"

/* The events of one instance, the oldest first. */
struct story {
	const struct happening **events;
	size_t count;
};

static int
instance_compare(const struct happening *a, const struct happening *b)
{
	int order = slice_compare(a->node, b->node);

	return (
	    order != 0 ? order : slice_compare(a->service_id, b->service_id));
}

/* The facts have their events in one array, in the order of time. */
static int
event_compare(const void *left, const void *right)
{
	const struct happening *const *a = left, *const *b = right;
	int order = instance_compare(*a, *b);

	return (order != 0 ? order : (*a > *b) - (*a < *b));
}

/* Puts the instance with the latest event first. */
static int
story_compare(const void *left, const void *right)
{
	const struct story *a = left, *b = right;

	return (a->events[a->count - 1] > b->events[b->count - 1] ? -1 : 1);
}

/* --- Flapping. --- */

static bool
is_in_maintenance(const struct check_service_node *row)
{
	for (size_t i = 0; i < row->checks.count; i++)
		if (instance_check_is_maintenance(
			row->checks.items[i].check_id))
			return (true);
	return (false);
}

static size_t
falls_count(const struct story *s, struct slice check_id, struct slice since)
{
	size_t count = 0;

	for (size_t i = 0; i < s->count; i++) {
		const struct happening *e = s->events[i];

		if (slice_is(e->event, EVENT_REGISTERED) ||
		    slice_is(e->event, EVENT_IN_TRAFFIC))
			count = 0;
		count += slice_is(e->event, EVENT_CHECK_FAILED) &&
			 slice_equal(e->check_id, check_id) &&
			 slice_compare(e->time, since) >= 0;
	}
	return (count);
}

static void
row_judge(struct judge *j, const struct check_service_node *row,
    const struct story *s)
{
	struct slice since = facts_time_ago(j->facts, FLAP_WINDOW_S, j->arena);

	for (size_t i = 0; i < row->checks.count; i++) {
		struct slice id = row->checks.items[i].check_id;
		size_t falls = falls_count(s, id, since);
		struct finding *finding;

		if (falls < FLAP_FALLS_MIN || slice_is(id, "serfHealth"))
			continue;
		finding = finding_add_row(j, CAUSE_CHECK_FLAPS, row,
		    SAY(j,
			"check \"%.*s\" has failed %zu times in the last %d "
			"minutes",
			SLICE_ARGS(id), falls, (int)(FLAP_WINDOW_S / 60)),
		    ADVICE_SLICE("To keep the instance out of traffic until it "
				 "is stable, set check_damping on its agent. "
				 "See 'Damp flapping checks' in proconsul help "
				 "safeguards."));
		finding->keeps_out = false;
		finding->check_id = id;
	}
}

static void
flaps_judge(struct judge *j, const struct story *s)
{
	const struct happening *first = s->events[0];

	for (size_t i = 0; i < j->facts->row_count; i++) {
		const struct check_service_node *row = &j->facts->rows[i];

		if (row->service != nullptr &&
		    slice_equal(row->node->node, first->node) &&
		    slice_equal(row->service->id, first->service_id) &&
		    !is_in_maintenance(row))
			row_judge(j, row, s);
	}
}

/* --- The timeline. --- */

void
judge_timeline(struct judge *j)
{
	const struct facts *f = j->facts;
	size_t count = f->event_count, story_count = 0;
	const struct happening **all =
	    arena_array(j->arena, count + 1, sizeof(*all));
	struct story *stories =
	    arena_array(j->arena, count + 1, sizeof(*stories));
	auto timeline = &j->report.timeline;

	j->report.timeline_gap = f->timeline_gap;
	if (count == 0)
		return;
	for (size_t i = 0; i < count; i++)
		all[i] = &f->events[i];
	qsort(all, count, sizeof(*all), event_compare);
	for (size_t i = 0; i < count; i++) {
		if (i == 0 || instance_compare(all[i - 1], all[i]) != 0)
			stories[story_count++] = (struct story){ &all[i] };
		stories[story_count - 1].count++;
	}
	qsort(stories, story_count, sizeof(*stories), story_compare);
	timeline->items = arena_array(j->arena, count, sizeof(**all));
	for (size_t i = 0; i < story_count; i++) {
		if (stories[i].count >= FLAP_FALLS_MIN)
			flaps_judge(j, &stories[i]);
		for (size_t k = 0; k < stories[i].count; k++)
			timeline->items[timeline->count++] =
			    *stories[i].events[k];
	}
}
