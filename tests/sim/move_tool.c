/*
 * The steps of `proconsul migrate` in the move's simulation. Each is one
 * request, and the tool may be killed between any two. Its search for writes
 * that the copy lacks is left out, since clients must be safe without it.
 */
#include <stdlib.h>

#include "move_sim.h"

enum step {
	STEP_NONE,
	STEP_READ_SOURCE,
	STEP_READ_TARGET,
	STEP_CATCH_UP,
	STEP_AWAIT_READY,
	STEP_LOCK,
	STEP_AWAIT_PAUSE,
	STEP_SAVE,
	STEP_RESTORE,
	STEP_AWAIT_PAUSE_AGAIN,
	STEP_RELEASE,
	STEP_TELL_TARGET,
	STEP_AWAIT_MOVED,
	STEP_RESUME,
};

static struct tool {
	enum step step;
	int due_at, gives_up_at;
	enum move_side from;
	struct servers *source, *target; /* lent */
	bool rehearses;
	uint64_t count;
	int session;
	struct store snapshot;
} tool;

static struct move_value
key_read(const struct servers *at)
{
	struct move_value value;

	if (!move_value_parse(slice_of_text(at->store.key), LOG_ID, &value))
		return ((struct move_value){ LOG_ID });
	return (value);
}

/* Write our count into a key that has a lower one, and leave its lock. */
static void
key_raise(struct servers *at)
{
	if (key_read(at).count < tool.count)
		key_write(&at->store,
		    &(struct move_value){ LOG_ID, tool.count },
		    at->store.key_session);
}

/* Fail, and end our pause if the source can be reached. */
static enum step
stop(void)
{
	if (!tool.source->is_down)
		session_destroy(&tool.source->store, tool.session);
	return (STEP_NONE);
}

/* Returns `next` if all tags have our count, and begin with this word. */
static enum step
await(struct slice word, enum step next)
{
	for (size_t i = 0; i < CLIENTS; i++) {
		struct move_tag tag;

		if (!move_tag_parse(
			slice_of_text(tool.source->tags[i]), &tag) ||
		    tag.count != tool.count ||
		    !slice_starts_with(tag.word, word))
			return (
			    world.now < tool.gives_up_at ? tool.step : stop());
	}
	return (next);
}

static enum step
plan(void)
{
	uint64_t at_target = key_read(tool.target).count;

	if (at_target > tool.count)
		tool.count = at_target;
	if (move_home_after(tool.count) == tool.from)
		return (tool.rehearses ? STEP_CATCH_UP : STEP_AWAIT_READY);
	if (tool.count == 0 || tool.rehearses)
		return (STEP_NONE);
	return (STEP_TELL_TARGET);
}

static enum step
lock(struct store *source)
{
	tool.session = session_create(source, PAUSE_TTL);
	if (source->key_session != 0)
		return (stop());
	key_write(
	    source, &(struct move_value){ LOG_ID, tool.count }, tool.session);
	return (STEP_AWAIT_PAUSE);
}

static enum step
restore(struct store *target)
{
	*target = tool.snapshot;
	target->key_version = ++world.last_id;
	sessions_restart(target);
	writes_check();
	world.rehearsals += tool.rehearses;
	return (tool.rehearses ? STEP_NONE : STEP_AWAIT_PAUSE_AGAIN);
}

static enum step
release(struct store *source)
{
	const struct move_value value = { LOG_ID, tool.count + 1, 1,
		session_name(tool.session) };

	if (source->key_session != tool.session)
		return (stop());
	key_write(source, &value, 0);
	world.count = ++tool.count;
	writes_check();
	return (STEP_TELL_TARGET);
}

/* End the pause in the copy. The source's key names its session. */
static enum step
resume(struct store *target)
{
	struct slice name = key_read(tool.source).session;

	session_destroy(target, atoi(arena_text(&world.scratch, name)));
	return (STEP_NONE);
}

/* Returns the next step. */
static enum step
step_take(void)
{
	switch (tool.step) {
	case STEP_READ_SOURCE:
		tool.count = key_read(tool.source).count;
		return (STEP_READ_TARGET);
	case STEP_READ_TARGET:
		return (plan());
	case STEP_CATCH_UP:
		/* The copy replaces the target's key, which may be the only one
		 * that knows of the last move. */
		key_raise(tool.source);
		return (STEP_SAVE);
	case STEP_AWAIT_READY:
		return (await(SLICE(MOVE_READY), STEP_LOCK));
	case STEP_LOCK:
		return (lock(&tool.source->store));
	case STEP_AWAIT_PAUSE:
		return (await(session_name(tool.session), STEP_SAVE));
	case STEP_SAVE:
		tool.snapshot = tool.source->store;
		return (STEP_RESTORE);
	case STEP_RESTORE:
		return (restore(&tool.target->store));
	case STEP_AWAIT_PAUSE_AGAIN:
		return (await(session_name(tool.session), STEP_RELEASE));
	case STEP_RELEASE:
		return (release(&tool.source->store));
	case STEP_TELL_TARGET:
		key_raise(tool.target);
		return (STEP_AWAIT_MOVED);
	case STEP_AWAIT_MOVED:
		return (await(SLICE(""), STEP_RESUME));
	case STEP_RESUME:
		return (resume(&tool.target->store));
	case STEP_NONE:
		break;
	}
	return (STEP_NONE);
}

static bool
is_at_target(enum step step)
{
	return (step == STEP_READ_TARGET || step == STEP_RESTORE ||
		step == STEP_TELL_TARGET || step == STEP_RESUME);
}

void
tool_start(enum move_side source, bool rehearses)
{
	tool = (struct tool){ .step = STEP_READ_SOURCE,
		.from = source,
		.source = &world.sides[source],
		.target = &world.sides[move_side_opposite(source)],
		.rehearses = rehearses };
}

void
tool_kill(void)
{
	tool.step = STEP_NONE;
}

bool
tool_is_running(void)
{
	return (tool.step != STEP_NONE);
}

void
tool_tick(void)
{
	enum step next;

	if (!tool_is_running() || world.now < tool.due_at)
		return;
	if ((is_at_target(tool.step) ? tool.target : tool.source)->is_down)
		next = stop();
	else
		next = step_take();
	if (next == tool.step)
		return;
	tool.step = is_unlucky() ? STEP_NONE : next; /* It is killed. */
	tool.due_at = world.now + delay_draw();
	tool.gives_up_at = tool.due_at + PAUSE_TTL;
}
