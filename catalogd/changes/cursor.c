/* A reader's place in a stream of changes; see cursor.h. */
#include "common/codec/msgpack.h"
#include "cursor.h"

struct slice
cursor_encode(const struct cursor *c, struct arena *arena)
{
	struct buf out = { 0 };

	pack_uint(&out, c->phase);
	pack_uint(&out, c->index);
	pack_uint(&out, c->rights);
	pack_uint(&out, c->range);
	pack_uint(&out, c->step);
	pack_uint(&out, c->held);
	buf_put_slice(&out, c->key);
	return (arena_take(arena, &out));
}

bool
cursor_decode(struct slice bytes, struct cursor *c)
{
	struct reader in = reader(bytes);
	uint64_t phase = unpack_uint(&in);

	c->phase = (enum phase)phase;
	c->index = unpack_uint(&in);
	c->rights = unpack_uint(&in);
	c->range = unpack_uint(&in);
	c->step = unpack_uint(&in);
	c->held = unpack_uint(&in);
	c->key = in.rest;
	return (!in.has_failed && phase < PHASE_COUNT);
}
