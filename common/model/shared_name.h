/*
 * The name that reaches a shared instance from every machine.
 *
 * Source  docs/use/shared-services.md
 * Tests   tests/proconsul/why_test.c
 */
#ifndef COMMON_SHARED_NAME_H
#define COMMON_SHARED_NAME_H

#include "common/base/ip.h"
#include "shared_node.h"

/* With these words a server offers such names for an ID that is unknown to the
 * caller. Commands look for them in an answer with status 200. */
#define SHARED_NAME_HINT "This ID was registered on another machine"

/* Returns ID@ADDRESS for an instance of the catalog. Returns the ID if the
 * instance is not shared, or if the ID has that form already. */
static inline struct slice
shared_name_of(struct arena *arena, struct slice node, struct slice id,
    struct slice address)
{
	size_t at = id.size;

	while (at > 0 && id.data[at - 1] != '@')
		at--;
	if (!shared_node_is_any(node) || address.size == 0 ||
	    (at > 0 && (slice_equal(slice_tail(id, at), address) ||
			   (!shared_node_is_of_machine(node) &&
			       ip_is_valid(slice_tail(id, at))))))
		return (id);
	return (arena_printf(
	    arena, "%.*s@%.*s", SLICE_ARGS(id), SLICE_ARGS(address)));
}

#endif
