/* The slots of open questions; see recursor_slots.h. */
#include <assert.h>

#include "recursor_slots.h"

void
recursor_slots_init(struct recursor_slots *all, size_t count)
{
	assert(count >= SLOT_KINDS);
	*all = (struct recursor_slots){ .count_max = count / SLOT_KINDS };
	TAILQ_INIT(&all->taken[SLOT_FIRM]);
	TAILQ_INIT(&all->taken[SLOT_SPARE]);
}

bool
recursor_slots_are_crowded(const struct recursor_slots *all)
{
	return (all->counts[SLOT_FIRM] == all->count_max);
}

struct recursor_slot *
recursor_slots_take(struct recursor_slots *all, struct recursor_slot *slot)
{
	struct recursor_slot *oldest = NULL;

	assert(!slot->is_taken);
	slot->kind = recursor_slots_are_crowded(all) ? SLOT_SPARE : SLOT_FIRM;
	if (all->counts[slot->kind] == all->count_max) {
		oldest = TAILQ_FIRST(&all->taken[SLOT_SPARE]);
		recursor_slots_leave(all, oldest);
	}
	slot->is_taken = true;
	TAILQ_INSERT_TAIL(&all->taken[slot->kind], slot, link);
	all->counts[slot->kind]++;
	return (oldest);
}

void
recursor_slots_leave(struct recursor_slots *all, struct recursor_slot *slot)
{
	if (!slot->is_taken)
		return;
	slot->is_taken = false;
	TAILQ_REMOVE(&all->taken[slot->kind], slot, link);
	all->counts[slot->kind]--;
}
