/*
 * Estimates whether deflate would make a text much smaller, in a small part of
 * the time that a trial would take. Deflate saves only a quarter of random
 * bytes in base64, which is what encrypted values look like in JSON.
 *
 * Errors  a wrong estimate changes only the size of an answer, or its cost
 * Tests   tests/httpd/gzip_test.c
 */
#ifndef HTTPD_SHRINKAGE_H
#define HTTPD_SHRINKAGE_H

#include "common/base/bytes.h"

#define SHRINKAGE_BYTES_MAX UINT16_MAX

/* Returns false if the text looks random. */
bool shrinkage_is_likely(struct slice);

#endif
