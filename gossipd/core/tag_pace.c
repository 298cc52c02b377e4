/* Decides when the tag of faults changes; see tag_pace.h. */
#include <assert.h>
#include <stdio.h>

#include "tag_pace.h"
#include "random.h"

#define ROUND_MS    2000
#define CROWDED_MS  10000 /* between counts, while there is no room */
#define HOLD_STEP_S 5
#define HOLD_MAX_S  25
#define STEADY	    SECONDS(300)

/* Each round earlier is half as likely. */
static struct duration
wait_draw(struct tag_pace *h, size_t members)
{
	int64_t rounds = 0;

	for (size_t n = TROUBLE_CARRIERS_MAX; n < members; n *= 2)
		rounds++;
	while (rounds > 0 && random_below(&h->random, 2) == 0)
		rounds--;
	return (MILLISECONDS(rounds * ROUND_MS));
}

/* Returns for how long a tag must be wrong before it is changed or removed. */
static struct duration
hold_of(const struct tag_pace *h)
{
	int64_t hold_s = HOLD_STEP_S * (int64_t)(h->changes - 1);

	return (SECONDS(hold_s < HOLD_MAX_S ? hold_s : HOLD_MAX_S));
}

static void
phase_set(struct tag_pace *h, enum tag_pace_phase phase, struct instant now,
    struct duration wait)
{
	h->phase = phase;
	h->due = instant_add(now, wait);
}

static void
tag_change(struct tag_pace *h, const struct tag_pace_facts *f)
{
	assert(f->wanted.size <= TROUBLE_TAG_BYTES_MAX);
	if (instant_since(f->now, h->changed_at).ns > STEADY.ns)
		h->changes = 0;
	h->changes++;
	h->changed_at = f->now;
	h->phase = TAG_PACE_CONTENT;
	snprintf(h->tag, sizeof(h->tag), "%.*s", SLICE_ARGS(f->wanted));
}

bool
tag_pace_counts(const struct tag_pace *h, const struct tag_pace_facts *f)
{
	return (
	    h->tag[0] == '\0' && f->wanted.size > 0 &&
	    (h->phase != TAG_PACE_CROWDED || !instant_before(f->now, h->due)));
}

/* A wait lasts only as long as there is room. Otherwise the silent agents would
 * be due evenly, and a great many would take a place that has become free. */
bool
tag_pace_step(struct tag_pace *h, const struct tag_pace_facts *f)
{
	if (slice_is(f->wanted, h->tag)) {
		h->phase = TAG_PACE_CONTENT;
		return (false);
	}
	if (tag_pace_counts(h, f)) {
		if (f->carriers >= TROUBLE_CARRIERS_MAX)
			phase_set(h, TAG_PACE_CROWDED, f->now,
			    MILLISECONDS(CROWDED_MS));
		else if (h->phase != TAG_PACE_WAITING)
			phase_set(h, TAG_PACE_WAITING, f->now,
			    wait_draw(h, f->members));
	} else if (h->phase == TAG_PACE_CONTENT) {
		phase_set(h, TAG_PACE_WAITING, f->now, hold_of(h));
	}
	if (h->phase != TAG_PACE_WAITING || instant_before(f->now, h->due))
		return (false);
	tag_change(h, f);
	return (true);
}
