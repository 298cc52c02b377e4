/*
 * Deltas: the differences between two versions of an encoded reply.
 *
 * A delta is a series of steps. Each has three numbers of 32 bits, big-endian:
 * how many new bytes follow the numbers, and the offset and the size of the old
 * bytes that come after the new ones.
 *
 * Cost   linear in both versions. A delta is never much larger than the new one
 * Tests  tests/catalogd/delta_test.c, tests/fuzz/view_fuzz.c
 */
#ifndef CATALOGD_DELTA_H
#define CATALOGD_DELTA_H

#include "common/base/bytes.h"
#include "common/base/err.h"

/* Append the delta from `old` to `new`. Both must be smaller than 4 GiB. */
void delta_make(struct slice old, struct slice new, struct buf *out);
/* Append the new version. ERR_INVALID if the delta does not fit `old`,
 * ERR_TOO_BIG if the new version would exceed `size_max`. */
MUST_CHECK enum err delta_apply(
    struct slice old, struct slice delta, size_t size_max, struct buf *out);

#endif
