/* Instances whose address and port are taken; see takeover.h. */
#include <stddef.h>
#include <stdlib.h>

#include "common/base/xmalloc.h"
#include "takeover.h"
#include "target.h"

#define SWEEP_PAUSE SECONDS(60) /* between walks that have no cause */

struct listener {
	struct row at_port; /* must be first; points into `key` */
	struct row with_id; /* the same ID, without a group */
	struct buf key;
	/* It is INSTANT_NEVER while the catalog has the instance. */
	struct instant kept_until;
	bool may_be_held; /* it has registered itself, and is not held yet */
	struct instant starting_until; /* see TAKEOVER_START_WAIT */
	/* A silence is remembered until this time, which is INSTANT_NEVER while
	 * the silence lasts. */
	struct instant silent_until;
	uint64_t silent_index;	/* was `last_index` when the silence began */
	struct buf taker;	/* the ID of a newcomer since then, or empty */
	struct instant hold_at; /* applies while there is one */
};

static struct listener *
listener_find(const struct takeovers *all, struct slice id)
{
	const size_t offset = offsetof(struct listener, with_id);
	char *row = (char *)table_find(&all->by_id, id);

	return (row == NULL ? NULL : (void *)(row - offset));
}

static void
listener_free(struct takeovers *all, struct listener *one)
{
	table_remove(&all->by_port, &one->at_port);
	table_remove(&all->by_id, &one->with_id);
	buf_deinit(&one->key);
	buf_deinit(&one->taker);
	free(one);
}

void
takeovers_clear(struct takeovers *all)
{
	table_deinit(&all->by_id);
	for (size_t i = all->by_port.count; i-- > 0;)
		listener_free(all, (void *)all->by_port.rows[i]);
	table_deinit(&all->by_port);
	*all = (struct takeovers){};
}

/* --- Silences. --- */

static bool
was_silent(const struct listener *one, struct instant now)
{
	return (instant_before(now, one->silent_until));
}

static bool
is_to_hold(const struct listener *one, struct instant now)
{
	return (
	    one->may_be_held && one->taker.size > 0 && was_silent(one, now));
}

static void
silence_forget(struct listener *one)
{
	one->silent_until = (struct instant){};
	buf_deinit(&one->taker);
}

void
takeover_note_life(struct takeovers *all, struct slice id, struct instant now)
{
	struct listener *one = listener_find(all, id);

	if (one == NULL)
		return;
	silence_forget(one);
	one->starting_until = instant_add(now, TAKEOVER_START_WAIT);
}

/* A timeout below the check's threshold may be a pause of a living program. A
 * check that has never passed says nothing about who was at its target. */
static bool
shows_silence(const struct local_check *c)
{
	return (
	    c->check.has_passed && (c->vacant_address.size > 0 ||
				       slice_is(c->check.status, "critical")));
}

void
takeover_note_result(struct takeovers *all, const struct local *l,
    const struct local_check *c, bool is_answered, struct instant now)
{
	const struct local_service *s =
	    local_service_find(l, c->check.service_id);
	struct listener *one = listener_find(all, c->check.service_id);

	if (one == NULL || s == NULL ||
	    !slice_equal_fold(
		target_of_check(&c->type).host, s->service.address))
		return;
	if (is_answered) {
		one->starting_until = now;
		one->silent_until = instant_min(
		    one->silent_until, instant_add(now, TAKEOVER_MEMORY));
	} else if (shows_silence(c) &&
		   !instant_before(now, one->starting_until)) {
		if (!was_silent(one, now)) {
			silence_forget(one);
			one->silent_index = all->last_index;
		}
		one->silent_until = INSTANT_NEVER;
	}
}

/* --- Changes of the catalog. --- */

static bool
has_left(const struct listener *one)
{
	return (one->kept_until.ns != INSTANT_NEVER.ns);
}

/* Let a newcomer take its port from the silent instances. The index rules out
 * one that a new leader has merely been late to learn of. The port has changed
 * hands, so an instance that has left it is a newcomer if it returns. */
