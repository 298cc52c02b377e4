/*
 * Recognizes data that deflate can hardly shorten, such as encrypted or
 * compressed values. Deflate is slowest on just such data: this test is about
 * fifty times as fast.
 *
 * Tests  tests/common/archive_test.c
 */
#ifndef COMMON_ARCHIVE_DENSE_H
#define COMMON_ARCHIVE_DENSE_H

#include "common/base/bytes.h"

/* Returns true if deflate would save less than about a tenth. Returns false for
 * a few KiB, which are too little to judge. */
bool dense_is(struct slice);

#endif
