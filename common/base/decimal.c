/* The shortest decimal digits of floating-point numbers; see decimal.h. */
#include <assert.h>
#include <float.h>
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "decimal.h"

/* The number digits * 10^power. */
struct decimal {
	uint64_t digits;
	int power;
};

enum precision { OF_FLOAT, OF_DOUBLE };

/* --- Finding the digits. --- */

/* Lets the C library round to more and more digits, until the result reads back.
 * That is slow, but takes any size. */
static struct decimal
round_by_trial(double size, enum precision precision)
{
	struct decimal d = {};
	int decimals = -1;
	char text[32];
	const char *at;

	do
		snprintf(text, sizeof(text), "%.*e", ++decimals, size);
	while (decimals < DBL_DECIMAL_DIG - 1 &&
	       (precision == OF_FLOAT ? strtof(text, nullptr)
				      : strtod(text, nullptr)) != size);
	for (at = text; *at != 'e'; at++)
		if (*at != '.')
			d.digits = 10 * d.digits + (uint64_t)(*at - '0');
	d.power = atoi(at + 1) - decimals;
	return (d);
}

/* For sizes in this range, the integers of scale() fit in 128 bits. */
static constexpr double EXACT_MIN = 0x1p-36; /* about 1.5e-11 */
static constexpr double EXACT_END = 0x1p54;  /* about 1.8e16 */

/* A number times 10^power, which has 17 or 18 digits before the point. */
struct scaled {
	__uint128_t value;  /* with `shift` bits behind the point */
	uint64_t low, high; /* the range of integers that read back as it */
	int shift;
	int power;
};

static uint64_t
power_of_five(int power)
{
	uint64_t result = 1;

	for (uint64_t square = 5; power > 0; power /= 2, square *= square)
		result *= power % 2 != 0 ? square : 1;
	return (result);
}

static struct scaled
scale(double size, enum precision precision)
{
	constexpr uint64_t leading_bit = UINT64_C(1) << (DBL_MANT_DIG - 1);
	int spare_bits =
	    precision == OF_FLOAT ? DBL_MANT_DIG - FLT_MANT_DIG : 0;
	__uint128_t below, above;
	uint64_t bits, mantissa, quarter, is_odd;
	struct scaled s;
	int exponent;

	memcpy(&bits, &size, sizeof(bits));
	mantissa = leading_bit + bits % leading_bit;
	exponent = (int)(bits / leading_bit) - (DBL_MAX_EXP - 1);
	/* The cast rounds down, because the number is positive. */
	s.power = 32 - (int)(16 + exponent * (M_LN2 / M_LN10));
	/* The unit is a quarter of a double's last bit. Of 10^power, the twos go
	 * into the shift and the fives into the unit. */
	s.shift = DBL_MANT_DIG + 1 - exponent - s.power;
	quarter = power_of_five(s.power);
	s.value = (__uint128_t)quarter * (4 * mantissa);
	/* All numbers up to halfway to a neighbour read back. Below a power of
	 * two, the neighbour is twice as close. */
	above = (__uint128_t)quarter << (spare_bits + 1);
	below = mantissa == leading_bit ? above / 2 : above;
	/* A number exactly halfway is read as the even one of the two. */
	is_odd = (mantissa >> spare_bits) % 2;
	s.low = (uint64_t)((s.value - below + is_odd - 1) >> s.shift) + 1;
	s.high = (uint64_t)((s.value + above - is_odd) >> s.shift);
	return (s);
}

/* Drops digits while the range still has a number with so few, and rounds to
 * the remaining ones. */
static struct decimal
round_exactly(double size, enum precision precision)
{
	struct scaled s = scale(size, precision);
	struct decimal d = { (uint64_t)(s.value >> s.shift), -s.power };
	uint64_t unit = 1;
	__uint128_t step;

	for (; (s.low + 9) / 10 <= s.high / 10; d.power++) {
		s.low = (s.low + 9) / 10;
		s.high /= 10;
		d.digits /= 10;
		unit *= 10;
	}
	step = (__uint128_t)unit << s.shift;
	/* A tie goes to the even digit. */
	d.digits += 2 * (s.value - d.digits * step) + d.digits % 2 > step;
	/* Rounding down can leave the lopsided range of a power of two. */
	return (d.digits >= s.low ? d : round_by_trial(size, precision));
}

/* Returns the digits of a finite number, without its sign. */
static struct decimal
shortest(double value, enum precision precision)
{
	double size = fabs(value);

	assert(isfinite(value));
	if (size == 0)
		return ((struct decimal){});
	if (size >= EXACT_MIN && size < EXACT_END)
		return (round_exactly(size, precision));
	return (round_by_trial(size, precision));
}

double
decimal_widen(float value)
{
	struct decimal d;
	char text[40];

	if (!isfinite(value))
		return (value);
	d = shortest(value, OF_FLOAT);
	snprintf(text, sizeof(text), "%" PRIu64 "e%d", d.digits, d.power);
	return (copysign(strtod(text, nullptr), value));
}

/* --- Printing them. --- */

/* The number d.ddd * 10^exponent. */
struct numeral {
	char room[DBL_DECIMAL_DIG]; /* ends with the digits */
	int count;
	int exponent;
	bool is_negative;
};

static struct numeral
numeral_of(double value)
{
	struct decimal d = shortest(value, OF_DOUBLE);
	struct numeral n = { .is_negative = signbit(value) != 0 };

	do {
		n.count++;
		assert(n.count <= DBL_DECIMAL_DIG);
		n.room[DBL_DECIMAL_DIG - n.count] = (char)('0' + d.digits % 10);
		d.digits /= 10;
	} while (d.digits > 0);
	n.exponent = d.power + n.count - 1;
	return (n);
}

static void
put_zeros(struct buf *out, int count)
{
	for (int i = 0; i < count; i++)
		buf_put_u8(out, '0');
}

/* Appends the sign and the digits, with `whole` places before the point. */
static void
put_digits(struct buf *out, const struct numeral *n, int whole)
{
	struct slice digits =
	    slice(n->room + DBL_DECIMAL_DIG - n->count, (size_t)n->count);

	if (n->is_negative)
		buf_put_u8(out, '-');
	if (whole <= 0) {
		buf_put_text(out, "0.");
		put_zeros(out, -whole);
		buf_put_slice(out, digits);
	} else if (whole < n->count) {
		buf_put_slice(out, slice_head(digits, (size_t)whole));
		buf_put_u8(out, '.');
		buf_put_slice(out, slice_tail(digits, (size_t)whole));
	} else {
		buf_put_slice(out, digits);
		put_zeros(out, whole - n->count);
	}
}

static void
put_scientific(struct buf *out, const struct numeral *n, int width)
{
	put_digits(out, n, 1);
	buf_printf(out, "e%c%0*d", n->exponent < 0 ? '-' : '+', width,
	    abs(n->exponent));
}

void
decimal_put_f(struct buf *out, double value)
{
	const struct numeral n = numeral_of(value);

	put_digits(out, &n, n.exponent + 1);
}

void
decimal_put_e(struct buf *out, double value, int width)
{
	const struct numeral n = numeral_of(value);

	put_scientific(out, &n, width);
}

void
decimal_put_g(struct buf *out, double value)
{
	struct numeral n;

	if (!isfinite(value)) {
		buf_put_text(out, isnan(value) ? "NaN"
				  : value > 0  ? "+Inf"
					       : "-Inf");
		return;
	}
	n = numeral_of(value);
	if (n.exponent < -4 || n.exponent > 5)
		put_scientific(out, &n, 2);
	else
		put_digits(out, &n, n.exponent + 1);
}
