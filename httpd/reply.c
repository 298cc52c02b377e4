/*
 * Shared replies; see reply.h.
 *
 * Tests  tests/e2e/agent_cache.bats
 */
#include <stdlib.h>

#include "common/base/xmalloc.h"
#include "common/data/msgpack.h"
#include "reply.h"

struct reply *
reply_new(const struct answer *answer)
{
	struct reply *r = xmalloc(sizeof(*r));

	*r = (struct reply){ .references = 1, .bytes = answer_take(answer) };
	return (r);
}

struct reply *
reply_encode(const struct type *type, const void *object)
{
	struct reply *r = xcalloc(1, sizeof(*r));

	r->references = 1;
	type_encode(type, object, &r->bytes);
	return (r);
}

void
reply_release(struct reply *r)
{
	if (r == NULL || --r->references > 0)
		return;
	for (size_t i = 0; i < r->hit_count; i++)
		blob_release(r->hits[i].blob);
	buf_deinit(&r->bytes);
	free(r);
}

size_t
reply_size(const struct reply *r)
{
	size_t size = sizeof(*r) + r->bytes.size;

	for (size_t i = 0; i < r->hit_count; i++)
		size += r->hits[i].blob->size;
	return (size);
}

/* Fields are sorted by name, so Index comes before Nodes and Services. */
uint64_t
reply_index(const struct reply *r)
{
	struct reader rd = reader(buf_slice(&r->bytes));
	size_t count = unpack_map(&rd);

	for (size_t i = 0; i < count && !rd.has_failed; i++) {
		if (slice_is(unpack_raw(&rd), "Index"))
			return (unpack_uint(&rd));
		unpack_object(&rd);
	}
	return (0);
}

struct blob *
reply_find_hit(const struct reply *r, const struct view *view)
{
	for (size_t i = 0; i < r->hit_count; i++)
		if (r->hits[i].render == view->render &&
		    r->hits[i].flags == view->flags)
			return (r->hits[i].blob);
	return (NULL);
}

void
reply_add_hit(struct reply *r, const struct view *view, struct blob *blob)
{
	if (r->hit_count == REPLY_HITS_MAX || reply_find_hit(r, view) != NULL)
		return;
	blob->references++;
	r->hits[r->hit_count++] =
	    (struct reply_hit){ view->render, view->flags, blob };
}
