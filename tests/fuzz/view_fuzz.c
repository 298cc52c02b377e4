/*
 * Any bytes as a reply with a version vector, as a delta, as two versions, and
 * as the content of a view for catalogd and for httpd.
 *
 * Links    httpd/ask/patch.c catalogd/follow/mirror.c
 * Links    catalogd/follow/vector.c
 */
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

/* Two views share a reply, and one of them gets the content. */
static void
content_check(struct slice old, struct slice content)
{
	const struct slice before = SLICE("0123456789abcdef");
	struct mirror_user one = { 0 }, other = { 0 };
	struct patch patch = patch_read(content);
	struct idmap all = { 0 };

	assert(patch.base.size + patch.content.size <= content.size);
	assert(patch.digest.size > 0 || slice_equal(patch.content, content));
	if (mirror_update(&one, &all, old, before) &&
	    mirror_update(&other, &all, old, before)) {
		if (mirror_update(
			&one, &all, content, SLICE("fedcba9876543210")))
			assert(mirror_reply(&one).size > 0);
		assert(slice_equal(mirror_reply(&other), old));
	}
	mirror_leave(&one, &all);
	mirror_leave(&other, &all);
	assert(all.count == 0);
	idmap_deinit(&all);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice all = slice(data, size);

	vector_check(all);
	delta_check(slice_head(all, size / 2), slice_tail(all, size / 2));
	join_check(all, slice_head(all, size / 2), slice_tail(all, size / 2));
	content_check(slice_head(all, size / 2), slice_tail(all, size / 2));
	content_check(SLICE("\x81\xa1k\xa5value"), all);
	return (0);
}
