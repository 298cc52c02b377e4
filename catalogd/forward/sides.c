/* Answers questions about the two sets of servers; see sides.h. */
#include "sides.h"
#include "common/base/entropy.h"
#include "common/model/move_key.h"

bool
sides_is_successor(const struct serf_member *m)
{
	return (slice_is(member_tag(m, "role"), MOVE_ROLE));
}

bool
sides_has_log(const struct serf_member *m, struct slice id)
{
	const char *tag = sides_is_successor(m) ? MOVE_ID_TAG : "log_id";

	return (id.size > 0 && slice_equal(member_tag(m, tag), id));
}

bool
sides_is_new(const struct move *v, const struct serf_member *m)
{
	return (sides_is_successor(m) || sides_has_log(m, buf_slice(&v->id)));
}

struct slice
sides_server(struct move *v, long side, struct arena *arena)
{
	struct slice address = SLICE("");
	uint32_t seen = 0;
	struct member *m;

	TAILQ_FOREACH(m, &v->servers.list, entry)
		if (m->serf.status == MEMBER_ALIVE &&
		    sides_is_new(v, &m->serf) == side &&
		    entropy_below(++seen) == 0)
			address = member_address(&m->serf, arena);
	return (address);
}

/* A client that may not read the key goes on, as it is never ready to move. */
struct slice
sides_obstacle(struct move *v, struct call *call, struct instant *until)
{
	const struct side *home = &v->sides[v->count % 2];
	bool is_write = method_rows[call->method].kind == METHOD_WRITE;

	if (v->id.size > 0 && home->state == KEY_UNASKED &&
	    (is_write || v->count == 0))
		return (SLICE("no server has answered for " MOVE_KEY));
	if (!is_write || home->said.size == 0 || v->id.size == 0 ||
	    home->state == KEY_DENIED)
		return (SLICE(""));
	if (home->state == KEY_FAILED)
		return (buf_slice(&home->said));
	*until = call->deadline;
	return (SLICE("writes are paused for a move of the servers"));
}
