/*
 * The queue of effects; see effects.h.
 *
 * Tests  tests/sim/views_sim.c
 */
#include <assert.h>
#include <string.h>

#include "effects.h"

/* The queue keeps its memory up to this size, so a read allocates nothing. An
 * event for all views may need megabytes, which are freed again. */
#define KEPT_BYTES_MAX ((size_t)16 * 1024)

void
effects_put(struct follow *f, struct follow_effect effect)
{
	assert(f->effects_taken == 0);
	buf_put(&f->effects, &effect, sizeof(effect));
}

bool
effects_take(struct follow *f, struct follow_effect *effect)
{
	if (f->effects.size == 0)
		return (false);
	memcpy(effect, f->effects.data + f->effects_taken, sizeof(*effect));
	f->effects_taken += sizeof(*effect);
	if (f->effects_taken < f->effects.size) {
		assert(effect->kind != FOLLOW_VIEW_APPLY);
		return (true);
	}
	f->effects_taken = 0;
	if (f->effects.capacity > KEPT_BYTES_MAX)
		buf_deinit(&f->effects);
	else
		buf_reset(&f->effects);
	return (true);
}
