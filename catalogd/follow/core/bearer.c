/*
 * The rights of one token, which all its views share.
 *
 * A version vector says when any ACL has last changed, but not which. After
 * such a change, a view may answer only if its token is known to have kept the
 * rights with which the reply was made. The reply to any view of the token
 * shows that. If none has come, one small read asks for all of them.
 *
 * If that read fails, or names other rights, each view is refreshed when it is
 * needed. So only a view's own call decides what a token may no longer read.
 *
 * Tests  tests/sim/views_sim.c
 */
#include <assert.h>

#include "effects.h"

void
bearer_join(struct bearer *b, struct cached_view *v)
{
	if (LIST_EMPTY(&b->views))
		TAILQ_INIT(&b->reads);
	LIST_INSERT_HEAD(&b->views, v, of_bearer);
}

void
bearer_cancel(struct follow *f, struct bearer *b)
{
	if (b->has_call)
		effects_put(f, (struct follow_effect){
				   FOLLOW_BEARER_CANCEL, .bearer = b });
	b->has_call = false;
}

void
bearer_forget(struct follow *f, struct bearer *b)
{
	bearer_cancel(f, b);
	b->rights_at = b->asked_at = 0;
}

void
bearer_leave(struct follow *f, struct bearer *b, struct cached_view *v)
{
	LIST_REMOVE(v, of_bearer);
	if (!LIST_EMPTY(&b->views))
		return;
	assert(TAILQ_EMPTY(&b->reads));
	bearer_cancel(f, b);
	effects_put(
	    f, (struct follow_effect){ FOLLOW_BEARER_FREE, .bearer = b });
}

void
bearer_hear(
    const struct follow *f, struct bearer *b, const struct version_vector *t)
{
	if (t->history != f->seen.history || t->applied < b->rights_at)
		return;
	b->rights = t->rights;
	b->rights_at = t->applied;
}

bool
bearer_vouches(const struct cached_view *v, uint64_t acl_change)
{
	const struct bearer *b = v->bearer;

	return (v->vector.applied >= acl_change ||
		(b->rights_at >= acl_change && b->rights == v->vector.rights));
}

bool
bearer_is_asked(const struct bearer *b, uint64_t acl_change)
{
	return (b->rights_at >= acl_change || b->asked_at >= acl_change);
}

void
bearer_ask(struct follow *f, struct bearer *b, uint64_t acl_change)
{
	assert(f->upstream.state == UPSTREAM_OPEN);
	if (b->has_call)
		return;
	b->has_call = true;
	b->is_read = false;
	b->min_index =
	    acl_change > seen_acl_change(f) ? acl_change : seen_acl_change(f);
	effects_put(f, (struct follow_effect){ FOLLOW_BEARER_CALL, .bearer = b,
			   .min_index = b->min_index });
}

/* No view ends by these events, so the bearer lives on. A leader ignores a
 * minimum index that it lacks, so asking it again would be in vain. */
void
bearer_step(struct follow *f, struct bearer *b, struct view_input in,
    struct instant now)
{
	bool is_refused = in.event == VIEW_ON_REFUSAL;
	bool is_answered = !is_refused && !in.vector->is_behind;
	const struct view_input told = { VIEW_ON_RIGHTS,
		is_answered ? in.vector : NULL, .min_index = b->min_index };
	struct cached_view *v;

	assert(is_refused || in.event == VIEW_ON_REPLY);
	assert(b->has_call);
	b->has_call = false;
	b->asked_at = b->min_index;
	if (is_answered)
		bearer_hear(f, b, in.vector);
	LIST_FOREACH(v, &b->views, of_bearer) {
		if (v->state == VIEW_SUSPENDED)
			cached_view_step(f, v, is_refused ? in : told, now);
		reads_step(f, v, now);
		review_note(f, v);
	}
}
