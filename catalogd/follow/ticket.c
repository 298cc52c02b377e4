/* Writes and reads tickets and wishes; see ticket.h. */
#include "common/codec/msgpack.h"
#include "common/ipc/genpage.h"
#include "common/ipc/mark.h"
#include "ticket.h"

void
ticket_put(const struct view_ticket *t, struct buf *out)
{
	pack_array(out, 2);
	type_encode(&view_ticket_type, t, out);
}

bool
ticket_is_bucket(int64_t number)
{
	return (number >= 0 && number < GENPAGE_BUCKETS &&
		genpage_is_of_state((uint32_t)number));
}

static bool
is_valid(const struct view_ticket *t)
{
	if (t->changes.count % 2 != 0)
		return (false);
	for (size_t i = 0; i < t->changes.count; i += 2)
		if (!ticket_is_bucket(t->changes.items[i]))
			return (false);
	return (true);
}

bool
ticket_take(struct slice reply, struct arena *arena, struct view_ticket *t,
    struct slice *content)
{
	struct reader in = reader(reply);

	if (unpack_peek(&in) != TOKEN_ARRAY || unpack_array(&in) != 2 ||
	    type_decode(&view_ticket_type, &in, arena, t) != ERR_OK)
		return (false);
	*content = in.rest;
	return (content->size > 0 && is_valid(t));
}

bool
ticket_decode(struct slice reply, struct arena *arena, struct view_ticket *t)
{
	return (type_decode_all(&view_ticket_type, reply, arena, t) == ERR_OK &&
		is_valid(t));
}

/* --- Wishes. --- */

void
wish_put(const struct view_wish *wish, struct slice request, struct buf *out)
{
	struct buf encoded = { 0 };

	type_encode(&view_wish_type, wish, &encoded);
	mark_put(out, request, MARK_VIEW, buf_slice(&encoded));
	buf_deinit(&encoded);
}

bool
wish_take(struct call *call, struct view_wish *wish)
{
	struct slice encoded;

	if (edge_peer(call->edge) != DAEMON_raftd)
		return (false);
	encoded = mark_get(call->body, MARK_VIEW);
	return (encoded.size > 0 && type_decode_all(&view_wish_type, encoded,
					&call->arena, wish) == ERR_OK);
}
