/* Applies deltas to a client's copy of a reply; see mirror.h. */
#include <assert.h>
#include <string.h>

#include "common/codec/delta.h"
#include "common/codec/msgpack.h"
#include "common/ipc/mark.h"
#include "common/metrics/metrics.h"
#include "mirror.h"

/* A joined delta may take one in so many bytes of the reply. */
#define JOINED_SHARE 8

/* Remember the way from the version that httpd was given last. The deltas are
 * joined, since earlier ones may hold values that have been overwritten. */
static void
delta_remember(struct mirror *r, struct slice delta)
{
	struct buf joined = { 0 };
	bool is_large = r->reply.size > VIEW_LARGE_BYTES;

	if (is_large && r->is_given)
		buf_put_slice(&joined, delta);
	else if (is_large && r->delta.size > 0 &&
		 delta_join(buf_slice(&r->delta), delta,
		     r->reply.size / JOINED_SHARE, &joined) != ERR_OK)
		buf_deinit(&joined);
	buf_deinit(&r->delta);
	r->delta = joined;
	r->is_given = false;
}

static bool
deltas_apply(struct mirror *r, struct reader *in)
{
	size_t count = unpack_array(in);

	for (size_t i = 0; i < count; i++) {
		struct slice delta = unpack_raw(in);

		if (in->has_failed || delta_apply_in_place(&r->reply, delta,
					  VIEW_BYTES_MAX) != ERR_OK)
			return (false);
		delta_remember(r, delta);
	}
	return (count > 0 && reader_done(in) && r->reply.size > 0);
}

bool
mirror_update(struct mirror *r, struct slice content, struct slice digest)
{
	struct reader in = reader(content);

	if (digest.size != VIEW_DIGEST_BYTES)
		return (false);
	if (r->is_given)
		memcpy(r->base, r->digest, sizeof(r->base));
	memcpy(r->digest, digest.data, sizeof(r->digest));
	if (unpack_peek(&in) == TOKEN_ARRAY)
		return (deltas_apply(r, &in));
	r->is_given = false;
	buf_deinit(&r->delta);
	buf_deinit(&r->reply);
	buf_set_capacity(&r->reply, content.size);
	buf_put_slice(&r->reply, content);
	return (unpack_peek(&in) == TOKEN_MAP);
}

/* Append the reply for a caller that has the version `base`; the format is in
 * common/model/view_types.h. */
static void
put_against(const struct mirror *r, struct slice base, struct buf *out)
{
	struct slice digest = slice(r->digest, sizeof(r->digest));
	struct buf delta = { 0 };

	if (slice_equal(base, digest))
		delta_keep(0, r->reply.size, &delta);
	else if (slice_equal(base, slice(r->base, sizeof(r->base))))
		buf_put_slice(&delta, buf_slice(&r->delta));
	pack_array(out, 3);
	pack_raw(out, digest);
	if (delta.size > 0) {
		metrics_add(METRIC_views_deltas, 1);
		pack_raw(out, base);
		pack_raw(out, buf_slice(&delta));
	} else {
		pack_raw(out, SLICE(""));
		buf_put_slice(out, buf_slice(&r->reply));
	}
	buf_deinit(&delta);
}

void
mirror_answer(struct mirror *r, struct call *call)
{
	struct slice base = r->reply.size > VIEW_LARGE_BYTES
				? mark_get(call->body, MARK_BASE)
				: SLICE("");
	struct buf reply = { 0 };

	assert(r->reply.size > 0);
	r->is_given |= base.size > 0;
	if (base.size > 0)
		put_against(r, base, &reply);
	else if (r->reply.size > IPC_FRAME_BYTES_MAX)
		buf_put_slice(&reply, buf_slice(&r->reply));
	if (reply.size > 0)
		call_answer_buf(call, &reply, 0);
	else
		call_answer_bytes(call, buf_slice(&r->reply));
}

size_t
mirror_size(const struct mirror *r)
{
	return (r->reply.capacity + r->delta.capacity);
}

void
mirror_deinit(struct mirror *r)
{
	buf_deinit(&r->reply);
	buf_deinit(&r->delta);
	*r = (struct mirror){ 0 };
}
