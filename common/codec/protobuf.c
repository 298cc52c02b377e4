/* Reads and writes fields of Protocol Buffers; see protobuf.h. */
#include <string.h>

#include "common/base/utf8.h"
#include "protobuf.h"

#define VARINT_BYTES_MAX 10

enum wire { WIRE_VARINT, WIRE_64_BITS, WIRE_BYTES, WIRE_32_BITS = 5 };

static uint64_t
varint_read(struct reader *rd)
{
	uint64_t value = 0;

	for (unsigned shift = 0; shift < 64; shift += 7) {
		uint8_t byte = read_u8(rd);

		value |= (uint64_t)(byte & 0x7f) << shift;
		if ((byte & 0x80) == 0)
			return (value);
	}
	reader_fail(rd);
	return (0);
}

bool
protobuf_next(struct reader *rd, struct protobuf_field *field)
{
	uint64_t tag, wire;

	if (rd->rest.size == 0)
		return (false);
	tag = varint_read(rd);
	wire = tag & 7;
	*field = (struct protobuf_field){ tag >> 3, wire == WIRE_VARINT };
	if (wire == WIRE_VARINT)
		field->varint = varint_read(rd);
	else if (wire == WIRE_BYTES)
		field->bytes = read_bytes(rd, varint_read(rd));
	else if (wire == WIRE_64_BITS || wire == WIRE_32_BITS)
		field->bytes = read_bytes(rd, wire == WIRE_64_BITS ? 8 : 4);
	else
		reader_fail(rd);
	return (!rd->has_failed);
}

/* Returns the number of bytes. */
static size_t
varint_write(uint8_t to[VARINT_BYTES_MAX], uint64_t value)
{
	size_t size = 0;

	for (; value >= 0x80; value >>= 7)
		to[size++] = (uint8_t)(value | 0x80);
	to[size++] = (uint8_t)value;
	return (size);
}

void
protobuf_put_varint(struct buf *out, uint64_t value)
{
	buf_reserve(out, VARINT_BYTES_MAX);
	out->size += varint_write(out->data + out->size, value);
}

void
protobuf_put_uint(struct buf *out, unsigned number, uint64_t value)
{
	protobuf_put_varint(out, number << 3 | WIRE_VARINT);
	protobuf_put_varint(out, value);
}

void
protobuf_put_double(struct buf *out, unsigned number, double value)
{
	uint64_t bits;

	memcpy(&bits, &value, sizeof(bits));
	protobuf_put_varint(out, number << 3 | WIRE_64_BITS);
	buf_put_be64(out, __builtin_bswap64(bits));
}

void
protobuf_put_bytes(struct buf *out, unsigned number, struct slice bytes)
{
	protobuf_put_varint(out, number << 3 | WIRE_BYTES);
	protobuf_put_varint(out, bytes.size);
	buf_put_slice(out, bytes);
}

void
protobuf_put_text(struct buf *out, unsigned number, struct slice text)
{
	size_t start = protobuf_open(out, number), at = 0, width;

	while (at < text.size && text.data[at] < 0x80)
		at++;
	buf_put_slice(out, slice_head(text, at));
	for (; at < text.size; at += width)
		utf8_put(out, utf8_decode(slice_tail(text, at), &width));
	protobuf_close(out, start);
}

/* One byte is kept for the size, which is enough for most fields. */
size_t
protobuf_open(struct buf *out, unsigned number)
{
	protobuf_put_varint(out, number << 3 | WIRE_BYTES);
	buf_put_u8(out, 0);
	return (out->size);
}

void
protobuf_close(struct buf *out, size_t start)
{
	uint8_t varint[VARINT_BYTES_MAX];
	size_t size = out->size - start, more = varint_write(varint, size) - 1;

	if (more > 0) {
		buf_extend(out, more);
		memmove(out->data + start + more, out->data + start, size);
	}
	memcpy(out->data + start - 1, varint, more + 1);
}
