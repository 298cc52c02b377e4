/* Decides whether a daemon is missing; see absence.h. */
#include "absence.h"

#define STEADY_MAX SECONDS(5)
#define PERIOD_MIN MILLISECONDS(100)
#define PERIOD_MAX SECONDS(1)

void
absence_init(struct absence *a, struct instant now)
{
	*a = (struct absence){ .away_since = now };
}

static bool
is_steady(const struct absence *a, struct duration grace, struct instant now)
{
	struct duration up = instant_since(now, a->up_since);

	return (up.ns >= STEADY_MAX.ns || up.ns >= grace.ns / 2);
}

static void
see_up(struct absence *a, struct duration grace, struct instant now)
{
	if (!a->is_up)
		a->up_since = now;
	a->is_up = true;
	if (!is_steady(a, grace, now))
		return;
	a->has_worked = true;
	a->verdict = PRESENCE_THERE;
}

static void
see_gone(struct absence *a, struct duration grace, struct instant now)
{
	if (a->has_worked || grace.ns == 0)
		a->away_since = now;
	a->is_up = a->has_worked = false;
	if (grace.ns == 0)
		a->verdict = PRESENCE_THERE;
	else if (instant_since(now, a->away_since).ns >= grace.ns)
		a->verdict = PRESENCE_MISSING;
}

bool
absence_see(struct absence *a, enum sighting sighting, struct duration grace,
    struct instant now)
{
	enum presence before = a->verdict;

	if (sighting == SEEN_GONE)
		see_gone(a, grace, now);
	else
		see_up(a, grace, now);
	a->has_worked |= sighting == SEEN_ENDING;
	return (a->verdict != before);
}

struct duration
absence_period(struct duration grace)
{
	struct duration tenth = NANOSECONDS(grace.ns / 10);

	if (grace.ns == 0 || tenth.ns > PERIOD_MAX.ns)
		return (PERIOD_MAX);
	return (tenth.ns < PERIOD_MIN.ns ? PERIOD_MIN : tenth);
}
