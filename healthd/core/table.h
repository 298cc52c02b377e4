/*
 * A sorted array of pointers to rows, with binary search. Rows are sorted
 * bytewise by group, and then by ID. Most tables leave the group empty; the
 * index of checks by service uses it for the ID of the service.
 *
 * Ownership  rows are the caller's; the table only points at them
 */
#ifndef HEALTHD_TABLE_H
#define HEALTHD_TABLE_H

#include "common/base/bytes.h"

/* The first member of each struct that is kept in a table. */
struct row {
	struct slice id; /* owned by the row's arena, as is the group */
	struct slice group;
};

struct table {
	struct row **rows; /* owned array */
	size_t count;
	size_t capacity;
};

void table_deinit(struct table *); /* the array only */
struct row *table_find(const struct table *, struct slice id);
/* Returns the row at this index within a group, or NULL after the last. */
struct row *table_in_group(
    const struct table *, struct slice group, size_t index);
/* Add a row. It replaces one with the same group and id. */
void table_insert(struct table *, struct row *);
/* Remove this row. Nothing happens if the table lacks it, or has another row
 * with the same ID in its place. */
void table_remove(struct table *, struct row *);

#endif
