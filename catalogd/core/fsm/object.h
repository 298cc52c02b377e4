/* Rows as Consul's structs, for code that walks the fields of any table. */
#ifndef CATALOGD_OBJECT_H
#define CATALOGD_OBJECT_H

#include "catalogd/core/store/row.h"

struct object {
	const struct type *type;
	const void *data; /* lent by the row or the arena */
};

/* Returns the struct that a row stands for. Tombstones, coordinates, indexes
 * and kept records have none, and must not be passed. */
struct object object_of_row(const struct row *, struct arena *);

#endif
