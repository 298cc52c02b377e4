/*
 * Any set of entries, even invalid ones: each chain is refused with a reason,
 * or all its ways end at a resolver.
 *
 * Input  entries as JSON, one after the other
 *
 * Links    catalogd/core/
 */
#include <assert.h>

#include "catalogd/core/chain.h"
#include "catalogd/core/entries.h"
#include "common/model/entry.h"

#define ENTRIES_MAX 16

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static const struct chain_node *
follow(const struct chain *chain, struct slice key)
{
	const struct chain_node *n = NULL;

	for (size_t i = 0; i < chain->nodes.count; i++)
		if (slice_equal(chain->nodes.items[i].key, key))
			n = &chain->nodes.items[i].value;
	assert(n != NULL);
	for (size_t i = 0; i < n->routes.count; i++)
		follow(chain, n->routes.items[i].next_node);
	for (size_t i = 0; i < n->splits.count; i++)
		assert(follow(chain, n->splits.items[i].next_node)->resolver);
	return (n);
}

static void
entry_try(struct state *s, const struct config_entry *e)
{
	const struct entry_change change = { entry_kind_of(e->kind), e->name,
		e };
	const struct chain_source source = { s, NULL, SLICE("dc2"),
		SLICE("t") };
	const struct chain_request q = { .name = e->name };
	struct chain chain;

	if (chain_check(s, &change) != ERR_OK)
		assert(s->why.size > 0);
	if (entries_put(s, e) == ERR_OK &&
	    chain_compile(&source, &q, &s->arena, &chain, &s->why) == ERR_OK)
		follow(&chain, chain.start_node);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice rest = slice(data, size);
	struct state s;

	state_init(&s);
	for (uint64_t index = 1; index <= ENTRIES_MAX; index++) {
		char why[JSON_WHY_MAX];
		struct config_entry e;
		struct json *tree;

		state_begin(&s, index);
		if (json_parse(rest, &s.arena, &tree, &rest, why) != ERR_OK)
			break;
		if (entry_from_json(tree, &s.arena, &e, &s.why) == ERR_OK)
			entry_try(&s, &e);
	}
	state_deinit(&s);
	return (0);
}
