/*
 * Hexadecimal digits, in either case.
 *
 * Tests  tests/common/text_parts_test.c
 */
#ifndef COMMON_HEX_H
#define COMMON_HEX_H

#include <stdint.h>

/* Returns the value of a digit, or -1 for any other character. */
static inline int
hex_digit(uint32_t c)
{
	if (c >= '0' && c <= '9')
		return ((int)c - '0');
	c |= 0x20;
	return (c >= 'a' && c <= 'f' ? (int)c - 'a' + 10 : -1);
}

/* Returns the byte that two digits stand for, or -1. */
static inline int
hex_byte(uint8_t first, uint8_t second)
{
	int high = hex_digit(first), low = hex_digit(second);

	return (high < 0 || low < 0 ? -1 : high << 4 | low);
}

#endif
