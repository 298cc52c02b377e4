/*
 * Frees rows a few at a time; see trash.h.
 *
 * Tests  tests/catalogd/btree_test.c
 */
#include "trash.h"
#include "common/base/xmalloc.h"

#define STEPS_A_TURN 128 /* of up to 32 rows each: under a millisecond */

void
trash_add(struct trash *t, struct btree *tree)
{
	if (!btree_deinit_some(tree))
		return;
	if (t->count == t->room) {
		t->room = t->room * 2 + ORDER_COUNT;
		t->trees = xreallocarray(t->trees, t->room, sizeof(*t->trees));
	}
	t->trees[t->count++] = *tree;
	tree->root = NULL;
}

void
trash_add_rows(struct trash *t, struct state *s)
{
	for (size_t i = 0; i < ORDER_COUNT; i++)
		trash_add(t, &s->orders[i]);
}

bool
trash_free_some(struct trash *t)
{
	for (size_t i = 0; i < STEPS_A_TURN && t->count > 0; i++)
		if (!btree_deinit_some(&t->trees[t->count - 1]))
			t->count--;
	return (t->count > 0);
}
