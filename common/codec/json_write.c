/* Generated JSON, byte for byte as Go's encoding/json; see json.h. */
#include <inttypes.h>
#include <math.h>
#include <string.h>
#include <unistr.h>

#include "common/base/base64.h"
#include "common/base/decimal.h"
#include "common/base/utf8.h"
#include "json_syntax.h"
#include "room.h"

/* A word with this byte eight times. */
#define EACH(byte) (UINT64_C(0x0101010101010101) * (byte))

/* Puts one character of s, escaped if Go escapes it. Returns its size in s. */
static size_t
put_rune(struct buf *b, struct slice s)
{
	uint8_t c = s.data[0];
	size_t size = utf8_size(s);

	if (size == 0) {
		buf_put_text(b, "\\ufffd");
		return (1);
	}
	if (c == '"' || c == '\\') {
		buf_put_u8(b, '\\');
		buf_put_u8(b, c);
	} else if (c == '\n')
		buf_put_text(b, "\\n");
	else if (c == '\r')
		buf_put_text(b, "\\r");
	else if (c == '\t')
		buf_put_text(b, "\\t");
	else if (c < ' ' || c == '<' || c == '>' || c == '&')
		buf_printf(b, "\\u%04x", c);
	else if (size == 3 && c == 0xe2 && s.data[1] == 0x80 &&
		 (s.data[2] & 0xfe) == 0xa8) /* U+2028, U+2029 */
		buf_printf(b, "\\u202%x", s.data[2] & 0xf);
	else
		buf_put(b, s.data, size);
	return (size);
}

/* Returns the size of the words of eight ASCII bytes at the front of a text. */
static inline size_t
ascii_size(struct slice s)
{
	size_t size = 0;

	for (; size + 8 <= s.size; size += 8) {
		uint64_t word;

		memcpy(&word, s.data + size, 8);
		if ((word & EACH(0x80)) != 0)
			break;
	}
	return (size);
}

bool
json_is_utf8(struct slice s)
{
	s = slice_tail(s, ascii_size(s));
	return (s.size == 0 || u8_check(s.data, s.size) == NULL);
}

void
json_put_utf8(struct buf *b, struct slice s)
{
	while (s.size > 0) {
		size_t size = utf8_size(s);

		if (size == 0)
			buf_put_text(b, "\357\277\275"); /* U+FFFD */
		else
			buf_put(b, s.data, size);
		s = slice_tail(s, size == 0 ? 1 : size);
	}
}

static bool
is_plain(uint8_t c)
{
	return (c >= ' ' && c < 0x80 && c != '"' && c != '\\' && c != '<' &&
		c != '>' && c != '&');
}

/* Returns whether all eight bytes are ASCII that needs no escape. Each term
 * sets the high bit of a byte that it looks for. A term may set others too, but
 * only if there is a byte that is not plain. */
static inline bool
is_plain_word(uint64_t word)
{
	uint64_t control = word - EACH(' ');
	uint64_t quote_or_and = ((word | EACH(4)) ^ EACH('&')) - EACH(1);
	uint64_t angle = ((word | EACH(2)) ^ EACH('>')) - EACH(1);
	uint64_t backslash = (word ^ EACH('\\')) - EACH(1);

	return (((word | control | quote_or_and | angle | backslash) &
		    EACH(0x80)) == 0);
}

/* Copy the start of a text that needs no escapes, and return its size. The
 * last step overlaps the one before, so none reads beyond the text. */
static inline size_t
copy_plain(uint8_t *to, struct slice s)
{
	uint32_t first, last;
	uint64_t word;
	size_t size = 0;

	while (s.size >= 8 && size < s.size) {
		size_t at = size + 8 <= s.size ? size : s.size - 8;

		memcpy(&word, s.data + at, 8);
		if (!is_plain_word(word))
			break;
		memcpy(to + at, &word, 8);
		size = at + 8;
	}
	if (s.size >= 4 && s.size < 8) {
		memcpy(&first, s.data, 4);
		memcpy(&last, s.data + s.size - 4, 4);
		memcpy(to, &first, 4);
		memcpy(to + s.size - 4, &last, 4);
		if (is_plain_word((uint64_t)first << 32 | last))
			return (s.size);
	}
	for (; size < s.size && is_plain(s.data[size]); size++)
		to[size] = s.data[size];
	return (size);
}

void
json_put_text(struct buf *b, struct slice s)
{
	uint8_t *at = room_begin(b, s.size + 2);

	*at++ = '"';
	for (;;) {
		size_t plain = copy_plain(at, s);

		at += plain;
		if (plain == s.size)
			break;
		room_end(b, at);
		s = slice_tail(s, plain);
		s = slice_tail(s, put_rune(b, s));
		at = room_begin(b, s.size + 1);
	}
	*at++ = '"';
	room_end(b, at);
}

/* The shortest digits that read back as the same number, with the exponent
 * only for the very small and very large, and not padded to two digits. An
 * integer without an exponent has all its digits, where Go ends in zeros. */
void
json_put_float(struct buf *b, double value)
{
	double size = fabs(value);

	if (!isfinite(value))
		buf_put_text(b, "null"); /* JSON cannot express it */
	else if (size != 0 && (size < 1e-6 || size >= 1e21))
		decimal_put_e(b, value, 1);
	else if (size >= 0x1p53)
		buf_printf(b, "%.0f", value);
	else
		decimal_put_f(b, value);
}

void
json_put_base64(struct buf *b, struct slice s)
{
	buf_put_u8(b, '"');
	base64_encode(s, b);
	buf_put_u8(b, '"');
}

static void
put_new_line(struct buf *b, unsigned blanks)
{
	buf_put_u8(b, '\n');
	memset(buf_extend(b, blanks), ' ', blanks);
}

/* Returns the size of the quoted string at the start of s, including the
 * quotes. */
static size_t
text_size(struct slice s)
{
	size_t i = 1;

	while (i < s.size && s.data[i] != '"')
		i += s.data[i] == '\\' ? 2 : 1;
	return (i < s.size ? i + 1 : s.size);
}

static bool
is_empty_container(struct slice s)
{
	return (s.size > 1 && (s.data[0] == '{' || s.data[0] == '[') &&
		s.data[1] == s.data[0] + 2);
}

void
json_pretty(struct slice s, unsigned indent, struct buf *b)
{
	unsigned depth = 0;

	while (s.size > 0) {
		uint8_t c = s.data[0];
		size_t size = c == '"'		      ? text_size(s)
			      : is_empty_container(s) ? 2
						      : 1;

		if (size == 1 && (c == '}' || c == ']') && depth > 0)
			put_new_line(b, --depth * indent);
		buf_put(b, s.data, size);
		if (size == 1 && (c == '{' || c == '['))
			put_new_line(b, ++depth * indent);
		else if (c == ',')
			put_new_line(b, depth * indent);
		else if (c == ':')
			buf_put_u8(b, ' ');
		s = slice_tail(s, size);
	}
}
