/*
 * Encodes the rows of a list apart from the rest of its reply. Such a reply is
 * a head, the rows and a tail; head and tail together are its frame.
 *
 * Tests  tests/catalogd/segments_test.c
 */
#ifndef CATALOGD_REPLY_ROWS_H
#define CATALOGD_REPLY_ROWS_H

#include "common/codec/type_shape.h"

/* Returns the field of a reply that has its rows, as a list or a map. */
const struct slot *rows_field(const struct type *reply);
/* Returns the longest list or map of any reply, or NULL if it has no rows that
 * can be encoded apart. */
const struct slot *rows_longest(const struct type *, const void *reply);
/* Append head and tail, made from an encoded reply without rows, and return the
 * size of the head. If there are no rows at all, the view has chosen between
 * nil and an empty list. */
size_t frame_make(
    struct buf *, struct slice reply, const struct field *rows, size_t count);

#endif
