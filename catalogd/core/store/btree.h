/*
 * Rows ordered by key, in a copy-on-write B+ tree.
 *
 * A copy of a tree costs nothing: both share all nodes, and a later change
 * copies only the shared nodes on its path. A tree without copies is changed in
 * place. Keys are compared bytewise and are unique within a tree.
 *
 * Ownership  a tree holds a reference to each of its rows, which lend the keys;
 *            a zeroed struct is an empty tree
 * Threads    one thread changes, copies and frees all trees that share nodes or
 *            rows; any other may read a copy meanwhile
 */
#ifndef CATALOGD_BTREE_H
#define CATALOGD_BTREE_H

#include "row.h"

#define BTREE_DEPTH_MAX 16

struct btree_node;

struct btree {
	struct btree_node *root;
};

struct btree_sum {
	size_t count, size;
	/* The highest index of a key or a tombstone; 0 in other tables. */
	uint64_t newest;
};

/* A position among the rows whose keys have a prefix. It is valid until its
 * tree changes. */
struct btree_cursor {
	const struct btree_node *nodes[BTREE_DEPTH_MAX]; /* from the root on */
	uint8_t at[BTREE_DEPTH_MAX];
	unsigned depth;
	struct slice prefix; /* lent */
};

struct btree btree_copy(const struct btree *);
void btree_deinit(struct btree *);
/* Free a few rows of a tree that is no longer read. Returns false once nothing
 * is left. */
bool btree_deinit_some(struct btree *);

/* Insert a row, or replace the one with the same key. */
void btree_put(struct btree *, struct slice key, struct row *);
/* Remove the row with this key, if there is one. */
void btree_remove(struct btree *, struct slice key);
/* Remove all rows whose keys have this prefix. While a copy of the tree exists,
 * the time does not depend on their number. */
void btree_remove_prefix(struct btree *, struct slice prefix);

size_t btree_count(const struct btree *);
/* Returns the sum of row_size() of all rows, in constant time. */
size_t btree_size(const struct btree *);
/* Returns the count, the total size and the newest index of the rows whose keys
 * have this prefix. The time does not depend on their number. */
struct btree_sum btree_sum(const struct btree *, struct slice prefix);
/* Returns the row that covers this byte offset when all rows are laid end to
 * end, each taking row_size() plus `extra` bytes. Returns NULL beyond the last
 * row. The census uses this to sample rows in proportion to their size. */
struct row *btree_at_byte(const struct btree *, size_t offset, size_t extra);
struct row *btree_find(const struct btree *, struct slice key);
/* Returns the row that has `rank` rows before it, or NULL. */
struct row *btree_at(const struct btree *, size_t rank);
/* Returns the first row whose key has the prefix and is not before `from`, or
 * NULL. `from` must have the prefix. */
struct row *btree_first(const struct btree *, struct slice prefix,
    struct slice from, struct btree_cursor *);
struct row *btree_next(struct btree_cursor *);
/* Skip all rows whose keys have this prefix, and return the next row or NULL.
 * The row at the cursor must have the prefix. The time does not depend on the
 * number of rows that are skipped. */
struct row *btree_skip(struct btree_cursor *, struct slice prefix);
/* Returns the key of the row at the cursor. */
struct slice btree_key(const struct btree_cursor *);

#endif
