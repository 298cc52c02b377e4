/* Base64; see base64.h. */
#include "base64.h"

static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
			     "abcdefghijklmnopqrstuvwxyz0123456789+/";

void
base64_encode(struct slice s, struct buf *b)
{
	uint8_t *out = buf_extend(b, (s.size + 2) / 3 * 4);

	for (size_t i = 0; i < s.size; i += 3) {
		size_t left = s.size - i;
		uint32_t bits = (uint32_t)s.data[i] << 16;

		if (left > 1)
			bits |= (uint32_t)s.data[i + 1] << 8;
		if (left > 2)
			bits |= s.data[i + 2];
		*out++ = digits[bits >> 18];
		*out++ = digits[bits >> 12 & 63];
		*out++ = left > 1 ? digits[bits >> 6 & 63] : '=';
		*out++ = left > 2 ? digits[bits & 63] : '=';
	}
}

/* Returns the value of a digit, or -1. */
static int
value_of(uint8_t digit)
{
	if (digit >= 'A' && digit <= 'Z')
		return (digit - 'A');
	if (digit >= 'a' && digit <= 'z')
		return (digit - 'a' + 26);
	if (digit >= '0' && digit <= '9')
		return (digit - '0' + 52);
	return (digit == '+' ? 62 : digit == '/' ? 63 : -1);
}

/* Up to four digits that belong together. */
struct group {
	uint32_t bits;
	unsigned count; /* digits and pads */
	unsigned pads;
};

static void
group_put(struct group *g, struct buf *out)
{
	buf_put_u8(out, g->bits >> 16 & 0xff);
	if (g->pads < 2)
		buf_put_u8(out, g->bits >> 8 & 0xff);
	if (g->pads < 1)
		buf_put_u8(out, g->bits & 0xff);
}

/* Consume the digit or padding at `at`. If neither is allowed there, returns
 * false and the offset that Go reports (decodeQuantum). */
static bool
group_take(struct group *g, struct slice s, size_t at, size_t *bad_at)
{
	int value = value_of(s.data[at]);

	*bad_at = at;
	if (s.data[at] == '=') {
		if (g->count < 2)
			return (false);
		g->pads++;
		value = 0;
	} else if (g->pads > 0) {
		*bad_at = at - 1;
		return (false);
	} else if (value < 0)
		return (false);
	g->bits = g->bits << 6 | (uint32_t)value;
	g->count++;
	return (true);
}

enum err
base64_decode_at(struct slice s, struct buf *out, size_t *bad_at)
{
	struct group g = { 0 };
	bool has_ended = false;

	for (size_t at = 0; at < s.size; at++) {
		if (s.data[at] == '\n' || s.data[at] == '\r')
			continue;
		*bad_at = at;
		if (has_ended || !group_take(&g, s, at, bad_at))
			return (ERR_INVALID);
		if (g.count < 4)
			continue;
		group_put(&g, out);
		has_ended = g.pads > 0;
		g = (struct group){ 0 };
	}
	if (g.count == 0)
		return (ERR_OK);
	*bad_at = g.pads > 0 ? s.size : s.size - g.count;
	return (ERR_INVALID);
}

enum err
base64_decode(struct slice s, struct buf *out)
{
	size_t start = out->size, bad_at;
	enum err err = base64_decode_at(s, out, &bad_at);

	if (err != ERR_OK)
		out->size = start;
	return (err);
}
