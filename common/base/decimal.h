/*
 * Prints floating-point numbers with the fewest digits that read back as the
 * same number, in the formats of Go's strconv.FormatFloat(value, FORMAT, -1).
 *
 * The C library has no such format. The libraries that Debian has for it
 * (double-conversion, Dragonbox, fmt) are C++, which no daemon links.
 *
 * Limits  the digits are always those of the rounded value. For a few powers of
 *         two, such as 2^-24, Go saves a digit by rounding the other way
 * Tests   tests/common/decimal_test.c
 */
#ifndef COMMON_DECIMAL_H
#define COMMON_DECIMAL_H

#include "bytes.h"

/* Append a finite number without an exponent, as in "0.000015". */
void decimal_put_f(struct buf *, double);
/* Append a finite number with an exponent that is padded to `width` digits. Go
 * pads to 2, as in "1.5e-05". */
void decimal_put_e(struct buf *, double, int width);
/* Append a number with an exponent only if that is below -4 or above 5; or
 * append "NaN", "+Inf" or "-Inf". */
void decimal_put_g(struct buf *, double);
/* Returns the double that prints as Go prints this float32: 33.33 rather than
 * 33.33000183105469. A cast to float gives the argument back. */
double decimal_widen(float);

#endif
