/* catalogd checks all that the parser of certificate requests says. */
#include "catalogd/parser/ca_fields.h"
#include "common/codec/der.h"
#include "tests/lib/tap.h"

#define POINT_BYTES 65 /* of P-256 */

static const uint8_t number[5000] = { 4 };
static struct arena arena;
static struct buf message, why;
static struct x509 csr;

static bool
is_read(void)
{
	buf_reset(&why);
	return (
	    ca_fields_read(buf_slice(&message), &arena, &csr, &why) == ERR_OK);
}

static bool
is_accepted(struct ca_fields fields)
{
	if (fields.key_number.size == 0)
		fields.key_number = slice(number, POINT_BYTES);
	buf_reset(&message);
	type_encode(&ca_fields_type, &fields, &message);
	return (is_read());
}

#define ACCEPTED(...) is_accepted((struct ca_fields){ __VA_ARGS__ })

static void
test_keys(void)
{
	struct slice three = SLICE("\3");

	CHECK(ACCEPTED(.key_number = slice(number, POINT_BYTES)));
	CHECK(!ACCEPTED(.key_number = slice(number, POINT_BYTES + 1)));
	CHECK(!ACCEPTED(.key_number = slice(number + 1, POINT_BYTES)));
	CHECK(!ACCEPTED(.key_exponent = three));
	CHECK(ACCEPTED(.key_number = slice(number, 257), three));
	CHECK(!ACCEPTED(.key_number = slice(number, 256), three));
	CHECK(!ACCEPTED(.key_number = slice(number, 2049), three));
	CHECK(!ACCEPTED(.key_number = slice(number, 257), SLICE("12345")));
}

static void
test_names(void)
{
	struct slice good = SLICE("a.bc"), bad = SLICE("a\0b");
	static struct slice many[5000];

	CHECK(ACCEPTED(.dns_names = { &good, 1 }, .addresses = { &good, 1 }));
	CHECK(!ACCEPTED(.dns_names = { &bad, 1 }));
	CHECK(!ACCEPTED(.addresses = { &bad, 1 }));
	CHECK(!ACCEPTED(.uris = { &bad, 1 }));
	CHECK(!ACCEPTED(.dns_names = { many, sizeof(many) / sizeof(*many) }));
}

static void
test_subject_is_one_element(void)
{
	struct reader in;

	CHECK(ACCEPTED(.subject = SLICE("\x30\x00\x30\x00")));
	in = reader(csr.subject);
	der_read(&in, DER_SEQUENCE);
	CHECK(reader_done(&in));
	CHECK(!ACCEPTED(.subject = slice(number, sizeof(number))));
}

static void
test_errors(void)
{
	CHECK(!ACCEPTED(.error = SLICE("two\nlines")));
	CHECK_EQ(slice_find(buf_slice(&why), '\n', 0), SIZE_MAX);
	buf_reset(&message);
	CHECK(!is_read());
	ca_fields_put(SLICE("x"), &message);
	CHECK(!is_read());
	CHECK(slice_is(buf_slice(&why), "no PEM-encoded data found"));
}

int
main(void)
{
	RUN(test_keys);
	RUN(test_names);
	RUN(test_subject_is_one_element);
	RUN(test_errors);
	return (tap_done());
}
