/*
 * The wire format of Protocol Buffers.
 *
 * Source  "Encoding" in the documentation of Protocol Buffers
 */
#ifndef COMMON_PROTOBUF_H
#define COMMON_PROTOBUF_H

#include "common/base/bytes.h"

struct protobuf_field {
	uint64_t number;
	bool is_varint;
	uint64_t varint;
	struct slice bytes; /* of any other field; lent */
};

/* Read the next field. Returns false at the end, or if the reader has
 * failed. */
bool protobuf_next(struct reader *, struct protobuf_field *);

void protobuf_put_varint(struct buf *, uint64_t); /* without a number */
void protobuf_put_uint(struct buf *, unsigned number, uint64_t);
void protobuf_put_double(struct buf *, unsigned number, double);
void protobuf_put_bytes(struct buf *, unsigned number, struct slice);
/* Bytes that are not UTF-8 become U+FFFD, because the receiver would refuse the
 * whole message. */
void protobuf_put_text(struct buf *, unsigned number, struct slice);
/* Begin a field whose content follows. Pass the result to protobuf_close(). */
size_t protobuf_open(struct buf *, unsigned number);
void protobuf_close(struct buf *, size_t start);

#endif
