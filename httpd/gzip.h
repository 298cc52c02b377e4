/*
 * gzip of answers. A body is compressed at once, or in parts that do not depend
 * on each other, so that a part which has not changed is not compressed again.
 *
 * Source  RFC 1951 and 1952
 * Tests   tests/httpd/respond_test.c, listing_test.c, gzip_test.c
 */
#ifndef HTTPD_GZIP_H
#define HTTPD_GZIP_H

#include "common/base/bytes.h"

/* The 80 KiB in which ISA-L compresses, for one thread at a time. */
struct gzip;

struct gzip *gzip_new(void);
void gzip_free(struct gzip *); /* NULL is fine */
/* Append a whole body. One that fits into a packet is stored as it is. */
void gzip_deflate(struct gzip *, struct slice, struct buf *out);
/* Takes longer and compresses better, for files that browsers cache. */
void gzip_deflate_file(struct slice, struct buf *out);

/* What the end of a body must know of the plain text before it. A zeroed struct
 * is that of no text. */
struct gzip_sum {
	uint32_t crc;
	size_t size;
};

/* A body in parts is gzip_begin(), any number of parts, and gzip_end() with the
 * sum of these parts and a short last text. */
void gzip_begin(struct buf *out);
struct gzip_sum gzip_deflate_part(struct gzip *, struct slice, struct buf *out);
void gzip_sum_add(struct gzip_sum *, struct gzip_sum part);
void gzip_end(struct gzip_sum, struct slice last, struct buf *out);

#endif
