/* Heartbeats that stop together; see outage.h. */
#include <stdlib.h>

#include "common/base/xmalloc.h"
#include "outage.h"

#define MACHINES_MIN 2

/* The heartbeats of one check, or of all checks of a machine. */
struct sender {
	struct slice address; /* lent */
	struct instant last;  /* as from last_of() */
	struct instant beat;  /* the last real heartbeat, or zero */
	struct instant overdue;
};

/* Returns the time of a TTL check's last heartbeat. If this leader has seen
 * none, the start of the TTL stands for it. Otherwise an election during an
 * outage would end the protection. */
static struct instant
last_of(const struct local_check *c)
{
	if (c->beat.count > 0)
		return (c->beat.last);
	return ((struct instant){ c->timer.due.ns - c->type.ttl.ns });
}

static struct instant
overdue_of(const struct local_check *c)
{
	struct duration limit = beat_two_missed(&c->beat, c->type.ttl);

	return (instant_add(last_of(c), limit.ns > 0 ? limit : c->type.ttl));
}

/* A new leader cannot tell since when a check has been dead. It leaves out
 * those that are never removed, since they may have piled up for weeks. */
static bool
is_sender(const struct local_check *c)
{
	return (c->kind == CHECK_TTL &&
		(c->beat.count > 0 ||
		    (c->check.has_passed &&
			check_deregister_after(&c->type).ns > 0)));
}

/* Sort by address, and the latest heartbeat of each address first. */
static int
sender_compare(const void *left, const void *right)
{
	const struct sender *a = left, *b = right;
	int order = slice_compare(a->address, b->address);

	if (order != 0)
		return (order);
	return ((a->last.ns < b->last.ns) - (a->last.ns > b->last.ns));
}

/* Fill in a sender for each machine, and return their count. `out` has room for
 * all checks. */
static size_t
machines_list(const struct local *l, struct sender *out)
{
	size_t checks = 0, count = 0;

	for (size_t i = 0; i < l->checks.count; i++) {
		const struct local_check *c = (void *)l->checks.rows[i];
		const struct local_service *s;

		if (is_sender(c) &&
		    (s = local_service_find(l, c->check.service_id)) != NULL)
			out[checks++] = (struct sender){ s->service.address,
				last_of(c), c->beat.last, overdue_of(c) };
	}
	qsort(out, checks, sizeof(*out), sender_compare);
	for (size_t i = 0; i < checks; i++) {
		struct sender *m;

		if (count == 0 ||
		    !slice_equal(out[count - 1].address, out[i].address))
			out[count++] = out[i];
		m = &out[count - 1];
		m->beat = instant_max(m->beat, out[i].beat);
		if (instant_before(m->last, out[i].overdue))
			m->overdue = instant_min(m->overdue, out[i].overdue);
	}
	return (count);
}

static bool
has_stopped(const struct sender *m, struct instant now)
{
	return (!instant_before(now, m->overdue));
}

/* Returns the times that an outage would have if it began now. A heartbeat is
 * missed halfway to being overdue. */
static struct outage
outage_suppose(const struct sender *all, size_t count, struct instant now)
{
	struct outage o = { .missed = INSTANT_NEVER, .reviewed = now };

	for (size_t i = 0; i < count; i++)
		if (has_stopped(&all[i], now))
			o.begun = instant_max(o.begun, all[i].last);
	for (size_t i = 0; i < count; i++) {
		const struct sender *m = &all[i];
		struct instant half = { m->last.ns / 2 + m->overdue.ns / 2 };

		if (has_stopped(m, now) && instant_before(o.begun, m->overdue))
			o.missed = instant_min(o.missed, half);
	}
	o.missed = instant_max(o.missed, o.begun);
	return (o);
}

/* Returns how many machines are silent in an outage, or 0 if it is over. A
 * machine whose next heartbeat is not due yet counts for neither side. */
static size_t
silent_count(const struct outage *o, const struct sender *all, size_t count,
    struct instant now)
{
	size_t silent = 0, beating = 0;

	if (!instant_before(now, instant_add(o->begun, OUTAGE_MAX)))
		return (0);
	for (size_t i = 0; i < count; i++)
		if (has_stopped(&all[i], now))
			silent += instant_before(o->begun, all[i].overdue);
		else
			beating += instant_before(o->missed, all[i].beat);
	return (silent > beating ? silent : 0);
}

void
outage_review(struct outage *o, const struct local *l, struct duration pause,
    struct instant now)
{
	struct sender *all;
	size_t count;

	if (instant_before(now, instant_add(o->reviewed, pause)))
		return;
	o->reviewed = now;
	all = xcalloc(l->checks.count + 1, sizeof(*all));
	count = machines_list(l, all);
	if (o->machines > 0) {
		o->machines = silent_count(o, all, count, now);
		o->has_held = o->has_held && o->machines > 0;
		o->ended = now;
	} else {
		struct outage next = outage_suppose(all, count, now);

		next.machines = silent_count(&next, all, count, now);
		if (next.machines >= MACHINES_MIN &&
		    instant_before(o->begun, next.begun))
			*o = next;
	}
	free(all);
}

/* A check whose TTL had ended before the outage has another cause. */
static bool
is_excused(
    const struct outage *o, const struct local_check *c, struct instant now)
{
	struct instant until = instant_add(o->begun, OUTAGE_MAX);

	if (o->machines == 0)
		until = instant_min(
		    until, instant_add(instant_add(o->ended, c->type.ttl),
			       OUTAGE_GRACE));
	return (c->kind == CHECK_TTL && instant_before(now, until) &&
		!instant_before(now, overdue_of(c)) &&
		instant_before(o->begun, instant_add(last_of(c), c->type.ttl)));
}

bool
outage_holds(struct outage *o, const struct local *l, struct slice service_id,
    struct instant now)
{
	const struct local_check *c;

	if (o->begun.ns == 0)
		return (false);
	for (size_t i = 0; (c = local_check_of(l, service_id, i)) != NULL; i++)
		if (c->taken_since.ns != INSTANT_NEVER.ns ||
		    (c->deregister_after.ns > 0 &&
			instant_before(
			    instant_add(c->critical_since, c->deregister_after),
			    now) &&
			!is_excused(o, c, now)))
			return (false);
	o->has_held = o->machines > 0;
	return (true);
}
