/*
 * Keeps the failure of one part of a configuration, such as an upstream, from
 * affecting the other parts.
 *
 * Each part allocates from an arena of its own, which is freed if the part
 * fails. So a part that exceeds XDS_BUILD_BYTES_MAX does not make the later
 * parts exceed it too.
 *
 * Tests  tests/httpd/forms_test.c, tests/envoy/isolation_test.py
 */
#include <assert.h>

#include "parts.h"

/* Parts that look ahead keep their facts only up to this size, so that they
 * take no room from other parts. */
#define AHEAD_BYTES_MAX (XDS_BUILD_BYTES_MAX / 32)

struct part
part_begin(struct build *b)
{
	struct part p = { b->result->outcome, b->result->error, b->arena };

	for (enum xds_resource r = 0; r < XDS_RESOURCE_COUNT; r++)
		p.emitted[r] = b->emitted[r].size;
	b->other_bytes += b->arena.size;
	arena_init(&b->arena);
	return (p);
}

/* Later parts can use the facts that were decoded into this arena. */
static void
part_retain(struct build *b, const struct arena *own)
{
	b->other_bytes += own->size;
	buf_put(&b->arenas, own, sizeof(*own));
}

/* Later parts decode their facts again, since some lay in this arena. */
static void
part_drop(struct build *b, const struct part *p, struct arena *own)
{
	for (enum xds_resource r = 0; r < XDS_RESOURCE_COUNT; r++) {
		assert(b->emitted[r].size >= p->emitted[r]);
		b->emitted[r].size = p->emitted[r];
	}
	for (size_t i = 0; i < b->input->fact_count; i++)
		b->input->facts[i].decoded = NULL;
	arena_deinit(own);
	arena_reset(&b->trees);
	b->is_unfit = false;
}

/* Go back to the enclosing arena, and return that of the part. */
static struct arena
part_leave(struct build *b, const struct part *p)
{
	struct arena own = b->arena;

	assert(b->other_bytes >= p->arena.size);
	b->arena = p->arena;
	b->other_bytes -= p->arena.size;
	return (own);
}

void
part_discard(struct build *b, const struct part *p)
{
	struct arena own = part_leave(b, p);

	if (b->result->outcome == p->outcome &&
	    b->other_bytes + own.size <= AHEAD_BYTES_MAX)
		part_retain(b, &own);
	else
		part_drop(b, p, &own);
	b->result->outcome = p->outcome;
	b->result->error = p->error;
}

bool
part_end(struct build *b, const struct part *p, struct slice subject)
{
	struct build_result *result = b->result;
	enum build_outcome outcome = result->outcome;
	struct arena own = part_leave(b, p);

	assert(outcome >= p->outcome); /* a part can only worsen it */
	if (!is_v3(b) || outcome <= BUILD_PARTIAL || outcome == p->outcome) {
		part_retain(b, &own);
		return (true);
	}
	part_drop(b, p, &own);
	if (outcome > BUILD_BLOCKED)
		build_report(
		    b, FORMAT(b, "%.*s is not updated: %.*s",
			   SLICE_ARGS(subject), SLICE_ARGS(result->error)));
	result->outcome = p->outcome;
	result->error = p->error;
	result->keeps_clusters = true;
	if (outcome == BUILD_BLOCKED)
		build_worsen(b, BUILD_PARTIAL, SLICE(""));
	return (false);
}

void
part_keep_listener(struct build *b, struct slice name)
{
	buf_put_slice(&b->result->kept_listeners, name);
	buf_put_u8(&b->result->kept_listeners, '\0');
}

void
parts_deinit(struct build *b)
{
	struct arena *all = (void *)b->arenas.data;

	for (size_t i = 0; i < b->arenas.size / sizeof(*all); i++) {
		b->other_bytes -= all[i].size;
		arena_deinit(&all[i]);
	}
	assert(b->other_bytes == 0); /* every part that began has ended */
	buf_deinit(&b->arenas);
}