static void
port_take(struct takeovers *all, struct slice port,
    const struct shared_instance *from, struct instant now)
{
	struct listener *one;
	size_t i = 0;

	while ((one = (void *)table_in_group(&all->by_port, port, i)) != NULL) {
		if (has_left(one)) {
			listener_free(all, one);
			continue;
		}
		i++;
		if (!was_silent(one, now) || one->taker.size > 0 ||
		    from->service->indexes.modify_index <= one->silent_index)
			continue;
		buf_put_slice(&one->taker, from->id);
		one->hold_at = instant_add(now, TAKEOVER_GRACE);
		all->due = instant_min(all->due, one->hold_at);
	}
}

/* Returns the row of an instance. If there was none, it is a newcomer. */
static struct listener *
listener_of(struct takeovers *all, const struct shared_instance *from,
    struct instant now)
{
	struct buf key = {};
	struct listener *one;
	struct slice port;

	buf_put_slice(&key, from->id);
	buf_put_be32(&key, (uint32_t)from->service->port);
	buf_put_slice(&key, from->service->address);
	port = slice_tail(buf_slice(&key), from->id.size);
	for (size_t i = 0;
	    (one = (void *)table_in_group(&all->by_port, port, i)) != NULL; i++)
		if (slice_equal(one->at_port.id, from->id)) {
			buf_deinit(&key);
			return (one);
		}
	port_take(all, port, from, now);
	one = xcalloc(1, sizeof(*one));
	one->key = key;
	one->with_id.id = slice_head(buf_slice(&key), from->id.size);
	one->at_port = (struct row){ one->with_id.id, port };
	table_insert(&all->by_port, &one->at_port);
	return (one);
}

static void
port_leave(struct takeovers *all, struct listener *one, struct instant now)
{
	silence_forget(one);
	one->kept_until = instant_add(now, TAKEOVER_MEMORY);
	table_remove(&all->by_id, &one->with_id);
}

/* A hold uses up the silence, so none follows if an operator ends it. */
void
takeover_note_instance(struct takeovers *all,
    const struct shared_instance *from, struct instant now)
{
	struct listener *old = listener_find(all, from->id), *one = NULL;

	if (from->service != NULL && from->service->port != 0)
		one = listener_of(all, from, now);
	if (old != NULL && old != one)
		port_leave(all, old, now);
	if (one == NULL)
		return;
	if (old != one)
		table_insert(&all->by_id, &one->with_id);
	one->kept_until = INSTANT_NEVER;
	one->may_be_held = from->is_own && !from->is_held;
	if (from->is_held)
		silence_forget(one);
	if (from->is_renewed)
		takeover_note_life(all, from->id, now);
	if (all->last_index < from->service->indexes.modify_index)
		all->last_index = from->service->indexes.modify_index;
}

/* --- Holds. --- */

static void
hold_ask(struct listener *one, struct local *l, struct instant now)
{
	if (instant_before(now, one->hold_at))
		return;
	local_effect(l, EFFECT_REAP, one->with_id.id, 0);
	one->hold_at = instant_add(now, TAKEOVER_RETRY);
}

void
takeovers_review(struct takeovers *all, struct local *l, struct instant now)
{
	if (instant_before(now, all->due))
		return;
	all->due = instant_add(now, SWEEP_PAUSE);
	for (size_t i = all->by_port.count; i-- > 0;) {
		struct listener *one = (void *)all->by_port.rows[i];

		if (is_to_hold(one, now)) {
			hold_ask(one, l, now);
			all->due = instant_min(all->due, one->hold_at);
		} else if (!instant_before(now, one->kept_until)) {
			listener_free(all, one);
		}
	}
}

struct slice
takeover_find_taker(
    const struct takeovers *all, struct slice id, struct instant now)
{
	const struct listener *one = listener_find(all, id);

	return (one != NULL && is_to_hold(one, now) ? buf_slice(&one->taker)
						    : SLICE(""));
}
