/*
 * Reading numbers as Go does; see hil.h.
 *
 * Tests  tests/catalogd/query_template_test.c
 */
#include <ctype.h>
#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "hil.h"

#define SYNTAX "invalid syntax"
#define RANGE  "value out of range"

/* The value of a digit in bases up to 36, or 99 for other characters. */
static unsigned
digit_value(uint8_t c)
{
	if (c >= '0' && c <= '9')
		return (c - '0');
	c |= 0x20;
	return (c >= 'a' && c <= 'z' ? c - 'a' + 10U : 99);
}

/* Remove a prefix such as 0x and return its base. */
static unsigned
base_take(struct slice *text)
{
	static const struct {
		uint8_t letter;
		unsigned base;
	} rows[] = { { 'x', 16 }, { 'b', 2 }, { 'o', 8 } };

	if (text->size < 2 || text->data[0] != '0')
		return (10);
	for (size_t i = 0; i < COUNT_OF(rows); i++)
		if (text->size >= 3 &&
		    (text->data[1] | 0x20) == rows[i].letter) {
			*text = slice_tail(*text, 2);
			return (rows[i].base);
		}
	*text = slice_tail(*text, 1);
	return (8);
}

/* strconv's underscoreOK: a "_" may only stand between digits, or between the
 * prefix and a digit. */
static bool
underscores_are_right(struct slice digits, bool has_prefix)
{
	bool was_digit = has_prefix;

	for (size_t i = 0; i < digits.size; i++) {
		bool is_line = digits.data[i] == '_';

		if (is_line && (!was_digit || i + 1 == digits.size))
			return (false);
		was_digit = !is_line;
	}
	return (true);
}

const char *
go_parse_int(struct slice text, int64_t *out)
{
	bool is_negative = text.size > 0 && text.data[0] == '-';
	uint64_t value = 0, most = (uint64_t)INT64_MAX + is_negative;
	size_t before;
	unsigned base;

	if (text.size > 0 && (text.data[0] == '-' || text.data[0] == '+'))
		text = slice_tail(text, 1);
	if (text.size == 0)
		return (SYNTAX);
	before = text.size;
	base = base_take(&text);
	if (!underscores_are_right(text, text.size < before))
		return (SYNTAX);
	for (size_t i = 0; i < text.size; i++)
		if (text.data[i] != '_' && digit_value(text.data[i]) >= base)
			return (SYNTAX);
	for (size_t i = 0; i < text.size; i++) {
		unsigned digit = digit_value(text.data[i]);

		if (text.data[i] == '_')
			continue;
		if (value > (most - digit) / base)
			return (RANGE);
		value = value * base + digit;
	}
	*out = (int64_t)(is_negative ? 0 - value : value);
	return (NULL);
}

/* strtod() accepts forms that Go refuses: white space in front, "nan(...)", a
 * hexadecimal number without an exponent. */
static bool
float_is_plain(const char *text)
{
	const char *at = text + (*text == '-' || *text == '+');

	if (isdigit((unsigned char)*at) || *at == '.')
		return (
		    strpbrk(text, "xX") == NULL || strpbrk(text, "pP") != NULL);
	return (strcasecmp(at, "inf") == 0 || strcasecmp(at, "infinity") == 0 ||
		strcasecmp(text, "nan") == 0);
}

const char *
go_parse_float(struct slice text, double *out)
{
	char copy[512], *end;
	double value;

	if (text.size == 0 || text.size >= sizeof(copy) ||
	    memchr(text.data, '\0', text.size) != NULL)
		return (SYNTAX);
	memcpy(copy, text.data, text.size);
	copy[text.size] = '\0';
	if (!float_is_plain(copy))
		return (SYNTAX);
	value = strtod(copy, &end);
	if (*end != '\0')
		return (SYNTAX);
	if (isinf(value) && strpbrk(copy, "0123456789") != NULL)
		return (RANGE);
	*out = value;
	return (NULL);
}
