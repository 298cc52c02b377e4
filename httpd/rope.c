/* Bodies in shared strands; see rope.h. */
#include <stdlib.h>
#include <string.h>

#include "common/base/xmalloc.h"
#include "rope.h"

static atomic_size_t strand_total;

struct strand *
strand_new(struct slice bytes)
{
	struct strand *s = xmalloc(sizeof(*s) + bytes.size);

	atomic_init(&s->references, 1);
	s->size = bytes.size;
	if (bytes.size > 0)
		memcpy(s->data, bytes.data, bytes.size);
	strand_total += s->size;
	return (s);
}

void
strand_release(struct strand *s)
{
	if (s == NULL || --s->references > 0)
		return;
	strand_total -= s->size;
	free(s);
}

struct slice
strand_bytes(const struct strand *s)
{
	return (slice(s->data, s->size));
}

size_t
strands_size(void)
{
	return (strand_total);
}

struct rope *
rope_new(size_t count_max)
{
	struct rope *r = xcalloc(1, sizeof(*r) + count_max * sizeof(*r->links));

	atomic_init(&r->references, 1);
	return (r);
}

void
rope_append(struct rope *r, struct strand *s)
{
	s->references++;
	r->size += s->size;
	r->links[r->count++] = (struct rope_link){ s, r->size };
}

struct rope *
rope_hold(struct rope *r)
{
	r->references++;
	return (r);
}

void
rope_release(struct rope *r)
{
	if (r == NULL || --r->references > 0)
		return;
	for (size_t i = 0; i < r->count; i++)
		strand_release(r->links[i].strand);
	free(r);
}

size_t
rope_parts(
    const struct rope *r, size_t from, struct slice *parts, size_t count_max)
{
	size_t low = 0, high = r->count, count = 0;

	while (low < high) {
		size_t middle = (low + high) / 2;

		if (r->links[middle].end > from)
			high = middle;
		else
			low = middle + 1;
	}
	for (; low < r->count && count < count_max; low++) {
		const struct rope_link *link = &r->links[low];

		parts[count++] = slice_tail(strand_bytes(link->strand),
		    link->strand->size - (link->end - from));
		from = link->end;
	}
	return (count);
}
