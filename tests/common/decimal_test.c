/*
 * The shortest digits of floating-point numbers (common/base/decimal.c). The
 * reference tries one number of digits after another with the C library.
 *
 * DECIMAL_ROUNDS in the environment sets the number of random values.
 */
#include <float.h>
#include <math.h>

#include "common/base/decimal.h"
#include "common/codec/json.h"
#include "tests/lib/tap.h"

#define TEXT_MAX 400

static struct buf out;
static unsigned parse_count;

/* Takes the place of the C library's function, to count its calls. */
double
strtod(const char *restrict text, char **restrict end)
{
	parse_count++;
	return (strtof64(text, end));
}

static void
check_out(double value, const char *expected)
{
	bool is_same = slice_is(buf_slice(&out), expected);

	if (!is_same)
		printf("# %a is %s, not %s\n", value, buf_text(&out), expected);
	CHECK(is_same);
	buf_reset(&out);
}

static void
check_number(double value, const char *expected)
{
	decimal_put_g(&out, value);
	check_out(value, expected);
}

/* Compares with what Go 1.15 printed for these numbers. */
static void
test_numbers(void)
{
	check_number(0, "0");
	check_number(1, "1");
	check_number(-1, "-1");
	check_number(109418, "109418");
	check_number(999999, "999999");
	check_number(1000000, "1e+06");
	check_number(9702176, "9.702176e+06");
	check_number(0.8185499906539917, "0.8185499906539917");
	check_number(0.0001, "0.0001");
	check_number(3.8749e-05, "3.8749e-05");
	check_number(1.8446744073709552e+19, "1.8446744073709552e+19");
	check_number(NAN, "NaN");
	check_number(INFINITY, "+Inf");
	check_number(-INFINITY, "-Inf");
}

static void
check_double(double value)
{
	char scientific[TEXT_MAX], plain[TEXT_MAX], *e;
	int decimals = 0, exponent;

	if (!isfinite(value))
		return;
	do
		snprintf(scientific, TEXT_MAX, "%.*e", decimals, value);
	while (strtod(scientific, nullptr) != value && ++decimals < 17);
	e = strchr(scientific, 'e');
	exponent = atoi(e + 1);
	snprintf(plain, TEXT_MAX, "%.*f",
	    decimals > exponent ? decimals - exponent : 0, value);
	decimal_put_e(&out, value, 2);
	check_out(value, scientific);
	check_number(value, exponent < -4 || exponent > 5 ? scientific : plain);
	if (e[1] == '-' && e[2] == '0')
		memmove(e + 2, e + 3, strlen(e + 3) + 1);
	json_put_float(&out, value);
	check_out(value, exponent < -6 || exponent > 20 ? scientific : plain);
}

static void
check_float(float value)
{
	double wide = decimal_widen(value);
	char text[TEXT_MAX];
	int digits = 1;

	if (!isfinite(value)) {
		CHECK(isnan(value) ? isnan(wide) : wide == value);
		return;
	}
	do
		snprintf(text, sizeof(text), "%.*g", digits, value);
	while (strtof(text, nullptr) != value && digits++ < 9);
	if (wide != strtod(text, nullptr))
		printf("# %a is %.17g, not %s\n", value, wide, text);
	CHECK(wide == strtod(text, nullptr));
	CHECK(!signbit(wide) == !signbit(value));
}

static void
check_neighbours(double value)
{
	check_double(nextafter(value, 0));
	check_double(value);
	check_double(-nextafter(value, INFINITY));
	check_float(nextafterf((float)value, 0));
	check_float((float)value);
	check_float(-nextafterf((float)value, INFINITY));
}

static void
test_edges(void)
{
	check_neighbours(0);
	check_neighbours(-0.0);
	check_neighbours(FLT_MAX);
	check_neighbours(DBL_MAX);
	check_neighbours(DBL_MIN);
	check_neighbours(DBL_TRUE_MIN);
	check_float(NAN);
	for (int power = -150; power <= 128; power++)
		check_neighbours(ldexp(1, power));
	for (int power = -46; power <= 39; power++)
		for (int digit = 1; digit <= 9; digit++) {
			char text[TEXT_MAX];

			snprintf(text, sizeof(text), "%de%d", digit, power);
			check_neighbours(strtod(text, nullptr));
		}
}

static uint64_t
random_bits(int count)
{
	static uint64_t state = 1;

	state = state * 6364136223846793005U + 1442695040888963407U;
	return (state >> (64 - count));
}

static void
test_random(void)
{
	const char *given = getenv("DECIMAL_ROUNDS");
	int rounds = given != nullptr ? atoi(given) : 4000;

	for (int i = 0; i < rounds && tap_is_ok; i++) {
		int power = (int)random_bits(7) - 56;
		int bits = 1 + (int)(random_bits(16) % DBL_MANT_DIG);
		const double values[] = {
			ldexp((double)random_bits(53), power - 53),
			/* With few bits, rounding often meets a tie. */
			-ldexp((double)random_bits(bits), power - bits),
			(double)random_bits(bits) / pow(10, i % 20),
		};

		for (size_t k = 0; k < COUNT_OF(values); k++) {
			check_double(values[k]);
			check_float((float)values[k]);
		}
		if (i % 16 == 0)
			check_double(ldexp((double)random_bits(53),
			    (int)random_bits(11) - 1100));
	}
}

static void
test_usual_numbers_need_no_trials(void)
{
	parse_count = 0;
	for (int power = -10; power <= 15; power++) {
		json_put_float(&out, M_PI * pow(10, power));
		decimal_put_g(&out, -M_E * pow(10, power));
	}
	CHECK_EQ(parse_count, 0);
	json_put_float(&out, 1e300);
	CHECK_EQ(parse_count, 1);
	buf_reset(&out);
}

int
main(void)
{
	RUN(test_numbers);
	RUN(test_edges);
	RUN(test_random);
	RUN(test_usual_numbers_need_no_trials);
	buf_deinit(&out);
	return (tap_done());
}
