/* Notices that this daemon keeps crashing; see crashes.h. */
#include "condition.h"
#include "crashes.h"

static struct crash_record *record; /* lent by the metrics page */
static bool is_excused;
static bool was_whole_agent; /* that has crashed last */

/* A time in the future is from before the machine's last boot. */
void
crashes_begin(struct crash_record *own, const struct crash_record *last,
    struct instant now)
{
	size_t count = 0;

	*own = (struct crash_record){ 0 };
	if (last->is_at_work != 0)
		own->returned_ns[count++] = now.ns;
	for (size_t i = 0; i < CRASHES_COUNT && count < CRASHES_COUNT; i++)
		if (last->returned_ns[i] != 0 &&
		    last->returned_ns[i] > -SECONDS(CRASHES_RECENT_S).ns &&
		    last->returned_ns[i] <= now.ns)
			own->returned_ns[count++] = last->returned_ns[i];
	record = own;
	is_excused = was_whole_agent = false;
}

void
crashes_restore(const struct crash_record *last, struct instant now)
{
	crashes_begin(record, last, now);
	was_whole_agent = last->is_at_work != 0;
}

const struct crash_record *
crashes_record(void)
{
	return (record);
}

static void
fault_raise(const char *daemon, struct duration span)
{
	condition_raise(FAULT_RESTARTS,
	    "%s has crashed or was killed %d times within %d s",
	    was_whole_agent ? "the whole agent" : daemon, CRASHES_COUNT,
	    (int)duration_seconds(span) + 1);
}

void
crashes_review(const char *daemon, struct instant now)
{
	struct instant first = { record->returned_ns[CRASHES_COUNT - 1] };
	struct instant last = { record->returned_ns[0] };
	struct duration span = instant_since(last, first);

	record->is_at_work = !is_excused;
	if (first.ns != 0 && span.ns <= CRASHES_SPAN.ns &&
	    instant_since(now, last).ns < CRASHES_FAULT_LASTS.ns)
		fault_raise(daemon, span);
	else
		condition_clear(FAULT_RESTARTS);
}

void
crashes_excuse(void)
{
	is_excused = true;
	record->is_at_work = 0;
}
