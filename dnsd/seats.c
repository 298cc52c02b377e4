/* The seats of open questions; see seats.h. */
#include <assert.h>

#include "seats.h"

void
seats_init(struct seats *all, size_t count)
{
	assert(count >= SEAT_KINDS);
	*all = (struct seats){ .count_max = count / SEAT_KINDS };
	TAILQ_INIT(&all->taken[SEAT_FIRM]);
	TAILQ_INIT(&all->taken[SEAT_SPARE]);
}

bool
seats_are_crowded(const struct seats *all)
{
	return (all->counts[SEAT_FIRM] == all->count_max);
}

struct seat *
seats_take(struct seats *all, struct seat *seat)
{
	struct seat *oldest = NULL;

	assert(!seat->is_taken);
	seat->kind = seats_are_crowded(all) ? SEAT_SPARE : SEAT_FIRM;
	if (all->counts[seat->kind] == all->count_max) {
		oldest = TAILQ_FIRST(&all->taken[SEAT_SPARE]);
		seats_leave(all, oldest);
	}
	seat->is_taken = true;
	TAILQ_INSERT_TAIL(&all->taken[seat->kind], seat, link);
	all->counts[seat->kind]++;
	return (oldest);
}

void
seats_leave(struct seats *all, struct seat *seat)
{
	if (!seat->is_taken)
		return;
	seat->is_taken = false;
	TAILQ_REMOVE(&all->taken[seat->kind], seat, link);
	all->counts[seat->kind]--;
}
