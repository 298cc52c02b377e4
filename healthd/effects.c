/* Passes the effects of the core to the files that carry them out. */
#include "healthd.h"

/* An effect that fails at once appends further effects. */
void
effects_do(struct healthd *h)
{
	for (size_t i = 0; i < h->local.effect_count; i++) {
		struct effect e = h->local.effects[i];

		persist_do(&h->persist, &e);
		probe_do(h, &e);
		reaper_do(h, &e);
	}
	local_effects_clear(&h->local);
}
