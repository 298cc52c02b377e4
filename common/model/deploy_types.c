/* The structs and names of deployments; see deploy_types.h. */
#include "deploy_types.h"

/* clang-format off */
DEPLOY_TYPES(TYPE_DEFINE)
/* clang-format on */

struct slice
deploy_machine_of(struct slice text)
{
	if (!slice_starts_with(text, SLICE(DEPLOY_REASON)))
		return (SLICE(""));
	return (slice_tail(text, SLICE(DEPLOY_REASON).size));
}

/* The catalog ignores the case of names, so keys have them in small letters. */
struct slice
deploy_key(struct arena *arena, struct slice service, struct slice machine)
{
	return (
	    arena_lower(arena, arena_printf(arena, DEPLOY_KEYS "%.*s/%.*s",
				   SLICE_ARGS(service), SLICE_ARGS(machine))));
}
