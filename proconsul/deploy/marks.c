/* Takes the turn, and sets and removes the marks; see deploy.h. */
#include "deploy.h"
#include "proconsul/commands/maint.h"

#define LOCK_PATIENCE SECONDS(10) /* its holders only count and mark */
#define RETRY_MAX     SECONDS(60)

/* An instance that replaces one with an operator's mark gets that mark's reason,
 * so no deployment removes it. */
static bool
mark_send(struct deploy *x, const struct instance *one, bool is_enabled)
{
	const struct earlier *held = deployment_held_before(&x->core, one);
	struct slice reason =
	    held != nullptr ? held->reason
			    : arena_printf(&x->arena, DEPLOY_REASON "%.*s",
				  SLICE_ARGS(one->machine));
	bool is_mode =
	    is_enabled ? x->lacks_traffic_marks : one->is_in_maintenance;
	struct request request;

	maint_request(&request, &x->arena,
	    is_mode ? nullptr : arena_text(&x->arena, one->node),
	    arena_text(&x->arena, one->id),
	    is_enabled ? arena_text(&x->arena, reason) : nullptr);
	if (!deploy_ask(x, &request, nullptr, nullptr))
		return (false);
	printf("Instance \"%.*s\" on node \"%.*s\" %s\n", SLICE_ARGS(one->id),
	    SLICE_ARGS(one->node),
	    is_enabled		 ? "is out of traffic"
	    : one->is_registered ? "is back in traffic"
				 : "is gone, and its mark is removed");
	if (is_enabled && held != nullptr)
		say_error("Warning: %.*s replaces %.*s, which an operator has "
			  "taken out. It has the same mark now, but may have "
			  "had traffic since it registered",
		    SLICE_ARGS(one->name), SLICE_ARGS(held->name));
	return (true);
}

static bool
marks_set(struct deploy *x)
{
	DEPLOY_EACH(x, one)
		if (deployment_owns(&x->core, one) && one->mark == MARK_NONE &&
		    !mark_send(x, one, true))
			return (false);
	return (true);
}

/* --- Taking the turn. --- */

static void
key_choose(struct deploy *x, struct slice service, struct slice machine)
{
	struct arena *arena = &x->run->arena;

	x->lock.key = arena_text(arena, deploy_key(arena, service, machine));
}

static bool
key_acquire(struct deploy *x, struct slice service, struct slice machine)
{
	key_choose(x, service, machine);
	x->lock.timeout = LOCK_PATIENCE;
	if (lock_key_acquire(&x->lock) == LOCK_HELD)
		return (true);
	if (x->run->why.size == 0)
		buf_printf(&x->run->why, "the key %s is locked", x->lock.key);
	return (false);
}

/* Acquire the key with this last part for each service. */
static bool
keys_acquire(struct deploy *x, struct slice machine)
{
	for (size_t i = 0; i < x->services.count; i++)
		if (!key_acquire(x, x->services.items[i], machine))
			return (false);
	return (true);
}

/* If this fails, the others wait for the end of our session. */
static void
locks_release(struct deploy *x)
{
	for (size_t i = 0; i < x->services.count; i++) {
		key_choose(x, x->services.items[i], SLICE(LOCK_KEY));
		if (lock_key_release(&x->lock) != ERR_OK ||
		    lock_key_remove(&x->lock) != ERR_OK)
			buf_reset(&x->run->why);
	}
}

/* A lock does not stop a holder that has stalled and lost it. So the marks count
 * only if the session still has all keys once they are set. */
static bool
turn_mark(struct deploy *x)
{
	const struct slice_list *machines = &x->core.machines;

	for (size_t i = 0; i < machines->count; i++)
		if (!keys_acquire(x, machines->items[i]))
			return (false);
	if (!marks_set(x) || !deploy_survey(x))
		return (false);
	if (x->held_count != x->services.count * (machines->count + 1))
		return (FAIL(&x->run->why, false, "the lock was lost"));
	if (!deployment_is_out(&x->core, x->surveys))
		return (FAIL(&x->run->why, false,
		    "the catalog still has an instance in traffic"));
	return (true);
}

