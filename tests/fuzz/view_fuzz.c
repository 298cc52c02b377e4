/* Any bytes as a reply with a version vector, as a delta, as two versions, and
 * as the content of a view for catalogd and for httpd. */
#include <assert.h>

#include "common/codec/delta.h"
#include "catalogd/follow/mirror.h"
#include "catalogd/follow/vector.h"
#include "httpd/ask/patch.h"
#include "common/ipc/genpage.h"

#define MADE_MAX 65536

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static void
vector_check(struct slice reply)
{
	struct arena arena = { 0 };
	struct version_vector t;
	struct slice content;

	if (vector_take(reply, &arena, &t, &content) ||
	    vector_decode(reply, &arena, &t)) {
		assert(t.changes.count % 2 == 0);
		for (size_t i = 0; i < t.changes.count; i += 2)
			assert((uint64_t)t.changes.items[i] < GENPAGE_BUCKETS);
	}
	arena_deinit(&arena);
}

static void
delta_check(struct slice old, struct slice other)
{
	struct buf delta = { 0 }, made = { 0 }, moved = { 0 };
	enum err err = delta_apply(old, other, MADE_MAX, &made);

	assert(made.size <= (err == ERR_OK ? MADE_MAX : 0));
	if (old.size > 0)
		buf_set_capacity(&moved, old.size);
	buf_put_slice(&moved, old);
	assert(delta_apply_in_place(&moved, other, MADE_MAX) == err);
	assert(slice_equal(
	    buf_slice(&moved), err == ERR_OK ? buf_slice(&made) : old));
	buf_deinit(&moved);
	buf_reset(&made);
	delta_make(old, other, &delta);
	assert(
	    delta_apply(old, buf_slice(&delta), other.size, &made) == ERR_OK);
	assert(slice_equal(buf_slice(&made), other));
	buf_deinit(&delta);
	buf_deinit(&made);
}

/* Two deltas that fit must lead to the same version as their join. */
static void
join_check(struct slice old, struct slice first, struct slice second)
{
	struct buf joined = { 0 }, middle = { 0 }, last = { 0 }, made = { 0 };

	if (delta_join(first, second, MADE_MAX, &joined) == ERR_OK &&
	    delta_apply(old, first, MADE_MAX, &middle) == ERR_OK &&
	    delta_apply(buf_slice(&middle), second, MADE_MAX, &last) ==
		ERR_OK) {
		assert(delta_apply(old, buf_slice(&joined), MADE_MAX, &made) ==
		       ERR_OK);
		assert(slice_equal(buf_slice(&made), buf_slice(&last)));
	}
	buf_deinit(&joined);
	buf_deinit(&middle);
	buf_deinit(&last);
	buf_deinit(&made);
}

static void
content_check(struct slice old, struct slice content)
{
	struct reply_digest made = { 0 };
	struct buf answer = { 0 };
	struct mirror m = { 0 };

	buf_put_slice(&answer, content);
	assert(patch_base(content).size <= content.size);
	patch_apply(old, &answer, &made);
	if (!made.is_known)
		assert(slice_equal(buf_slice(&answer), content));
	buf_deinit(&answer);
	buf_put_slice(&m.reply, old);
	if (mirror_update(&m, content, slice(made.bytes, sizeof(made.bytes))))
		assert(m.reply.size > 0);
	mirror_deinit(&m);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice all = slice(data, size);

	vector_check(all);
	delta_check(slice_head(all, size / 2), slice_tail(all, size / 2));
	join_check(all, slice_head(all, size / 2), slice_tail(all, size / 2));
	content_check(all, all);
	return (0);
}
