/* Hexadecimal digits, UUIDs, and hosts with ports. */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/hex.h"
#include "common/base/host_port.h"
#include "common/base/uuid.h"
#include "tests/lib/tap.h"

static void
test_hex_digits(void)
{
	for (int c = 0; c < 256; c++) {
		char text[2] = { (char)c };

		CHECK_EQ(
		    hex_digit(c), isxdigit(c) ? strtol(text, NULL, 16) : -1);
	}
	CHECK_EQ(hex_digit(0x100 + 'a'), -1);
	CHECK_EQ(hex_byte('F', 'e'), 0xfe);
	CHECK_EQ(hex_byte('g', '0'), -1);
	CHECK_EQ(hex_byte('0', 'g'), -1);
}

static void
test_uuids(void)
{
	const uint8_t uuid[UUID_SIZE] = { 0xab, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10,
		11, 12, 13, 14, 15 };
	char text[UUID_TEXT_SIZE + 1];
	struct arena arena = { 0 };
	struct slice first = uuid_new(&arena);

	uuid_print(uuid, text);
	CHECK(strcmp(text, "ab010203-0405-0607-0809-0a0b0c0d0e0f") == 0);
	CHECK_EQ(first.size, UUID_TEXT_SIZE);
	CHECK(!slice_equal(first, uuid_new(&arena)));
	arena_deinit(&arena);
}

static void
test_hosts_and_ports(void)
{
	/* clang-format off */
	static const struct {
		const char *text, *host, *port, *fault;
	} rows[] = {
		{ "a:80",     "a",    "80", "" },
		{ "[::1]:80", "::1",  "80", "" },
		{ ":",        "",     "",   "" },
		{ "[]:x",     "",     "x",  "" },
		{ "",         "",     "",   "missing port in address" },
		{ "a",        "a",    "",   "missing port in address" },
		{ "[::1]",    "[:",   "1]", "missing port in address" },
		{ "[a]b:80",  "[a]b", "80", "missing port in address" },
		{ "[:80",     "[",    "80", "missing ']' in address" },
		{ "::1:80",   "::1",  "80", "too many colons in address" },
	};
	/* clang-format on */

	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		struct host_and_port got;

		CHECK_EQ(host_port_split(slice_of_text(rows[i].text), &got),
		    strchr(rows[i].text, ':') != NULL);
		CHECK(slice_is(got.host, rows[i].host));
		CHECK(slice_is(got.port, rows[i].port));
		CHECK(strcmp(got.fault != NULL ? got.fault : "",
			  rows[i].fault) == 0);
	}
}

int
main(void)
{
	RUN(test_hex_digits);
	RUN(test_uuids);
	RUN(test_hosts_and_ports);
	return (tap_done());
}
