/*
 * DER, the encoding of certificates: each element is a tag, a size and a
 * content.
 *
 * Errors  a reader remembers its first failure (bytes.h)
 * Source  ITU-T X.690 8.1, 10.1
 */
#ifndef COMMON_DER_H
#define COMMON_DER_H

#include "common/base/arena.h"

#define DER_BOOLEAN   0x01
#define DER_INTEGER   0x02
#define DER_BITS      0x03
#define DER_OCTETS    0x04
#define DER_OID	      0x06
#define DER_UTF8      0x0c
#define DER_PRINTABLE 0x13
#define DER_UTC_TIME  0x17
#define DER_TIME      0x18
#define DER_SEQUENCE  0x30
#define DER_SET	      0x31
#define DER_VALUE(n)  (0x80 | (n)) /* [n] around bytes */
#define DER_GROUP(n)  (0xa0 | (n)) /* [n] around elements */

/* Returns the next tag, or 0 at the end and after a failure. */
uint8_t der_peek(const struct reader *);
/* Read an element with this tag, and return its content, or all of it. */
struct slice der_read(struct reader *, uint8_t tag);
struct slice der_read_whole(struct reader *, uint8_t tag);
/* Returns a reader of the next element's content. der_leave() fails the outer
 * reader unless the inner one is done. */
struct reader der_enter(struct reader *, uint8_t tag);
void der_leave(struct reader *outer, const struct reader *inner);

void der_put(struct buf *, uint8_t tag, struct slice content);
/* Append an integer, given in big-endian order without a sign. */
void der_put_number(struct buf *, struct slice);
/* Returns the element whose content is these slices, one after the other. */
struct slice der_of(
    struct arena *, uint8_t tag, const struct slice *, size_t count);
#define DER(arena, tag, ...)                                      \
	der_of(arena, tag, (const struct slice[]){ __VA_ARGS__ }, \
	    sizeof((const struct slice[]){ __VA_ARGS__ }) /       \
		sizeof(struct slice))

#endif
