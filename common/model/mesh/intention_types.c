/* Tables and meaning of the structs about intentions; see intention_types.h. */
#include "intention_types.h"

/* clang-format off */
INTENTION_TYPES(TYPE_DEFINE)
/* clang-format on */

bool
intention_op_is_exact(struct slice op)
{
	return (slice_is(op, "upsert") || slice_is(op, "delete-exact"));
}

bool
intention_allows(const struct intention *it)
{
	return (slice_is(it->action, "allow"));
}

static bool
part_covers(struct slice pattern, struct slice part)
{
	return (slice_is(pattern, "*") || slice_equal(pattern, part));
}

bool
intention_covers(const struct intention *it, struct intention_end source)
{
	return (it->source_peer.size == 0 &&
		part_covers(it->source_ns, source.namespace) &&
		part_covers(it->source_name, source.name));
}

struct slice
intention_describe(const struct intention *it, struct arena *arena)
{
	return (arena_printf(arena,
	    "%s %.*s/%.*s => %.*s/%.*s (ID: %.*s, Precedence: %jd)",
	    intention_allows(it) ? "ALLOW" : "DENY", SLICE_ARGS(it->source_ns),
	    SLICE_ARGS(it->source_name), SLICE_ARGS(it->destination_ns),
	    SLICE_ARGS(it->destination_name), SLICE_ARGS(it->id),
	    (intmax_t)it->precedence));
}
