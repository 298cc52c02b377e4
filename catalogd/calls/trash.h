/*
 * Rows that nobody reads any more. They are freed a few in each turn of the
 * event loop, because freeing a million at once would stall it.
 */
#ifndef CATALOGD_TRASH_H
#define CATALOGD_TRASH_H

#include "catalogd/core/store/state.h"

struct trash {
	struct btree *trees; /* owned */
	size_t count;
	size_t room;
};

/* Take over a tree, or all rows of a state. Both are left empty. */
void trash_add(struct trash *, struct btree *);
void trash_add_rows(struct trash *, struct state *);
/* Free some rows. Returns true if more are left. */
bool trash_free_some(struct trash *);

#endif
