/* The trust in a server's wall clock; see clocks.h. */
#include "clocks.h"
#include "common/base/clock.h"

#define SHOWN_S_MAX 9e9 /* what a duration holds */

static bool
is_within(double seconds, double limit)
{
	return (seconds >= -limit && seconds <= limit);
}

void
clocks_init(struct clocks *k, double uptime, double wall)
{
	*k = (struct clocks){ .boot = wall - uptime,
		.held_until = uptime + CLOCK_HOLD_S,
		.is_held = true };
}

double
clocks_read(struct clocks *k, double uptime, double wall)
{
	double before = k->boot;

	k->boot = wall - uptime;
	if (is_within(k->boot - before, CLOCK_TOLERANCE_S)) {
		k->is_held = uptime < k->held_until;
		if (k->has_jumped && !k->is_held)
			k->has_jumped = k->is_confirmed = false;
		return (0);
	}
	if (!k->has_jumped)
		k->steady_boot = before;
	k->has_jumped = !is_within(k->boot - k->steady_boot, CLOCK_TOLERANCE_S);
	k->held_until = uptime + CLOCK_HOLD_S;
	k->is_held = true;
	return (k->boot - before);
}

void
clocks_put_lead(double seconds, struct buf *out)
{
	double size = seconds < 0 ? -seconds : seconds;

	duration_print(
	    SECONDS(size < SHOWN_S_MAX ? size + 0.5 : SHOWN_S_MAX), out);
	buf_put_text(out, seconds < 0 ? " behind" : " ahead");
}

static bool
agrees(const struct clock_sample *other)
{
	return (
	    is_within(other->lead, CLOCK_TOLERANCE_S + other->round_trip / 2));
}

void
clocks_compare(struct clocks *k, const struct clock_sample *others,
    size_t count, struct buf *cause)
{
	size_t with = 1, against = 0, agreeing = 0;
	const char *joint = "it is ";

	for (size_t i = 0; i < count; i++) {
		with += !others[i].has_jumped && agrees(&others[i]);
		against += !others[i].has_jumped && !agrees(&others[i]);
		agreeing += agrees(&others[i]);
	}
	if (with + against == 1) {
		/* Clocks that have jumped one after the other to the same time
		 * differ no longer, but they confirm nothing. */
		if (k->is_off && k->has_jumped && count > 0 &&
		    agreeing == count)
			k->is_off = k->is_confirmed = false;
		return;
	}
	k->is_off = with <= against;
	if (!k->is_off) {
		k->has_jumped = false;
		k->is_confirmed = true;
		return;
	}
	for (size_t i = 0; i < count; i++) {
		if (others[i].has_jumped || agrees(&others[i]))
			continue;
		buf_put_text(cause, joint);
		clocks_put_lead(others[i].lead, cause);
		buf_printf(cause, "%s %.*s", others[i].lead < 0 ? "" : " of",
		    SLICE_ARGS(others[i].name));
		joint = ", ";
	}
	if (with == against)
		buf_put_text(cause, "; there is no majority of servers to "
				    "decide which clock is correct");
}

void
clocks_alone(struct clocks *k, bool fits_log)
{
	k->is_off = false;
	k->is_confirmed |= fits_log || !k->is_held;
}

bool
clocks_are_trusted(const struct clocks *k)
{
	return (k->is_confirmed && !k->has_jumped && !k->is_off);
}
