/* Secrets are hidden in texts that are shown to others. */
#include <string.h>

#include "common/codec/secret.h"
#include "tests/lib/tap.h"

static struct buf out;

static const char *
hidden(void (*put)(struct buf *, struct slice), const char *text)
{
	buf_reset(&out);
	put(&out, slice_of_text(text));
	return (buf_text(&out));
}

#define FIELDS(text, expected) \
	CHECK(strcmp(hidden(secret_put_fields, text), expected) == 0)
#define URL(text, expected) \
	CHECK(strcmp(hidden(secret_put_url, text), expected) == 0)

static void
test_names(void)
{
	static const char *const secret[] = { "api_key", "Token",
		"client_SECRET", "password", "X-Api-Key", "Authorization",
		"Cookie" };
	static const char *const open[] = { "", "region", "provider", "ke",
		"y" };

	for (size_t i = 0; i < sizeof(secret) / sizeof(secret[0]); i++)
		CHECK(secret_is_named(slice_of_text(secret[i])));
	for (size_t i = 0; i < sizeof(open) / sizeof(open[0]); i++)
		CHECK(!secret_is_named(slice_of_text(open[i])));
}

static void
test_fields(void)
{
	FIELDS("provider=example region=north api_key=abc",
	    "provider=example region=north api_key=hidden");
	FIELDS("secret_access_key=a token=b  password=c x=1",
	    "secret_access_key=hidden token=hidden password=hidden x=1");
	/* As in Consul, a value that contains "key" is hidden as well. */
	FIELDS("tag=key1 a=b", "tag=hidden a=b");
	FIELDS("10.0.0.1:8301", "10.0.0.1:8301");
	FIELDS("monkey.example.com", "monkey.example.com");
	FIELDS("", "");
	FIELDS("=", "=");
}

static void
test_quotes_and_blanks(void)
{
	FIELDS("api_key=\"a b\\\" c\" x=\"d e\"", "api_key=hidden x=\"d e\"");
	FIELDS("\"api key\"=a", "\"api key\"=hidden");
	FIELDS("api_key = a x = b", "api_key=hidden x=b");
	FIELDS("api_key=a== x=b", "api_key=hidden x=b");
	FIELDS("api_key=a b c x=d e", "api_key=hidden x=d e");
	FIELDS("api_key=\"a b", "api_key=hidden");
	FIELDS("api_key=\"a\\", "api_key=hidden");
}

static void
test_urls(void)
{
	URL("http://10.0.0.1:80/a?b=c#d", "http://10.0.0.1:80/a?b=c#d");
	URL("http://u:p@h/x", "http://hidden@h/x");
	URL("https://u:p@x@h", "https://hidden@h");
	URL("http://h/a@b", "http://h/a@b");
	URL("http://h/?token=x&a=b&api_key=&secret=y#z",
	    "http://h/?token=hidden&a=b&api_key=hidden&secret=hidden#z");
	URL("u:p@h", "hidden@h");
	URL("h/?u=http://a@b&token=c", "h/?u=http://a@b&token=hidden");
	URL("", "");
}

static void
test_passwords_without_escapes(void)
{
	URL("http://mon:p#ss@h/", "http://hidden@h/");
	URL("http://mon:p/ss@h/", "http://hidden@h/");
	URL("http://mon:p?ss@h/?key=a", "http://hidden@h/?key=hidden");
	URL("http://mon:/pass@h", "http://hidden@h");
	URL("http://mon:123#ss@h/", "http://hidden@h/");
	URL("http://mon:p@s#s@h/", "http://hidden@h/");
	URL("http://u:p@h:x/", "http://hidden@h:x/");
	URL("http://h:80/a@b", "http://h:80/a@b");
	URL("http://[::1]/a@b", "http://[::1]/a@b");
	URL("http://[::1]:80?a@b", "http://[::1]:80?a@b");
}

int
main(void)
{
	RUN(test_names);
	RUN(test_fields);
	RUN(test_quotes_and_blanks);
	RUN(test_urls);
	RUN(test_passwords_without_escapes);
	buf_deinit(&out);
	return (tap_done());
}
