/*
 * Converts msgpack maps to the structs of message.h and back, by tables with a
 * row per field. (common/codec/type.h does that for Consul's structs, but there
 * no field is ever left out, and none has a special form.)
 *
 * Order   rows are in the order of the wire: sorted bytewise
 * Errors  a value over its row's limit fails the reader
 */
#ifndef GOSSIPD_FIELDS_H
#define GOSSIPD_FIELDS_H

#include "common/base/arena.h"
#include "common/base/bytes.h"

enum field_kind {
	FIELD_BOOL,	/* bool */
	FIELD_U8,	/* uint8_t */
	FIELD_U16,	/* uint16_t */
	FIELD_U32,	/* uint32_t */
	FIELD_U64,	/* uint64_t */
	FIELD_DURATION, /* struct duration; negative ones are read as 0 */
	FIELD_STATE,	/* enum swim_state */
	FIELD_TEXT,	/* struct slice */
	FIELD_BYTES,	/* struct slice; nil when empty */
	FIELD_IP,	/* struct endpoint, without its port */
	FIELD_VERSIONS, /* struct versions */
	FIELD_COORD,	/* struct ack: a raw that holds a coordinate */
	FIELD_FILTERS,	/* struct query: nil, or an array of raws */
	FIELD_ADDRESS,	/* struct endpoint as Go's net.UDPAddr, a map */
};

struct field {
	const char *name;
	enum field_kind kind;
	size_t offset;
	uint64_t limit;	  /* of a text, in bytes */
	bool is_optional; /* not written if it is zero or empty */
};

struct layout {
	const struct field *fields;
	size_t count;
};

void fields_put(const struct layout *, const void *object, struct buf *);
/* Fill in a zeroed object; missing fields stay zero. Texts are lent by the
 * bytes that are read, lists by the arena. */
void fields_get(
    const struct layout *, struct reader *, struct arena *, void *object);

#endif
