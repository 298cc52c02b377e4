/*
 * An ordered set of links, for things outside the state: lock-delays and the
 * timers of sessions. A link is the first member of the struct that it orders.
 *
 * Keys are compared bytewise and are unique within a tree.
 */
#ifndef CATALOGD_TREE_H
#define CATALOGD_TREE_H

#include <bsd/sys/tree.h>

#include "common/base/bytes.h"

struct link {
	RB_ENTRY(link) entry;
	struct slice key; /* lent */
};

RB_HEAD(tree, link);

void tree_init(struct tree *);
void tree_put(struct tree *, struct link *); /* a new key */
void tree_remove(struct tree *, struct link *);
struct link *tree_find(const struct tree *, struct slice key);
/* The first link whose key is not before `key`, or NULL. */
struct link *tree_from(const struct tree *, struct slice key);
struct link *tree_next(struct link *);

#endif
