/* How many clients to send away; see shedding.h. */
#include "common/model/dataplane_types.h"
#include "shedding.h"

#define CALLS_PER_ENDED 100
#define TRIAL_S		20
#define PAUSE_S		600

/* A quarter above the share is tolerated. */
static bool
has_too_many(size_t streams, size_t share)
{
	return (share > 0 && streams >= SPREAD_STREAMS_MIN &&
		streams > share + share / 4);
}

/* Clients may have no way to another server, as behind a balancer. So there is
 * a pause unless a quarter of the ended calls have taken a stream along. */
static void
trial_end(struct shedding *s, size_t streams)
{
	bool has_helped = streams + s->ended / 4 <= s->streams_before;

	*s = (struct shedding){ .pause = has_helped ? 0 : PAUSE_S };
}

size_t
shedding_step(struct shedding *s, size_t streams, size_t share, size_t calls)
{
	size_t count = calls / CALLS_PER_ENDED;

	if (s->seconds == TRIAL_S)
		trial_end(s, streams);
	if (s->pause > 0) {
		s->pause--;
		return (0);
	}
	/* The trial goes on later, or clients that leave and come back could
	 * keep it from ever ending. */
	if (calls == 0 || !has_too_many(streams, share)) {
		if (streams <= share)
			*s = (struct shedding){ 0 };
		return (0);
	}
	if (s->seconds++ == 0 || streams > s->streams_before)
		s->streams_before = streams;
	count = count > 0 ? count : 1;
	s->ended += count;
	return (count);
}
