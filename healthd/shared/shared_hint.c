/*
 * Names the shared instances of other machines that an unknown ID may have
 * meant. The answer to the call then tells an operator how to reach them.
 *
 * Tests  tests/system/sharing/shared_callers_test.py
 */
#include "common/codec/type_load.h"
#include "common/model/shared_name.h"
#include "shared_change.h"

/* This server's own copy is read. Without an answer there is no hint. */
#define HINT_DEADLINE SECONDS(1)

/* It is in the arena of its call. */
struct asking {
	struct change *change;
	void (*done)(struct change *);
};

static void
name_put(struct buf *hint, struct slice name)
{
	if (hint->size == 0)
		buf_put_text(hint, ". " SHARED_NAME_HINT ". To reach it, use ");
	else
		buf_put_text(hint, " or ");
	buf_put_quoted(hint, name);
}

static void
on_others(void *arg, const struct answer *answer)
{
	const struct asking *asking = arg;
	struct change *c = asking->change;
	struct arena *arena = &c->call->arena;
	struct shared_list list;
	struct buf hint = {};

	if (answer->err != ERR_OK || type_load_all(&shared_list_type,
					 answer->body, arena, &list) != ERR_OK)
		list = (struct shared_list){};
	for (size_t i = 0; i < list.services.count; i++)
		name_put(&hint, list.services.items[i].id);
	for (size_t i = 0; i < list.checks.count; i++)
		name_put(&hint, list.checks.items[i].check_id);
	c->hint = arena_take(arena, &hint);
	asking->done(c);
}

void
change_hint(struct change *c, void (*done)(struct change *))
{
	struct asking *asking = arena_alloc(&c->call->arena, sizeof(*asking));
	const struct shared_query query = { .id = c->subject.id,
		.is_elsewhere = true,
		.is_of_check = c->subject.is_check,
		.caller = c->caller,
		.options = { .token = c->subject.token, .allow_stale = true } };

	*asking = (struct asking){ c, done };
	edge_ask(c->healthd->daemon->edges[DAEMON_catalogd], METHOD_Shared_List,
	    &shared_query_type, &query, HINT_DEADLINE, on_others, asking);
}