/* Keeps the error that has made this necessary, unless it fails itself. */
static void
turn_undo(struct deploy *x)
{
	struct buf cause = x->run->why;
	unsigned status = x->lock.status;

	x->run->why = (struct buf){};
	if (!deploy_put_back(x, true)) {
		buf_printf(deployment_news(&x->core),
		    "Could not take the turn (%s), nor give it back: %s",
		    buf_text(&cause), buf_text(&x->run->why));
		deployment_end(&x->core, RESULT_UNFINISHED);
	}
	buf_deinit(&x->run->why);
	x->run->why = cause;
	x->lock.status = status;
}

static bool
turn_take(struct deploy *x)
{
	struct deployment *d = &x->core;

	if ((x->lock.session == nullptr &&
		lock_session_create(&x->lock) != ERR_OK) ||
	    !keys_acquire(x, SLICE(LOCK_KEY)) || !deploy_survey(x))
		return (false);
	turn_judge(d, x->surveys, instant_now());
	if (d->state != DEPLOY_MARKING)
		return (true);
	d->state = DEPLOY_WAITING;
	deployment_remember(d, x->surveys);
	if (!turn_mark(x)) {
		turn_undo(x);
		return (false);
	}
	locks_release(x);
	deployment_enter(d, DEPLOY_DRAINING, instant_now());
	return (true);
}

/* The end of a session deletes its keys. */
bool
deploy_take_turn(struct deploy *x)
{
	struct buf why;
	bool is_ok;

	x->core.state = DEPLOY_WAITING;
	is_ok = turn_take(x);
	if (x->core.state == DEPLOY_DRAINING)
		return (true);
	why = x->run->why;
	x->run->why = (struct buf){};
	lock_session_destroy(&x->lock);
	buf_deinit(&x->run->why);
	x->run->why = why;
	return (is_ok);
}

bool
deploy_recount(struct deploy *x)
{
	struct instant end = instant_add(instant_now(), RETRY_MAX);

	while (!deploy_survey(x)) {
		if (deploy_is_refused(x) ||
		    !instant_before(instant_now(), end) ||
		    !lock_sleep(&x->lock, DEPLOY_PAUSE))
			return (false);
		buf_reset(&x->run->why);
	}
	return (true);
}

/* --- After the command. --- */

bool
deploy_copy_marks(struct deploy *x)
{
	DEPLOY_EACH(x, one)
		if (one->mark == MARK_NONE &&
		    deployment_held_before(&x->core, one) != nullptr &&
		    !mark_send(x, one, true))
			return (false);
	return (true);
}

static bool
marks_remove(struct deploy *x, bool only_new)
{
	if (!deploy_survey(x))
		return (false);
	DEPLOY_EACH(x, one) {
		const struct earlier *e = deployment_earlier(&x->core, one);

		if (deployment_owns(&x->core, one) &&
		    one->mark == MARK_DEPLOYMENT &&
		    !(only_new && e != nullptr && e->was_left_out) &&
		    !mark_send(x, one, false))
			return (false);
	}
	return (true);
}

/* A signal that has come before does not end the tries. */
bool
deploy_put_back(struct deploy *x, bool only_new)
{
	struct instant end = instant_add(instant_now(), RETRY_MAX);
	bool was_stopped = x->lock.is_stopped, is_done;

	x->lock.is_stopped = false;
	while (!(is_done = marks_remove(x, only_new)) &&
	       !deploy_is_refused(x) && instant_before(instant_now(), end) &&
	       lock_sleep(&x->lock, DEPLOY_PAUSE))
		buf_reset(&x->run->why);
	x->lock.is_stopped |= was_stopped;
	return (is_done);
}

/* Returns whether a new instance of the same service has our mark. */
static bool
has_heir(const struct deploy *x, const struct instance *gone)
{
	DEPLOY_EACH(x, one)
		if (slice_equal(one->service, gone->service) &&
		    one->is_registered && deployment_owns(&x->core, one) &&
		    one->mark == MARK_DEPLOYMENT &&
		    deployment_earlier(&x->core, one) == nullptr)
			return (true);
	return (false);
}

/* The mark of a new ID takes the place of those of the old ones. */
bool
deploy_keep_out(struct deploy *x)
{
	if (!deploy_survey(x) || !marks_set(x) || !deploy_survey(x))
		return (false);
	DEPLOY_EACH(x, one)
		if (!one->is_registered && deployment_owns(&x->core, one) &&
		    has_heir(x, one) && !mark_send(x, one, false))
			return (false);
	return (deploy_survey(x));
}
