/* The rules by which heartbeats wait for each other; see gather.h. */
#include <assert.h>

#include "gather.h"

/* Count a heartbeat, and return whether the rate is high. */
static bool
rate_note(struct gather *g, struct instant now)
{
	struct instant *oldest = &g->recent[g->count % GATHER_RECENT];
	bool is_high = g->count >= GATHER_RECENT &&
		       instant_before(now, instant_add(*oldest, GATHER_SPAN));

	*oldest = now;
	g->count++;
	return (is_high);
}

/* Count a heartbeat, and return whether its connection is spared. */
static bool
sender_note(struct gather_sender *s, struct instant now)
{
	if (!instant_before(now, instant_add(s->answered, GATHER_PROMPT)))
		s->prompt_count = 0;
	else if (s->prompt_count < GATHER_PROMPT_COUNT)
		s->prompt_count++;
	return (s->prompt_count == GATHER_PROMPT_COUNT);
}

enum gather_action
gather_add(struct gather *g, struct gather_sender *s, struct instant now)
{
	bool is_high = rate_note(g, now);

	if (sender_note(s, now) || !is_high ||
	    instant_before(now, g->paused_until)) {
		gather_cut_short(g);
		return (GATHER_SEND);
	}
	if (g->has_group)
		return (GATHER_JOIN);
	g->has_group = true;
	g->begun = now;
	return (GATHER_BEGIN);
}

void
gather_due(struct gather *g, struct instant now)
{
	struct instant last = g->recent[(g->count - 1) % GATHER_RECENT];

	assert(g->has_group);
	g->has_group = false;
	if (instant_since(last, g->begun).ns >= GATHER_WAIT.ns / 2)
		g->pause.ns = 0;
	else if (g->pause.ns == 0)
		g->pause = GATHER_WAIT;
	else if (g->pause.ns < GATHER_PAUSE_MAX.ns / 2)
		g->pause.ns *= 2;
	else
		g->pause = GATHER_PAUSE_MAX;
	g->paused_until = instant_add(now, g->pause);
}

void
gather_cut_short(struct gather *g)
{
	g->has_group = false;
}
