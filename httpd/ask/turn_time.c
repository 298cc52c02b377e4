/* One reading of the clock for a turn; see turn_time.h. */
#include "turn_time.h"

void
turn_time_init(struct turn_time *t, struct ev_loop *loop)
{
	*t = (struct turn_time){ loop, ev_iteration(loop), instant_now() };
}

struct instant
turn_time(struct turn_time *t)
{
	if (t->iteration != ev_iteration(t->loop))
		turn_time_init(t, t->loop);
	return (t->now);
}
