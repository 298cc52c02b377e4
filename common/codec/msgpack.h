/*
 * msgpack in Consul's dialect: old "raw" for text and bytes, shortest integers,
 * unsigned where not negative.
 *
 * Source  docs/consul/gossip.md 1
 * Errors  a reader remembers its first failure (bytes.h); lengths are checked
 *         against the remaining bytes before anything is allocated
 */
#ifndef COMMON_MSGPACK_H
#define COMMON_MSGPACK_H

#include "common/base/bytes.h"
#include "common/base/err.h"

#define PACKED_FALSE "\xc2"

void pack_nil(struct buf *);
void pack_bool(struct buf *, bool);
void pack_uint(struct buf *, uint64_t);
void pack_int(struct buf *, int64_t);
void pack_float(struct buf *, double);
void pack_raw(struct buf *, struct slice);
void pack_text(struct buf *, const char *);
void pack_array(struct buf *, size_t count);
void pack_map(struct buf *, size_t count);

enum token {
	TOKEN_NIL,
	TOKEN_BOOL,
	TOKEN_UINT,
	TOKEN_INT, /* negative */
	TOKEN_FLOAT,
	TOKEN_RAW, /* raw, str8 or bin */
	TOKEN_ARRAY,
	TOKEN_MAP,
	TOKEN_END, /* nothing left, or the reader has failed */
};

struct unpacked {
	enum token token;
	union {
		bool boolean;
		uint64_t natural;
		int64_t integer;
		double real;
		struct slice raw; /* lent by the source */
		size_t count;	  /* of elements, or of pairs */
	} as;
};

/* Read the next token; the elements of an array or map follow as separate
 * tokens. Fails the reader if the token is incomplete or unknown, or if the
 * remaining bytes cannot hold its count of elements. */
struct unpacked unpack(struct reader *);
enum token unpack_peek(const struct reader *);
/* Skip one whole object, nested at most MSGPACK_DEPTH_MAX deep; return its
 * bytes. */
struct slice unpack_object(struct reader *);
/* Like unpack_object(), but with another limit, which is at least 1. */
struct slice unpack_nested(struct reader *, unsigned depth_max);

/* One object of the expected kind; anything else fails the reader. nil reads
 * as the zero value, as Go does it. */
bool unpack_bool(struct reader *);
uint64_t unpack_uint(struct reader *);
int64_t unpack_int(struct reader *);
double unpack_float(struct reader *);
struct slice unpack_raw(struct reader *);
size_t unpack_array(struct reader *); /* nil reads as 0 */
size_t unpack_map(struct reader *);

#endif
