/*
 * Editing the keys of an encoded request, which may be in a box.
 *
 * Nearly every request is a map. That of a configuration entry is a raw which
 * holds a text and then the map (entry_types.c).
 *
 * Tests  tests/fuzz/mark_fuzz.c, entry_fuzz.c
 */
#ifndef COMMON_BOX_H
#define COMMON_BOX_H

#include "common/base/bytes.h"

/* Returns a reader at the map of the request. */
struct reader box_open(struct slice request);
/* If the request has a box, put one like it around the edited map, which is in
 * *out from `start` on. */
void box_close(struct slice request, struct buf *out, size_t start);

#endif
