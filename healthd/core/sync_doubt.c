/*
 * Notices that an older push may have been applied after a newer one, or that
 * a comparison may have missed one, and brings the next comparison forward; see
 * "Doubt" in sync.h.
 *
 * Tests  tests/healthd/sync_doubt_test.c
 */
#include "common/model/errors.h"
#include "sync_parts.h"

/* TCP repeats a lost push after ever longer pauses, also once its connection is
 * closed. So our pauses grow by a share of the time since the loss. */
#define LOST_SPAN  SECONDS(300)
#define LOST_SHARE 8
/* While a push waits this long, the client may change to another server, so the
 * next push takes another route. Faster pushes overlap often, but hardly ever
 * change places. */
#define STALL_MIN SECONDS(2)

/* The random part of a wait grows with each member. So if all agents have lost
 * a push, they compare 400 times a second on average, however many they are. An
 * overtaken push costs only one comparison, which may therefore come sooner. */
/* clang-format off */
static const struct {
	int64_t least_ms, per_member_ms;
} waits[] = {
	[DOUBT_OVERTAKEN] = { 500,   1 },
	[DOUBT_OVERLAP]   = { 15000, 5 },
	[DOUBT_STALL]     = { 500,   5 },
	[DOUBT_LOST]      = { 1000,  5 },
	[DOUBT_UNPUSHED]  = { 500,   5 },
};
/* clang-format on */

/* --- Judging a push that has ended. --- */

enum order {
	ORDER_KEPT,	 /* a newer change, if any, is yet to be sent */
	ORDER_LIKELY,	 /* a newer change is sent, but not answered */
	ORDER_OVERTAKEN, /* a newer change counts as done */
};

/* Returns the worse of `so_far` and the order for one row of the push. */
static enum order
order_add(enum order so_far, const struct push *p, const struct mark *m)
{
	bool is_removal =
	    p->kind == PUSH_SERVICE_GONE || p->kind == PUSH_CHECK_GONE;

	if (so_far == ORDER_OVERTAKEN ||
	    (is_removal && (m == NULL || m->is_deleted)))
		return (so_far);
	if (m == NULL || (m->change > p->made.rows && m->is_in_sync))
		return (ORDER_OVERTAKEN);
	return (m->pushing > p->made.rows ? ORDER_LIKELY : so_far);
}

/* The push of a check registers its service too. */
static enum order
order_of(const struct sync *s, const struct local *l, const struct push *p)
{
	const struct node_service *service = p->registration.service;
	bool is_service =
	    p->kind == PUSH_SERVICE || p->kind == PUSH_SERVICE_GONE;
	enum order order;

	if (p->kind == PUSH_NODE)
		return (p->made.node == s->node_changes ? ORDER_KEPT
							: ORDER_OVERTAKEN);
	order = order_add(ORDER_KEPT, p, local_mark_find(l, is_service, p->id));
	if (service != NULL && !is_service)
		order =
		    order_add(order, p, local_mark_find(l, true, service->id));
	for (size_t i = 0; i < p->check_count; i++)
		order = order_add(
		    order, p, local_mark_find(l, false, p->check_ids[i]));
	return (order);
}

static bool
has_lost_push(const struct doubt *d, struct instant now)
{
	return (d->lost_at.ns != INSTANT_NEVER.ns &&
		instant_since(now, d->lost_at).ns < LOST_SPAN.ns);
}

static void
loss_note(struct doubt *d, const struct push *p, struct instant now)
{
	if (!has_lost_push(d, now) || p->made.rows < d->lost.rows ||
	    p->made.node < d->lost.node)
		d->lost = p->made;
	d->lost_at = now;
}

/* The time is drawn only once: the least of many draws would not be spread. */
static void
reason_add(struct sync *s, struct local *l, enum doubt_reason reason,
    struct instant from)
{
	struct duration span =
	    MILLISECONDS(s->members * waits[reason].per_member_ms);

	if (s->doubt.due[reason].ns != INSTANT_NEVER.ns)
		return;
	from = instant_add(from, MILLISECONDS(waits[reason].least_ms));
	s->doubt.due[reason] = instant_add(from, local_random(l, span));
}

void
doubt_pushed(struct sync *s, struct local *l, const struct push *p, bool is_ok,
    struct slice text, struct instant now)
{
	struct doubt *d = &s->doubt;
	enum order order = ORDER_KEPT;

	if (!is_ok && error_may_arrive(text))
		loss_note(d, p, now);
	else if (is_ok || error_may_have_applied(text))
		order = order_of(s, l, p);
	if (s->is_comparing && p->made.rows < d->comparable)
		d->comparable = p->made.rows;
	if (order == ORDER_OVERTAKEN)
		reason_add(s, l, DOUBT_OVERTAKEN, now);
	/* Only a comparison after the answer to the newer push is proof. */
	d->has_overlap |= order == ORDER_LIKELY;
	d->has_stall |= order == ORDER_LIKELY && p->took.ns >= STALL_MIN.ns;
	if (d->has_overlap)
		reason_add(
		    s, l, d->has_stall ? DOUBT_STALL : DOUBT_OVERLAP, now);
	d->has_overlap &= s->pushes > 0;
	d->has_stall &= d->has_overlap;
}

/* --- Comparisons. --- */

static void
reasons_clear(struct doubt *d)
{
	for (size_t i = 0; i < COUNT_OF(d->due); i++)
		d->due[i] = INSTANT_NEVER;
}

void
doubt_init(struct doubt *d)
{
	*d = (struct doubt){ .lost_at = INSTANT_NEVER };
	reasons_clear(d);
}

void
doubt_begin(struct doubt *d)
{
	d->needs_leader |= d->due[DOUBT_OVERTAKEN].ns != INSTANT_NEVER.ns ||
			   d->due[DOUBT_STALL].ns != INSTANT_NEVER.ns ||
			   d->due[DOUBT_UNPUSHED].ns != INSTANT_NEVER.ns;
	d->comparable = UINT64_MAX;
	d->is_outdated = d->has_found_unpushed = false;
	reasons_clear(d);
}

void
sync_note_freshness(struct sync *s, const struct query_meta *meta)
{
	s->doubt.is_outdated |=
	    !meta->known_leader || meta->last_contact.ns > SYNC_MAX_STALE.ns;
}

void
doubt_compared(struct sync *s, struct local *l, struct instant now)
{
	struct doubt *d = &s->doubt;

	if (d->has_found_unpushed && !d->needs_leader &&
	    (s->has_compared || d->is_outdated))
		reason_add(s, l, DOUBT_UNPUSHED, now);
	d->needs_leader = false;
}

/* A lost push can do no harm while nothing has changed since it was made. */
static void
loss_follow(struct sync *s, struct local *l, struct instant now)
{
	struct doubt *d = &s->doubt;
	struct duration pause;

	if (!has_lost_push(d, now) ||
	    (d->lost.rows == l->changes && d->lost.node == s->node_changes))
		return;
	pause.ns = instant_since(now, d->lost_at).ns / LOST_SHARE;
	reason_add(s, l, DOUBT_LOST, instant_add(now, pause));
}

struct instant
doubt_due(struct sync *s, struct local *l, struct instant now)
{
	struct instant first = INSTANT_NEVER;

	loss_follow(s, l, now);
	for (size_t i = 0; i < COUNT_OF(s->doubt.due); i++)
		first = instant_min(first, s->doubt.due[i]);
	return (first);
}
